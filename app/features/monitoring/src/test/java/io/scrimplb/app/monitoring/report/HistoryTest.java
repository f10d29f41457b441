package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.ThreadMXBean;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.monitoring.report.HistoryQuery.Scope;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.testing.TestClock;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The traffic of the past, of one and of several load balancers. */
final class HistoryTest {
    private static final Duration STEP = Duration.ofSeconds(4);
    private static final long MILLISECOND = 1_000_000;

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(network, "lb-a", "lb-b");
    private final Map<String, RequestCounters> counters = new HashMap<>();
    private long nanos = MonitoredBalancer.START_NANOS;

    @AfterEach
    void close() {
        fleet.values().forEach(balancer -> balancer.view.close());
    }

    private void requests(String balancer, String application, int count, int status, int millis) {
        RequestCounters requestCounters = counters.computeIfAbsent(balancer + application, key -> {
            RequestCounters made = new RequestCounters(application, "443", 1);
            fleet.get(balancer).traffic.requests.add(made);
            return made;
        });
        fleet.get(balancer).serve(application, count, status >= 500 ? count : 0, 100);
        for (int i = 0; i < count; i++) {
            requestCounters.responded(0, millis * MILLISECOND, nanos);
            requestCounters.finished(0, status, millis * MILLISECOND, nanos);
        }
    }

    private void pass(Duration time, String... balancers) {
        for (Duration passed = Duration.ZERO; passed.compareTo(time) < 0; passed = passed.plus(STEP)) {
            nanos += STEP.toNanos();
            for (String name : balancers) {
                fleet.get(name).clock.advance(STEP);
                fleet.get(name).history.sample(nanos);
            }
        }
    }

    private JsonNode read(String span, Scope scope, String name) {
        HistoryQuery query = new HistoryQuery(HistorySpan.of(span).orElseThrow(), scope, name);
        return fleet.get("lb-a")
                .view
                .read(FleetPart.HISTORY, Json.text(query))
                .path("history")
                .path(0);
    }

    private List<String> charted(String... names) {
        return Stream.of(names)
                .filter(name -> !fleet.get("lb-a")
                        .history
                        .read(new HistoryQuery(HistorySpan.HOUR, Scope.APPLICATION, name))
                        .isEmpty())
                .toList();
    }

    private static JsonNode newest(JsonNode series, String field) {
        return series.path(field).path(series.path(field).size() - 1);
    }

    @Test
    void oneRequestCountsAsOneInAStepThatHasJustBegun() {
        requests("lb-a", "blog", 1, 200, 10);
        pass(STEP, "lb-a", "lb-b");

        for (String span : List.of("15m", "1h", "24h", "30d")) {
            assertThat(newest(read(span, Scope.APPLICATION, "blog"), "requests").asInt())
                    .as(span)
                    .isOne();
        }
    }

    @Test
    void theTrafficOfAllLoadBalancersIsAddedStepByStep() {
        requests("lb-a", "blog", 90, 200, 10);
        requests("lb-b", "blog", 10, 503, 900);
        pass(STEP, "lb-a", "lb-b");

        JsonNode both = read("15m", Scope.APPLICATION, "blog");
        JsonNode other = read("15m", Scope.LOAD_BALANCER, "lb-b");

        double errors = newest(both, "errors-per-second").asDouble();
        assertThat(errors)
                .isPositive()
                .isEqualTo(newest(other, "requests-per-second").asDouble());
        assertThat(newest(both, "requests-per-second").asDouble()).isBetween(9.9 * errors, 10.1 * errors);
        assertThat(newest(both, "p50-seconds").asDouble()).isBetween(0.008, 0.012);
        assertThat(newest(both, "p95-seconds").asDouble())
                .as("a tenth of all requests takes so long")
                .isBetween(0.8, 1.0);
        assertThat(newest(other, "p50-seconds").asDouble()).isBetween(0.8, 1.0);
        assertThat(both.path("requests-per-second")).hasSize(225);
        assertThat(both.path("requests-per-second").path(223).isNull())
                .as("before the first sample")
                .isTrue();
        Instant start = Instant.parse(both.path("start").asText());
        assertThat(start.plus(STEP.multipliedBy(224)))
                .isEqualTo(fleet.get("lb-a").clock.instant());
    }

    @Test
    void aLoadBalancerThatIsLateWithItsSampleCausesNoDip() {
        requests("lb-a", "blog", 100, 200, 10);
        requests("lb-b", "blog", 100, 200, 10);
        pass(STEP, "lb-a", "lb-b");
        double before =
                newest(read("15m", Scope.FLEET, ""), "requests-per-second").asDouble();
        fleet.get("lb-a").clock.advance(STEP);
        fleet.get("lb-a").history.sample(nanos);

        assertThat(newest(read("15m", Scope.APPLICATION, "blog"), "requests-per-second")
                        .asDouble())
                .isEqualTo(before);
    }

