package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.monitoring.api.RequestResources;
import io.scrimplb.app.monitoring.requests.Visit;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the API tells about the requests of two load balancers. */
final class RequestReportsTest {
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(new SimulatedNetwork(), "lb-a", "lb-b");
    private final MonitoredBalancer asked = fleet.get("lb-a");

    @AfterEach
    void close() {
        fleet.values().forEach(balancer -> balancer.view.close());
    }

    private void send(String balancer, int count, Consumer<Visit> change) {
        for (int i = 0; i < count; i++) {
            Visit visit = new Visit();
            change.accept(visit);
            visit.endAt(asked.clock.millis(), fleet.get(balancer).logs);
        }
    }

    private Reply get(String name, Access role, String... parameters) throws IOException {
        return MonitoredBalancer.get(
                new RequestResources(asked.view, asked.clock).all(), name, role, Map.of(), parameters);
    }

    private JsonNode summary(Access role, String... parameters) throws IOException {
        return Json.parse(get("log/summary", role, parameters).body());
    }

    @Test
    void aSummaryAddsUpAllLoadBalancers() throws IOException {
        send("lb-a", 90, visit -> visit.path = "/shared");
        send("lb-b", 5, visit -> visit.path = "/shared");
        send("lb-b", 10, visit -> {
            visit.status = 504;
            visit.millis = 30_000;
        });

        JsonNode summary = summary(Access.OPERATE);

        assertThat(summary.at("/totals/requests").asInt()).isEqualTo(105);
        assertThat(summary.at("/totals/errors").asInt()).isEqualTo(10);
        assertThat(summary.at("/totals/p50-seconds").asDouble()).isLessThan(0.02);
        assertThat(summary.at("/totals/p95-seconds").asDouble()).isGreaterThan(20);
        assertThat(summary.at("/top/path/0").toString()).contains("\"/shared\"", "\"requests\":95");
        assertThat(summary.path("step-seconds").asInt()).isEqualTo(60);
        assertThat(summary.path("unanswered")).isEmpty();
    }

    @Test
    void aLoadBalancerThatHasLeftIsNamedAsMissing() throws IOException {
        asked.away.add("lb-c");

        assertThat(summary(Access.READ).path("unanswered").toString()).isEqualTo("[\"lb-c\"]");
        assertThat(Json.parse(get("log", Access.READ).body()).path("unanswered").toString())
                .isEqualTo("[\"lb-c\"]");
    }

    @Test
    void aViewerNeitherSeesNorFindsClientsAndUsers() throws IOException {
        send("lb-b", 1, visit -> visit.user = "anna");

        assertThat(summary(Access.OPERATE).toString()).contains("anna", "203.0.113.9");
        for (String name : List.of("log", "log/summary")) {
            assertThat(new String(get(name, Access.READ).body(), StandardCharsets.UTF_8))
                    .contains("curl")
                    .doesNotContain("anna", "203.0.113.9");
            assertThat(get(name, Access.READ, "client=203.0.113.9").status()).isEqualTo(403);
            assertThat(get(name, Access.READ, "user=anna").status()).isEqualTo(403);
        }
    }

    @Test
    void aSummaryOfAnApplicationHasItsEventsAndThoseOfMachines() throws IOException {
        asked.events.add(ClusterEvent.info("deployed", ClusterEvent.Target.ofApplication("blog"), "new blog"));
        asked.events.add(ClusterEvent.info("deployed", ClusterEvent.Target.ofApplication("shop"), "new shop"));
        asked.events.add(ClusterEvent.info(
                "member-left", new ClusterEvent.Target("member web1", "web1", "", "web1"), "has left"));
        asked.clock.advance(
                Duration.between(asked.clock.instant(), Instant.now().plusSeconds(60)));

        assertThat(summary(Access.READ, "application=blog").findValuesAsText("message"))
                .containsExactly("new blog", "has left");
        assertThat(summary(Access.READ, "until=" + Instant.now().minusSeconds(600))
                        .path("events"))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"since=yesterday", "since=2999-01-01T00:00:00Z", "status=6", "limit=101", "within=0"})
    void aWrongParameterIsNamed(String wrong) throws IOException {
        Reply reply = get("log/summary", Access.OPERATE, wrong);

        assertThat(reply.status()).isEqualTo(400);
        assertThat(new String(reply.body(), StandardCharsets.UTF_8)).contains(wrong.split("=", -1)[0]);
    }
}
