package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The first thing that a new user types. */
class DemoIT {
    private static final Pattern URL = Pattern.compile("http://127\\.0\\.0\\.1:(\\d+)/");

    @RegisterExtension
    final Rig rig = new Rig();

    @Test
    void bothBackendsAnswerACrashCostsNoRequestAndTermLeavesNothing(@TempDir Path temporary) throws Exception {
        long start = System.nanoTime();
        Scrimp demo = rig.scrimp("demo")
                .jvm(Rig.smallJvmWith(Rig.WARM_UP, "-Djava.io.tmpdir=" + temporary))
                .start();
        String line = demo.awaitStdout(candidate -> candidate.contains("URL"), "its URL");
        Figures.tell("demo, from the command to its URL", Figures.since(start));
        Matcher url = URL.matcher(line);
        assertThat(url.find()).as("URL in '%s'", line).isTrue();
        int port = Integer.parseInt(url.group(1));
        demo.awaitStdout(candidate -> candidate.contains("curl"), "a curl to try");

        // On a busy machine, a backend can be slow at first, and the other one answers for it.
        Waiting.until("both answer in turn", () -> List.of("1212", "2121").contains(answers(port)));

        demo.awaitStdout(
                said -> said.contains("Responses are coming from backend-1 and backend-2."), "its own traffic");

        Waiting.until(
                "a job goes where its resource is plentiful",
                () -> job(port, "render").contains("8-cores-2-GB")
                        && job(port, "report").contains("2-cores-8-GB"));

        String crashed =
                HttpClientConnection.get(port, "127.0.0.1:" + port, "/crash").body();
        String other = crashed.contains("backend-1") ? "backend-2" : "backend-1";
        demo.awaitStdout(said -> said.contains("has crashed"), "the crash");
        assertThat(answers(port)).doesNotContain("?");
        // On a busy machine, it may have said so before the crash already.
        demo.awaitStdout(
                said -> said.contains("Responses are coming from " + other + "."), "that only the other one answers");
        assertThat(demo.stdout())
                .filteredOn(said -> said.contains("failed:"))
                .allMatch(said -> said.endsWith("failed: 0."));

        demo.term();
        assertThat(demo.awaitExit(Duration.ofMillis(Patience.onQuietMachine(20_000))))
                .isZero();
        assertThat(demo.stderr()).noneMatch(logged -> logged.contains("cluster is open") || logged.contains(" INFO "));
        assertThat(demo.hasDescendants()).isFalse();
        try (var left = Files.list(temporary)) {
            assertThat(left).as("what is left in the temporary directory").isEmpty();
        }
    }

    private static String job(int port, String name) throws IOException {
        return HttpClientConnection.get(port, "127.0.0.1:" + port, "/jobs/" + name)
                .body();
    }

    /** Numbers of the backends that answer four requests. */
    private static String answers(int port) throws IOException {
        StringBuilder answers = new StringBuilder();
        for (int i = 0; i < 4; i++) {
            HttpClientConnection.Reply reply = HttpClientConnection.get(port, "127.0.0.1:" + port, "/");
            assertThat(reply.status()).isEqualTo(200);
            answers.append(
                    reply.body().contains("backend-1") ? "1" : reply.body().contains("backend-2") ? "2" : "?");
        }
        return answers.toString();
    }
}
