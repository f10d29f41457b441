package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.testing.Part;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a load balancer has enforced, and the losses that it shows, outlast its process. */
@Tag(Part.SLOW)
class ProtectionLossIT {
    private static final String LIST = "allow: 192.0.2.0/24";

    private final Rig rig = new Rig();
    private Members members;
    private TestEndpoint server;

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        rig.finish(true);
    }

    private void define(String name, String keys) throws Exception {
        Site.replace(
                members.applications("lb1").resolve(name + ".yaml"),
                "{paths: /%s, port: %d, %s}".formatted(name, server.port(), keys));
    }

    private void awaitStranger(String name, boolean refused) {
        URI url = URI.create("http://127.0.0.1:" + members.httpPorts().get("lb1") + "/" + name);
        await().ignoreExceptions()
                .until(() ->
                        Operator.send(HttpRequest.newBuilder(url).build()).statusCode() / 100 == (refused ? 4 : 2));
    }

    private List<String> shown() throws Exception {
        return members.status("lb1")
                .path("problems")
                .valueStream()
                .filter(problem -> problem.path("code").asText().equals("protection-lost"))
                .flatMap(problem -> List.of(problem.path("summary").asText().split(",? ")).stream())
                .filter(List.of("kept", "early", "late")::contains)
                .toList();
    }

    @Test
    void aReplacementAndARestoreNeitherHideNorInventALoss() throws Exception {
        server = rig.closing(TestEndpoint.named("site"));
        members = rig.closing(new Members(
                rig, directory, Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost lb1\n")));
        for (String name : List.of("kept", "early", "late")) {
            define(name, LIST);
        }
        members.start("lb1");
        awaitStranger("late", true);
        members.replace("lb1");
        awaitStranger("late", true);
        assertThat(shown()).isEmpty();

        members.stop("lb1", true);
        members.backUp("lb1");
        define("early", "public: true");
        members.start("lb1");
        await().untilAsserted(() -> assertThat(shown()).containsExactly("early"));
        members.replace("lb1");
        assertThat(shown()).containsExactly("early");

        members.stop("lb1", true);
        members.restore("lb1");
        members.start("lb1");
        awaitStranger("early", true);
        assertThat(shown()).containsExactly("early");

        define("late", "public: true");
        awaitStranger("late", false);
        await().untilAsserted(() -> assertThat(shown()).containsExactly("early", "late"));
    }
}
