package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts and availability over days, restarts and wrong clocks. */
final class UsageLedgerTest {
    private static final Duration STEP = Duration.ofSeconds(60);
    private static final Usage ONE = new Usage(1, 0, 100, 1_000, 0, 0);

    private final TestClock clock = new TestClock();
    private final Map<String, ApplicationStatus> applications = new TreeMap<>();
    private final List<MemberStatus> others = new ArrayList<>();
    private final Set<String> closed = new HashSet<>();
    private final List<Problem> problems = new ArrayList<>();
    private UsageLedger ledger = new UsageLedger(100);
    private long nanos;

    private void offer(String name, EndpointFact... facts) {
        Map<EndpointFact, Instant> since =
                Stream.of(facts).collect(Collectors.toMap(fact -> fact, fact -> Instant.EPOCH));
        var endpoint = new EndpointStatus(
                "web", "10.0.0.1:80", 100, null, false, 0, since, "", EndpointStatus.Origin.NONE, null);
        applications.put(
                name,
                new ApplicationStatus(
                        name,
                        name,
                        "http",
                        TestRoutes.of(":80 a.test/"),
                        List.of(endpoint),
                        null,
                        0,
                        RolloutStatus.NONE));
    }

    private void observe() {
        var status = new Status(
                "1",
                "lb",
                Duration.ZERO,
                true,
                1,
                others,
                List.copyOf(applications.values()),
                List.of(),
                List.of(),
                List.copyOf(problems),
                List.of());
        ledger.observe(status, closed::contains, clock.millis(), nanos);
    }

    private void pass(Duration time) {
        observe();
        for (long i = 0; i < time.dividedBy(STEP); i++) {
            clock.advance(STEP);
            nanos += STEP.toNanos();
            observe();
        }
    }

    /** Skips the other hours, to be quick. */
    private void anHourOnEachOf(int days) {
        for (int day = 0; day < days; day++) {
            pass(Duration.ofHours(1));
            clock.advance(Duration.ofHours(23));
        }
    }

    private void restartAfter(Duration time) throws IOException {
        String saved = HistoryFile.encode(ledger::write);
        clock.advance(time);
        ledger = new UsageLedger(UsageLedger.MAX_ACCOUNTS);
        HistoryFile.decode(saved, ledger::read);
    }

    private Usage sum(String name, HistorySpan span) {
        return ledger.read(name, span, clock.millis()).stream()
                .filter(Objects::nonNull)
                .reduce(Usage.NONE, Usage::plus);
    }

    @Test
    void theTimeInWhichAnApplicationIsSlowIsDowntime() {
        offer("blog");
        offer("shop");
        pass(Duration.ofMinutes(3));
        problems.add(RoutingProblem.APPLICATION_SLOW.about("blog"));
        pass(Duration.ofMinutes(2));

        assertThat(sum("blog", HistorySpan.HOUR).downSeconds()).isEqualTo(120);
        assertThat(sum("shop", HistorySpan.HOUR).downSeconds()).isZero();
    }

    @Test
    @Tag(Part.SLOW)
    void eachSpanHasExactlyItsRequestsAndTheMonthForgetsWhatIsOlder() {
        offer("blog");
        for (int day = 0; day < 40; day++) {
            pass(Duration.ofHours(day == 0 ? 12 : 24));
            ledger.add(Map.of("blog", ONE), clock.millis());
        }
        pass(Duration.ofMinutes(20));

        assertThat(sum("blog", HistorySpan.QUARTER).requests()).isZero();
        assertThat(sum("blog", HistorySpan.HOUR).requests()).isEqualTo(1);
        assertThat(sum("blog", HistorySpan.DAY).requests()).isEqualTo(1);
        assertThat(ledger.read("blog", HistorySpan.MONTH, clock.millis()).subList(0, 29))
                .containsOnly(new Usage(1, 0, 100, 1_000, 86_400, 0));
        assertThat(sum("blog", HistorySpan.MONTH).bytesOut()).isEqualTo(30_000);
    }

    @Test
    void anApplicationIsAvailableWhileItSleepsButNotWhileItIsDownOrForgottenAndMaintenanceDoesNotCount() {
        offer("blog", EndpointFact.SLEEPING);
        offer("removed");
        pass(Duration.ofMinutes(10));
        applications.remove("removed");
        offer("blog", EndpointFact.UNHEALTHY);
        closed.add("blog");
        pass(Duration.ofMinutes(7));
        closed.clear();
        pass(Duration.ofMinutes(2));
        applications.clear();
        pass(Duration.ofMinutes(3));

        assertThat(sum("blog", HistorySpan.DAY)).isEqualTo(Usage.time(600, 300));
        assertThat(sum("removed", HistorySpan.DAY)).isEqualTo(Usage.time(600, 0));
    }

