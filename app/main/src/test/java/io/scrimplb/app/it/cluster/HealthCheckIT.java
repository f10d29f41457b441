package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two load balancers that divide the health checks, on one host. Only one of them can open the applications' port. */
@Tag(Part.SCENARIOS)
class HealthCheckIT {
    /** So many that each load balancer has some of them to check. */
    private static final int APPLICATIONS = 10;

    /** An endpoint of the other load balancer is checked once a minute. So within this time only its own checks can notice. */
    private static final Duration NOTICED = Duration.ofSeconds(15);

    private static final Set<String> ALL = IntStream.range(0, APPLICATIONS)
            .mapToObj(i -> "application web" + i)
            .collect(Collectors.toSet());

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void loadBalancersShareTheChecksAndTakeThemOverWhenOneIsKilled() throws Exception {
        AtomicInteger health = new AtomicInteger(200);
        TestEndpoint sick = rig.closing(TestEndpoint.of((request, in, out) -> {
            int status = request.target().equals("/healthz") ? health.get() : 200;
            out.write(
                    ("HTTP/1.1 " + status + " S\r\nContent-Length: 4\r\n\r\nsick").getBytes(StandardCharsets.US_ASCII));
        }));
        TestEndpoint well = rig.closing(TestEndpoint.named("well"));
        Site site = new Site(rig, directory);
        Site.Balancer first = site.balancer();
        Site.Balancer second = site.balancer();
        int port = Ports.listen();
        backend(site, sick.port(), port, APPLICATIONS);
        backend(site, well.port(), port, 1);
        Waiting.until("both know all", () -> knowsAll(first) && knowsAll(second));

        health.set(500);
        Duration noticed = Waiting.until(
                "both see the failure",
                NOTICED,
                () -> unhealthy(first).equals(ALL) && unhealthy(second).equals(ALL));
        for (int i = 0; i < 4; i++) {
            assertThat(HttpClientConnection.get(port, "web0.test", "/").body()).isEqualTo("well");
        }
        assertThat(HttpClientConnection.get(port, "web1.test", "/").body())
                .as("an application without a healthy endpoint")
                .isEqualTo("sick");

        health.set(200);
        Duration healed = Waiting.until(
                "both see the end of it",
                NOTICED,
                () -> unhealthy(first).isEmpty() && unhealthy(second).isEmpty());

        first.process().kill();
        health.set(500);
        Duration alone = Waiting.until(
                "the other has taken over the checks",
                NOTICED,
                () -> unhealthy(second).equals(ALL));

        Figures.tell("status 500 to unhealthy at both load balancers, interval 1 s, down 3", noticed);
        Figures.tell("status 200 to healthy at both load balancers, interval 1 s, up 2", healed);
        Figures.tell("kill of a load balancer and status 500 to unhealthy at the other", alone);
    }

    private void backend(Site site, int applicationPort, int listenPort, int applications) throws Exception {
        Path file = site.backendFile(config -> {
            ArrayNode list = config.putObject("backend-config").putArray("applications");
            for (int i = 0; i < applications; i++) {
                ObjectNode application = list.addObject();
                application.put("name", "web" + i);
                application.put("application-port", applicationPort);
                application.put("listen-port", listenPort);
                application.putArray("domains").add("web" + i + ".test");
                application.putObject("health").put("path", "/healthz").put("interval", "1s");
            }
        });
        site.embeddedBackend(file);
    }

    private static boolean knowsAll(Site.Balancer balancer) throws IOException {
        JsonNode status = balancer.admin().status();
        return status.path("applications").size() == APPLICATIONS
                && Admin.endpoints(status, "web0", false).size() == 2;
    }

    /** What the status says has a problem with a health check. */
    private static Set<String> unhealthy(Site.Balancer balancer) throws IOException {
        Set<String> objects = new TreeSet<>();
        for (JsonNode problem : balancer.admin().status().path("problems")) {
            if (problem.path("message").asText().contains("fails its health check: GET /healthz returned 500")) {
                assertThat(problem.path("since").asText()).isNotEmpty();
                objects.add(problem.path("object").asText());
            }
        }
        return objects;
    }
}