    @Test
    void aMissedSampleLeavesNoGapButAPauseDoes() {
        requests("lb-a", "blog", 100, 200, 10);
        pass(STEP, "lb-a");
        fleet.get("lb-a").clock.advance(STEP);
        pass(STEP, "lb-a");
        fleet.get("lb-a").clock.advance(Duration.ofMinutes(1));
        pass(STEP, "lb-a");

        JsonNode rates = read("15m", Scope.APPLICATION, "blog").path("requests-per-second");

        assertThat(rates.path(224 - 16).isNumber()).isTrue();
        assertThat(rates.path(224 - 17).isNumber()).as("missed").isTrue();
        assertThat(rates.path(224 - 18).isNumber()).isTrue();
        assertThat(rates.path(224 - 10).isNull()).as("in the pause").isTrue();
    }

    @Test
    void theDayShowsWhatTheQuarterHasForgottenAlsoOfAnApplicationThatIsGone() {
        for (int i = 0; i < 200; i++) {
            requests("lb-a", "blog", 40, 500, 10);
            pass(STEP, "lb-a");
        }
        fleet.get("lb-a").traffic.requests.clear();
        pass(Duration.ofHours(2), "lb-a");

        JsonNode quarter = read("15m", Scope.APPLICATION, "blog").path("errors-per-second");
        JsonNode day = read("24h", Scope.APPLICATION, "blog").path("errors-per-second");

        assertThat(quarter).allMatch(JsonNode::isNull);
        assertThat(day).anyMatch(rate -> rate.asDouble() > 5 && rate.asDouble() < 15);
    }

    @Test
    void anApplicationThatIsGoneIsNotSlowAnyMore() {
        for (int i = 0; i < 50; i++) {
            requests("lb-a", "blog", 100, 200, 10);
            pass(STEP, "lb-a");
        }
        for (int i = 0; i < 10; i++) {
            requests("lb-a", "blog", 500, 200, 900);
            pass(STEP, "lb-a");
        }
        TrafficHistory history = fleet.get("lb-a").history;
        assertThat(history.slow()).singleElement().asString().startsWith("blog is slow");

        fleet.get("lb-a").traffic.requests.clear();
        pass(STEP, "lb-a");

        assertThat(history.slow()).isEmpty();
    }

    @Test
    void onlyBusyApplicationsHaveAHistoryAndAnIdleOneMakesRoom() {
        for (String name : new String[] {"a", "b", "c", "d"}) {
            requests("lb-a", name, 0, 200, 1);
        }
        for (String name : new String[] {"a", "b", "c"}) {
            requests("lb-a", name, 10, 200, 1);
            pass(STEP, "lb-a");
        }
        requests("lb-a", "d", 10, 200, 1);
        pass(STEP, "lb-a");
        assertThat(charted("a", "b", "c", "d")).as("the test allows three").containsExactly("a", "b", "c");

        pass(Duration.ofMinutes(16), "lb-a");
        requests("lb-a", "d", 10, 200, 1);
        pass(STEP, "lb-a");

        assertThat(charted("a", "b", "c", "d")).containsExactly("b", "c", "d");
    }

    @Test
    void oneRequestShowsInTheChartOfTheMonth() {
        requests("lb-a", "blog", 1, 200, 1);
        pass(Duration.ofHours(4), "lb-a");

        JsonNode month = read("30d", Scope.APPLICATION, "blog");

        assertThat(month.path("requests-per-second")).anyMatch(rate -> rate.asDouble() > 0);
        assertThat(month.path("bytes-per-second")).anyMatch(rate -> rate.asDouble() > 0);
    }

    @Test
    void twoHundredApplicationsTakeAFewMegabytesAndASmallHeapKeepsFewer() {
        FakeTraffic traffic = new FakeTraffic();
        FailureEvents failures = new FailureEvents(new EventLog(new TestClock()), fleet.get("lb-a").requests);
        for (int i = 0; i < 200; i++) {
            RequestCounters busy = new RequestCounters("app" + i, "443", 1);
            busy.finished(0, 200, MILLISECOND, nanos);
            traffic.requests.add(busy);
            ApplicationCounters usage = new ApplicationCounters("app" + i, 1);
            usage.request(0);
            traffic.applications.add(usage);
        }
        ThreadMXBean memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        TrafficHistory none = new TrafficHistory(traffic, new TestClock(), failures, 0);
        TrafficHistory all = new TrafficHistory(traffic, new TestClock(), failures, 200);
        none.sample(nanos);
        long start = memory.getCurrentThreadAllocatedBytes();
        none.sample(nanos);
        long between = memory.getCurrentThreadAllocatedBytes();
        all.sample(nanos);
        long kept = memory.getCurrentThreadAllocatedBytes() - between - (between - start);

        assertThat(kept).isBetween(3L << 20, 8L << 20);
        assertThat(TrafficHistory.maxApplications(64 << 20)).isBetween(40, 100);
        assertThat(TrafficHistory.maxApplications(8L << 30)).isBetween(250, 600);
    }
}
