package io.scrimplb.app.it.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Orders that wait because of earlier ones. The machine has no Internet, and its CA is down. */
@Tag(Part.PROGRAMS)
class WaitingOrdersIT {
    private static final String HOST = "home";
    private static final String CONTACT = "me@example.com";
    private static final String SITE = "blog=3000,blog.example.com";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private Fabric fabric;
    private Scrimp lb;

    @BeforeEach
    void createState() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host(HOST, 1);
        rig.applications(fabric, HOST, "blog=3000");
        start(CONTACT);
        stop();
    }

    @Test
    void anotherContactEndsAPauseButARestartDoesNot() throws Exception {
        Instant end = now.plus(Duration.ofHours(2));
        writeLedger(end, List.of());

        start(CONTACT);
        run("add", SITE);
        Waiting.until("the pause is shown", () -> status().contains("will be ordered at " + end));

        stop();
        start("me@example.org");
        Waiting.until("the order is tried", () -> status().contains("could not be ordered"));
    }

    @Test
    void addAndDoctorSayWhenTheUsedUpBudgetAllowsTheOrder() throws Exception {
        writeLedger(
                Instant.EPOCH,
                LongStream.range(0, 225).mapToObj(i -> now.toEpochMilli() + i).toList());
        String promise = "will be ordered at " + now.plus(Duration.ofHours(3));
        start(CONTACT);

        assertThat(run("add", SITE)).contains(promise).doesNotContain("is being ordered");
        assertThat(run("doctor")).contains(promise).doesNotContain("is being ordered");
    }

    private void writeLedger(Instant pausedUntil, List<Long> orderMillis) throws Exception {
        try (Stream<Path> authorities = Files.list(directory.resolve("state/acme"))) {
            Files.writeString(authorities.findFirst().orElseThrow().resolve("ledger.json"), """
                    {"all-not-before": %d, "all-streak": 0, "all-refusals": 0, "orders": %s, "names": {}}
                    """.formatted(
                            pausedUntil.toEpochMilli(), orderMillis));
        }
    }

    private void start(String contact) throws Exception {
        Files.writeString(Path.of(file()), """
                {"load-balancer-config": {"state-dir": "%s", "acme": {
                  "email": "%s", "agree-to-terms": true, "directory": "https://127.0.0.1:1/dir", "check": false}}}
                """.formatted(directory.resolve("state"), contact));
        lb = rig.scrimp("lb", "-c", file()).under(fabric.on(HOST)).start();
        lb.awaitLog("load balancer ready");
    }

    private void stop() throws InterruptedException {
        lb.term();
        lb.awaitExit();
    }

    private String file() {
        return directory.resolve("lb.json").toString();
    }

    private String status() throws Exception {
        return fabric.api(HOST, "/api/v1/status");
    }

    /** Returns what a command prints, on one line. */
    private String run(String... command) throws Exception {
        String[] arguments =
                Stream.concat(Stream.of(command), Stream.of("-c", file())).toArray(String[]::new);
        Scrimp process = rig.scrimp(arguments).under(fabric.on(HOST)).run();
        process.awaitExit();
        return (String.join(" ", process.stdout()) + " " + String.join(" ", process.stderr())).replaceAll("\\s+", " ");
    }
}