    @Test
    void theTimeInWhichTheOnlyLoadBalancerIsDownIsNotAvailable() throws IOException {
        offer("blog");
        pass(Duration.ofMinutes(10));

        restartAfter(Duration.ofDays(2));
        pass(Duration.ofMinutes(10));

        assertThat(sum("blog", HistorySpan.MONTH)).isEqualTo(Usage.time(1_200, 2 * 86_400));
        assertThat(sum(UsageLedger.TOTAL, HistorySpan.MONTH)).isEqualTo(Usage.time(1_200, 2 * 86_400));
    }

    @Test
    void aLoadBalancerThatStopsBesideAnotherLeavesThatTimeToIt() throws IOException {
        others.add(new MemberStatus(
                "b",
                "b",
                "b",
                Role.LOAD_BALANCER,
                AddressText.parse("b:1"),
                MemberStatus.Condition.PRESENT,
                false,
                null));
        offer("blog");
        pass(Duration.ofMinutes(10));

        restartAfter(Duration.ofHours(1));
        observe();

        assertThat(sum("blog", HistorySpan.MONTH)).isEqualTo(Usage.time(600, 0));
        assertThat(Usage.time(600, 3_600).beside(Usage.time(4_200, 0)))
                .as("if it did not know of the other one")
                .isEqualTo(Usage.time(4_200, 0));
    }

    @ParameterizedTest
    @CsvSource({"3650,false", "-20000,false", "10,false", "3650,true", "-20000,true", "10,true"})
    @Tag(Part.SLOW)
    void aClockThatIsWrongForAWhileLeavesTheOtherDaysAsTheyWere(int days, boolean atStart) throws IOException {
        offer("blog");
        ledger.add(Map.of("blog", ONE), clock.millis());
        anHourOnEachOf(29);
        pass(Duration.ofHours(1));
        Usage before = sum("blog", HistorySpan.MONTH);

        if (atStart) {
            restartAfter(Duration.ZERO);
        }
        clock.advance(Duration.ofDays(days));
        pass(Duration.ofMinutes(5));
        clock.advance(Duration.ofDays(-days));
        observe();

        assertThat(sum("blog", HistorySpan.MONTH)).isEqualTo(before);
        anHourOnEachOf(12);
        assertThat(sum("blog", HistorySpan.MONTH).downSeconds()).isZero();
    }

    @Test
    void removedApplicationsDoNotPushOutAnExistingOne() {
        offer("blog");
        ledger.add(Map.of("blog", ONE), clock.millis());
        pass(STEP);

        for (int i = 0; i < 500; i++) {
            applications.clear();
            offer("blog");
            offer(i + "-noisy");
            pass(STEP);
        }

        assertThat(sum("blog", HistorySpan.MONTH).requests()).isEqualTo(1);
        assertThat(IntStream.range(0, 500)
                        .filter(i -> !sum(i + "-noisy", HistorySpan.MONTH).equals(Usage.NONE)))
                .hasSizeBetween(90, 100)
                .contains(499);
    }

    @Test
    @Tag(Part.SLOW)
    void aFullFileCanStillBeReadAndHasTheDaysOfExistingApplications() throws IOException {
        ledger = new UsageLedger(UsageLedger.MAX_ACCOUNTS);
        Random random = new Random(1);
        offer("blog");
        IntStream.range(0, 4_000).forEach(i -> offer(i + "-noisy"));
        observe();
        for (int day = 0; day < 30; day++) {
            clock.advance(Duration.ofDays(1));
            Map<String, Usage> served = new HashMap<>();
            applications
                    .keySet()
                    .forEach(name -> served.put(
                            name,
                            Usage.of(random.longs(Usage.FIELDS, 0, 1L << 40).toArray(), 0)));
            ledger.add(served, clock.millis());
        }
        applications.keySet().retainAll(List.of("blog"));
        observe();
        pass(STEP);
        Usage before = sum("blog", HistorySpan.MONTH);

        assertThat(HistoryFile.encode(ledger::write).length()).isBetween(HistoryFile.MAX_BYTES, 4 << 20);
        restartAfter(Duration.ZERO);

        assertThat(sum("blog", HistorySpan.MONTH)).isEqualTo(before);
    }
}
