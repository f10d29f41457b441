package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class RosterTest {
    private static final Duration MAX_AWAY = Duration.ofDays(7);
    private static final Duration MAX_STOPPED = Duration.ofHours(1);
    private static final Duration REPLACEMENT = Duration.ofSeconds(30);
    private static final long TEN_MINUTES = 600_000;

    private final SimulatedFleet fleet = new SimulatedFleet(1, 3, process -> {});
    private final Host a = fleet.hosts.get(0);
    private final Host b = fleet.hosts.get(1);
    private final Host c = fleet.hosts.get(2);

    @BeforeEach
    void start() {
        fleet.hosts.forEach(Host::start);
        settle();
    }

    private void settle() {
        fleet.run(20_000);
    }

    private static Roster roster(Host host) {
        return host.process().roster;
    }

    @Test
    void aChangeIsProvisionalWithoutAMajority() {
        fleet.partition(List.of(a));
        settle();

        assertThat(roster(a).replication(Set.of(), Map.of()).message())
                .isEqualTo("provisional: saved on 1 of 3: lb-b is away, lb-c is away");
        assertThat(roster(b).replication(Set.of(c.process().id), Map.of()).message())
                .isEqualTo("saved on 2 of 3: lb-a is away");
        assertThat(roster(b).replication(Set.of(), Map.of()).isProvisional()).isTrue();
    }

    @Test
    void aRestartedLoadBalancerDoesNotCountItselfAsAwayIfItLearnedTheRosterBeforeItsFirstView() {
        a.wipe();
        settle();
        fleet.network.delayViews((id, view) -> fleet.after(id.startsWith(a.name) ? 2_000 : 1, view));
        a.start();
        // A change makes the others push their rosters.
        c.kill();
        fleet.run(100);
        roster(b).forget(c.name);
        fleet.run(100);
        assertThat(roster(a).otherAddresses()).as("before the first view").isNotEmpty();
        settle();

        a.kill();
        a.start();

        assertThat(roster(a).away()).containsExactly("lb-b");
    }

    @Test
    void aLoadBalancerThatStartsAloneRemembersTheOthers() {
        fleet.hosts.forEach(Host::kill);
        a.start();
        settle();

        assertThat(roster(a).unreachable()).containsExactly("lb-b", "lb-c");
        assertThat(roster(a).hasMajority()).isFalse();
    }

    @Test
    void oneWithAnEmptyDiskIsTheSameAsBeforeAndLearnsWhoIsAway() {
        c.kill();
        b.wipe();
        b.start();
        settle();

        assertThat(roster(a).away()).containsExactly("lb-c");
        assertThat(roster(b).away()).containsExactly("lb-c");
    }

    @Test
    void oneThatHasSaidThatItStopsIsAwayButNotUnreachableUntilItRunsAgain() {
        roster(c).leave(Duration.ZERO);
        fleet.run(100);
        c.kill();
        settle();
        assertThat(roster(a).away()).containsExactly("lb-c");
        assertThat(roster(a).unreachable()).isEmpty();

        c.start();
        settle();
        c.kill();
        settle();
        assertThat(roster(a).unreachable()).containsExactly("lb-c");
    }

    @Test
    void oneThatStopsIsUnaccountedForItsDrainTimeAndForgottenAfterAnHour() {
        roster(c).leave(Duration.ofSeconds(30));
        fleet.run(100);
        c.kill();
        settle();
        assertThat(roster(a).unaccounted()).containsExactly("lb-c");
        settle();
        assertThat(roster(a).unaccounted()).isEmpty();

        fleet.run(MAX_STOPPED.minusMinutes(1).toMillis());
        assertThat(roster(a).away()).containsExactly("lb-c");
        fleet.run(Duration.ofMinutes(1).toMillis());
        assertThat(roster(a).away()).isEmpty();
    }

    @Test
    void oneThatIsBeingReplacedIsLostOnlyIfNoProcessComes() {
        roster(c).release();
        fleet.run(100);
        c.kill();
        settle();
        assertThat(roster(a).unreachable()).containsExactly("lb-c");
        assertThat(roster(a).lost()).isEmpty();

        fleet.run(REPLACEMENT.toMillis());
        assertThat(roster(a).lost()).containsOnlyKeys("lb-c");
    }

    @Test
    void aReplacedProcessIsUnaccountedWhileItRuns() {
        AtomicBoolean runs = new AtomicBoolean(true);
        roster(a).replaced(runs::get, Duration.ofSeconds(30));
        assertThat(roster(a).unaccounted()).hasSize(1);

        runs.set(false);
        assertThat(roster(a).unaccounted()).isEmpty();
    }

    @Test
    void allForgetOneThatIsGoneAndCountItAgainIfItReturns() {
        c.kill();
        settle();
        assertThat(roster(a).forget("lb-b")).as("one that is present").isFalse();
        assertThat(roster(a).forget("lb-c")).isTrue();
        settle();
        assertThat(roster(b).away()).isEmpty();

        c.start();
        settle();
        fleet.partition(List.of(c));
        settle();
        assertThat(roster(b).away()).containsExactly("lb-c");
    }

    @Test
    void oneThatIsAwayForAWeekIsForgotten() {
        b.kill();
        c.kill();
        fleet.run(MAX_AWAY.toMillis() - 1_000);
        assertThat(roster(a).away()).hasSize(2);
        settle();
        assertThat(roster(a).away()).isEmpty();
    }

    @Test
    @Tag(Part.SLOW)
    void theNumberOfEntriesIsLimited() {
        for (int i = 0; i < 2 * KnownBalancers.MAX_ENTRIES; i++) {
            var address = new InetSocketAddress("127.0.0.2", 1 + i);
            fleet.network.join(new Member("x" + i, "x" + i, Role.LOAD_BALANCER, address), new Peers());
            fleet.run(4_000);
            fleet.network.leave("x" + i);
        }
        settle();

        assertThat(roster(a).away()).hasSize(KnownBalancers.MAX_ENTRIES - 3);
    }

    @Test
    void aWrongClockIsReportedUntilItIsSetAndDoesNotAffectOurStamps() {
        b.skew = TEN_MINUTES;
        settle();
        assertThat(roster(a).clockProblems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("lb-b is 599 s ahead of"));
        assertThat(roster(a).stampAfter(0)).isEqualTo(a.process().clock.millis());

        b.skew = 3_000;
        settle();
        assertThat(roster(a).clockProblems()).isEmpty();
    }

    @Test
    void aStampIsLaterThanThePreviousOneEvenIfThatIsInTheFuture() {
        long future = a.process().clock.millis() + TEN_MINUTES;

        assertThat(roster(a).stampAfter(future)).isEqualTo(future + 1);
    }
}
