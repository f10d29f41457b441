package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two load balancers on one host. Only one of them can open the applications' port, and the other one is asked. */
@Tag(Part.SCENARIOS)
class FleetIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Queue<String> portAlerts = new LinkedBlockingQueue<>();

    @Test
    void aLoadBalancerWithoutTrafficShowsTheTrafficAndTheEventsOfTheOther() throws Exception {
        TestEndpoint blog = rig.closing(TestEndpoint.named("blog"));
        Site site = new Site(rig, directory);
        BlockingQueue<String> alerts = new LinkedBlockingQueue<>();
        Consumer<ObjectNode> withAlerts = alertsTo(alerts);
        Site.Balancer serving = site.balancer(withAlerts);
        int port = Ports.listen();
        Scrimp backend = site.backend("blog", blog.port(), "blog.test", port);
        Waiting.routed(port, "blog.test", "blog");
        Site.Balancer asked = site.balancer(withAlerts);
        Waiting.until(
                "both know the application",
                () -> read(asked, "applications", "answered").size() == 2
                        && read(asked, "applications", "applications").size() == 1);

        Waiting.until("its traffic is shown", () -> {
            HttpClientConnection.get(port, "blog.test", "/");
            JsonNode shown =
                    JSON.readTree(asked.admin().get("/api/v1/applications/blog").body());
            return shown.path("requests-per-second").asDouble() > 0
                    && shown.path("p95-seconds").asDouble() > 0
                    && shown.path("endpoints").path(0).path("state").asText().equals("fit");
        });
        // On a busy machine, the other one may miss the time for an answer.
        Waiting.until("one of them has all the traffic", () -> {
            HttpClientConnection.get(port, "blog.test", "/");
            JsonNode balancers = read(asked, "load-balancers", "load-balancers");
            return balancers.findValuesAsText("memory-bytes").size() == 2
                    && balancers.findValues("share").stream()
                            .map(JsonNode::asDouble)
                            .sorted()
                            .toList()
                            .equals(List.of(0.0, 1.0));
        });
        for (String part : new String[] {"members", "routes", "listeners", "certificates", "seeds", "problems"}) {
            Waiting.until(
                    "both answer for " + part,
                    () -> read(asked, part, "answered").size() == 2);
        }
        assertThat(read(asked, "routes", "routes").path(0).path("host").asText())
                .isEqualTo("blog.test");

        Waiting.until("the port that is in use is reported", () -> portAlerts.contains("listener " + port));

        backend.term();
        // It would be served for another minute.
        blog.close();

        Waiting.until(
                "the other one shows the events, too",
                () -> read(serving, "events", "events")
                        .findValuesAsText("kind")
                        .containsAll(List.of("load-balancer-started", "application-lost")));

        assertThat(alerts.poll(30, TimeUnit.SECONDS)).isEqualTo("application-lost began");
        site.backend("blog", rig.closing(TestEndpoint.named("blog")).port(), "blog.test", port);
        // It is the next one, so only one load balancer told the first.
        assertThat(alerts.poll(60, TimeUnit.SECONDS)).isEqualTo("application-lost ended");
        serving.process().kill();
        // If the killed one had no time to say what it has told, the other one repeats it.
        Waiting.until("the loss is told", () -> "load-balancer-lost began".equals(alerts.poll()));
    }

    /** Lets load balancers tell a webhook of this test about incidents. */
    private Consumer<ObjectNode> alertsTo(Queue<String> alerts) throws IOException {
        HttpServer webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        webhook.createContext("/", exchange -> {
            JsonNode alert = JSON.readTree(exchange.getRequestBody());
            String kind = alert.path("kind").asText();
            if (alert.path("id").asText().startsWith("problem listener ")) {
                portAlerts.add(alert.path("object").asText());
            } else if (!kind.equals("problem")) {
                alerts.add(kind + " " + alert.path("state").asText());
            }
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        webhook.start();
        rig.<AutoCloseable>closing(() -> webhook.stop(0));
        String url = "http://127.0.0.1:" + webhook.getAddress().getPort() + "/";
        return config -> config.withObject("/load-balancer-config/alerts")
                .put("after", "4s")
                .putArray("webhooks")
                .add(url);
    }

    private static JsonNode read(Site.Balancer from, String part, String field) throws IOException {
        return JSON.readTree(from.admin().get("/api/v1/" + part).body()).path(field);
    }
}
