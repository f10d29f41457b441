package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The main job in separate processes: what a backend offers is routed soon after it says so. */
@Tag(Part.TIMING)
class RoutedQuicklyIT {
    /** An idle machine needs one second beyond the JVM's own start. The rest allows for a busy one. */
    private static final Duration FIRST_ANSWER = Duration.ofSeconds(5);

    private static final Duration FILE_CHANGE = Duration.ofSeconds(2);
    private static final int STARTS = 3;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aBackendIsRoutedSoonAfterItsStart() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        TestEndpoint origin = rig.closing(TestEndpoint.named("blog"));
        Duration jvm = rig.jvmStart();
        List<Duration> beyond = new ArrayList<>();
        List<Duration> own = new ArrayList<>();
        for (int i = 0; i < STARTS; i++) {
            int port = Ports.listen();
            long start = System.nanoTime();
            CpuWait ofBalancer = CpuWait.fromNowOn(balancer.process());
            Scrimp backend = site.backend("blog" + i, origin.port(), "blog.test", port);
            Waiting.routed(port, "blog.test", "blog");
            Duration took = Figures.since(start).minus(jvm);
            beyond.add(took);
            own.add(ofBalancer.subtractedFrom(CpuWait.sinceTheStartOf(backend).subtractedFrom(took)));
            String name = "blog" + i;
            // The status is told after the swap, so the answer may have been quicker.
            Waiting.until(
                    "the status has it", () -> balancer.admin().endpoints(name).size() == 1);
            backend.term();
            assertThat(backend.awaitExit()).isZero();
        }
        Figures.tell("JVM start (--version)", jvm);
        Figures.tell("start of a backend to its first routed answer, beyond the JVM's start", beyond);
        assertThat(Figures.median(own)).as("without waits for a processor").isLessThan(FIRST_ANSWER);
    }

    @Test
    void filesOfTheDirectoryAreFollowedWhileABackendWithAFlagStays() throws Exception {
        Site site = new Site(rig, directory);
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        Site.Balancer balancer = site.balancer();
        TestEndpoint flagged = rig.closing(TestEndpoint.named("flagged"));
        TestEndpoint first = rig.closing(TestEndpoint.named("first"));
        TestEndpoint second = rig.closing(TestEndpoint.named("second"));
        int port = Ports.listen();
        site.backend("flagged", flagged.port(), "flagged.test", port);
        Path config = site.backendFile(
                file -> file.putObject("backend-config").put("application-config-dir", apps.toString()));
        Scrimp backend = rig.scrimp("backend", "-c", config.toString()).start();
        Waiting.routed(port, "flagged.test", "flagged");
        Waiting.until(
                "both backends are in the cluster",
                () -> balancer.admin().status().path("members").size() == 3);

        Path file = apps.resolve("shop.scrimp.json");
        CpuWait wait = CpuWait.fromNowOn(backend, balancer.process());
        Site.replace(file, application("shop", first.port(), port));
        Duration added = Waiting.routed(port, "shop.test", "first");
        assertThat(wait.subtractedFrom(added)).as("added").isLessThanOrEqualTo(FILE_CHANGE);

        wait = CpuWait.fromNowOn(backend, balancer.process());

        Site.replace(file, application("shop", second.port(), port));
        Duration changed = Waiting.routed(port, "shop.test", "second");
        assertThat(wait.subtractedFrom(changed)).as("changed").isLessThanOrEqualTo(FILE_CHANGE);

        Site.replace(apps.resolve("bad.scrimp.json"), "{\n  \"name\": \"bad\",\n  \"prot\": 1\n}\n");
        String complaint = backend.awaitLog("bad.scrimp.json:3:");
        assertThat(complaint).contains("did you mean").contains("port");
        assertThat(HttpClientConnection.get(port, "shop.test", "/").body()).isEqualTo("second");

        wait = CpuWait.fromNowOn(backend, balancer.process());
        Files.delete(file);
        Duration removed = Waiting.timed(
                "shop is out of the table",
                () -> balancer.admin().endpoints("shop").isEmpty());
        assertThat(wait.subtractedFrom(removed)).as("removed").isLessThanOrEqualTo(FILE_CHANGE.plusSeconds(1));
        assertThat(HttpClientConnection.get(port, "shop.test", "/").status()).isEqualTo(404);
        assertThat(HttpClientConnection.get(port, "flagged.test", "/").body()).isEqualTo("flagged");

        Figures.tell("file added to its first routed answer", added);
        Figures.tell("file changed to its first routed answer", changed);
        Figures.tell("file removed to out of the table", removed);

        JsonNode problems = balancer.admin().status().path("problems");
        assertThat(problems)
                .as("problems of the load balancer")
                .noneMatch(problem -> problem.toString().contains("shop")
                        || problem.toString().contains("flagged"));
    }

    private static String application(String name, int applicationPort, int listenPort) {
        return Site.object()
                .put("name", name)
                .put("listen-port", Integer.toString(listenPort))
                .put("port", Integer.toString(applicationPort))
                .set("domains", Site.object().arrayNode().add(name + ".test"))
                .toString();
    }
}
