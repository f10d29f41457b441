package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.monitoring.report.MonitoredBalancer.ALL_EVENTS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When load balancers tell that an application fails requests, and when that this has ended. */
final class FailureEventsTest {
    private static final Duration STEP = Duration.ofSeconds(4);

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(network, "lb-a", "lb-b");
    private final Map<String, RequestCounters> counters = new HashMap<>();
    private long nanos = MonitoredBalancer.START_NANOS;

    @AfterEach
    void close() {
        fleet.values().forEach(balancer -> balancer.view.close());
    }

    /** The same traffic to blog in each of some samples, which are four seconds apart. */
    private void serve(String balancer, int samples, int good, int bad) {
        RequestCounters requestCounters = counters.computeIfAbsent(balancer, key -> {
            RequestCounters made = new RequestCounters("blog", "443", 1);
            fleet.get(balancer).traffic.requests.add(made);
            ApplicationCounters usage = new ApplicationCounters("blog", 1);
            usage.request(0);
            fleet.get(balancer).traffic.applications.add(0, usage);
            return made;
        });
        for (int sample = 0; sample < samples; sample++) {
            for (int i = 0; i < good + bad; i++) {
                requestCounters.finished(0, i < good ? 200 : 500, 1_000_000, nanos);
            }
            fleet.get(balancer).clock.advance(STEP);
            fleet.get(balancer).history.sample(nanos);
            nanos += STEP.toNanos();
        }
    }

    private void keepRequest(String balancer, int status, @Nullable ErrorCause cause) {
        AccessRecord failed = new AccessRecord(
                fleet.get(balancer).clock.millis(),
                "blog",
                "443",
                443,
                "blog.test",
                "GET",
                "/",
                "HTTP/1.1",
                status,
                1,
                1,
                InetAddress.getLoopbackAddress(),
                new InetSocketAddress("10.0.0.1", 8081),
                0,
                -1,
                1,
                0,
                cause,
                "id",
                null,
                null,
                null,
                null,
                null);
        Objects.requireNonNull(fleet.get(balancer).logs.receiver("blog", RequestSeverity.FAILED, true))
                .write(failed);
    }

    private List<String> reported() {
        return fleet.get("lb-a").events.since(ALL_EVENTS).findValuesAsText("message");
    }

    @Test
    void theBeginningIsToldWithTheStatusAndTheEndAfterHalfAMinute() {
        serve("lb-a", 5, 100, 0);
        keepRequest("lb-a", 500, null);
        keepRequest("lb-a", 500, null);
        keepRequest("lb-a", 502, ErrorCause.CONNECT_FAILED);
        serve("lb-a", 10, 60, 40);
        assertThat(reported()).singleElement().asString().endsWith("% of requests are failing with status 500");

        serve("lb-a", FailureEvents.SAMPLES_TO_END - 1, 100, 0);
        assertThat(reported()).hasSize(1);
        serve("lb-a", 5, 100, 0);
        assertThat(reported()).hasSize(2).last().asString().matches("requests stopped failing after \\d+ s");
    }

    @Test
    void aBurstOfErrorsAndAShareNearTheLimitAreToldOnceAtMost() {
        serve("lb-a", 1, 10, 90);
        serve("lb-a", 10, 100, 0);
        assertThat(reported()).isEmpty();

        for (int i = 0; i < 10; i++) {
            serve("lb-a", 8, 96, 4);
            serve("lb-a", 5, 98, 2);
        }
        assertThat(reported()).hasSize(1);
    }

    @Test
    void loadBalancersThatSeeAnotherShareTellItOnce() {
        serve("lb-a", 6, 50, 50);
        serve("lb-b", 6, 80, 20);

        JsonNode events = fleet.get("lb-a")
                .view
                .read(FleetPart.EVENTS, Json.text(ALL_EVENTS))
                .path(FleetPart.EVENTS.label());
        assertThat(events)
                .singleElement()
                .satisfies(event -> assertThat(event.path("load-balancers")).hasSize(2));
    }

    @Test
    void errorsOfAMaintenanceAreNotTold() {
        ApplicationCounters application = new ApplicationCounters("blog", 1);
        fleet.get("lb-a").traffic.applications.add(application);
        for (int i = 0; i < 100; i++) {
            application.countError(0, ErrorCause.MAINTENANCE, nanos);
        }
        serve("lb-a", 1, 0, 100);
        for (int i = 0; i < 10; i++) {
            fleet.get("lb-a").history.sample(nanos - STEP.toNanos());
        }

        assertThat(reported()).isEmpty();
    }
}
