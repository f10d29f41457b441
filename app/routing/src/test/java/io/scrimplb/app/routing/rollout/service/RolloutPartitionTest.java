package io.scrimplb.app.routing.rollout.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.routing.rollout.RolloutAction;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three load balancers in simulated time. Version 1.0.0 serves, and 2.0.0 waits. */
class RolloutPartitionTest {
    private final SimulatedSite site = new SimulatedSite(1, "1.0.0", "2.0.0");
    private final SimulatedFleet fleet = site.fleet;
    private final Host a = fleet.hosts.get(0);
    private final Host c = fleet.hosts.get(2);

    @BeforeEach
    void start() {
        c.skew = -500;
        fleet.hosts.forEach(Host::start);
        site.backends.get(0).start();
        fleet.run(20_000);
        site.backends.get(1).start();
        fleet.run(1_000);
    }

    private Replication decide(Host at, RolloutAction action) {
        CompletableFuture<Replication> answer = site.at(at).decide(action, "2.0.0");
        for (int wait = 0; wait < 4_000 && !answer.isDone(); wait++) {
            fleet.run(1);
        }
        return answer.getNow(null);
    }

    private void partition(Host... side) {
        fleet.partition(List.of(side));
        fleet.run(10_000);
    }

    private void assertAllServe(String version) {
        assertThat(fleet.hosts)
                .allSatisfy(host -> assertThat(site.at(host).serves()).containsExactly(version));
    }

    @Test
    void aRollBackWinsOverAnEarlierPromotionAndSaysThatItIsProvisional() {
        partition(c);

        assertThat(decide(a, RolloutAction.PROMOTE).message()).isEqualTo("saved on 2 of 3: lb-c is away");
        fleet.run(1_000);
        assertThat(decide(c, RolloutAction.ROLL_BACK).message())
                .isEqualTo("provisional: saved on 1 of 3: lb-a is away, lb-b is away");

        partition();
        assertAllServe("1.0.0");
    }

    @Test
    void afterAPauseTheAnswerOfALoadBalancerThatHasMissedTheDecisionTooIsNotEnough() {
        decide(a, RolloutAction.PROMOTE);
        // No view changes, and nothing from the first load balancer arrives.
        fleet.network.delayViews((id, view) -> {});
        fleet.network.lose(message -> message.from().startsWith(a.name));
        c.pause(9_000);
        decide(a, RolloutAction.ROLL_BACK);
        fleet.run(9_000);
        assertThat(site.at(c).isReady()).isFalse();

        fleet.network.lose(message -> false);
        fleet.run(1_100);

        assertThat(site.at(c).isReady()).isTrue();
        assertThat(site.at(c).serves()).containsExactly("1.0.0");
    }

    @Test
    void aLoadBalancerThatCatchesUpAfterAPauseIsNotReadyBeforeItHasTheDecisions() {
        decide(a, RolloutAction.PROMOTE);
        partition(c);
        decide(a, RolloutAction.ROLL_BACK);
        // As the store does, it catches up until it is back in the cluster.
        AtomicBoolean back = new AtomicBoolean();
        site.at(c).context.addCatchUpCheck(() -> back.get() ? List.of() : List.of("catching up"));

        fleet.partition(List.of());
        while (!site.at(c).isReady()) {
            fleet.run(1);
            back.set(!c.process().peers.otherIds().isEmpty());
        }

        assertThat(site.at(c).serves()).containsExactly("1.0.0");
    }

    @Test
    void anInvitedLoadBalancerNeedsNoRolloutsToKnowWhatIsProtected() {
        fleet.network.lose(message -> message.topic().startsWith("rollout"));
        c.wipe();
        c.start();
        fleet.run(5_000);

        var missing = site.at(c).context.missingProtectionOf(a.process().id, 0, true);
        fleet.run(100);

        assertThat(missing).isCompletedWithValue(List.of());
    }

    @Test
    void aLoadBalancerNoticesItsOwnPauseWhateverItsStoreSays() {
        decide(a, RolloutAction.PROMOTE);
        c.pause(9_000);
        decide(a, RolloutAction.ROLL_BACK);
        while (!c.responds()) {
            fleet.run(1);
        }

        while (!site.at(c).isReady()) {
            fleet.run(1);
        }

        assertThat(site.at(c).serves()).containsExactly("1.0.0");
    }

    @Test
    void aVersionThatRefusesOnlyOneLoadBalancerLetsNoWaitingOneInAlsoIfTheOthersHaveNoClients() {
        site.backends.get(0).rejects = c;
        site.observer = balancer -> assertThat(balancer.serves()).doesNotContain("2.0.0");
        fleet.loss = 0.02;

        for (int second = 0; second < 60; second++) {
            site.at(c).request();
            assertThat(site.at(c).serves()).isEmpty();
            fleet.run(1_000);
        }
    }

    @Test
    void aRealStopLeadsToATakeoverAfterTheGracePeriodAlsoAtLoadBalancersWithoutClients() {
        fleet.run(1_100);
        site.backends.get(0).applicationRuns = false;

        site.at(c).request();
        fleet.run(13_000);
        assertThat(fleet.hosts).allMatch(host -> site.at(host).serves().isEmpty());
        fleet.run(3_000);

        assertAllServe("2.0.0");
        site.backends.get(0).applicationRuns = true;
        site.at(c).request();
        fleet.run(60_000);
        assertAllServe("2.0.0");
    }

    @Test
    void aSingleLoadBalancerAsksNobodyWhetherAVersionHasStopped() {
        fleet.hosts.subList(0, 2).forEach(Host::kill);
        fleet.run(10_000);

        site.backends.get(0).applicationRuns = false;
        site.at(c).request();
        fleet.run(16_000);

        assertThat(site.at(c).serves()).containsExactly("2.0.0");
    }

    @Test
    void aDecisionIsOnEveryDiskThatItsAnswerNames() {
        assertThat(decide(a, RolloutAction.PROMOTE).message()).isEqualTo("saved on 3 of 3");

        fleet.hosts.forEach(Host::kill);
        c.start();
        fleet.run(5_000);

        assertThat(site.at(c).serves()).containsExactly("2.0.0");
    }

    @Test
    void aLoadBalancerThatIsPausedIsNamed() {
        c.pause(2_400);
        fleet.network.lose(message -> message.to().startsWith(c.name));

        assertThat(decide(a, RolloutAction.ROLL_BACK).message()).isEqualTo("saved on 2 of 3: lb-c does not answer");
    }

    @Test
    void aLoadBalancerThatJoinsWhileTheOldVersionsBackendIsDeadNeverServesTheNewOne() {
        site.backends.get(0).stop(false);
        c.wipe();
        fleet.run(60_000);
        site.observer = balancer -> assertThat(balancer.serves()).doesNotContain("2.0.0");

        c.start();
        fleet.run(60_000);

        assertAllServe("1.0.0");
    }

    @Test
    void aLoadBalancerThatJoinsIsNotReadyUntilItHasHeardTheOthersOrHasWaitedLongEnough() {
        c.wipe();
        fleet.network.lose(message -> true);
        c.start();
        while (c.process().peers.view().isEmpty()) {
            fleet.run(100);
        }

        fleet.run(2_000);
        assertThat(site.at(c).isReady()).isFalse();
        assertThat(site.at(c).isCaughtUp()).isFalse();
        assertThat(site.at(c).serves()).isEmpty();

        fleet.run(1_500);
        assertThat(site.at(c).isReady()).isTrue();
        assertThat(site.at(c).isCaughtUp()).isTrue();
        assertThat(site.at(c).serves()).containsExactly("1.0.0");
    }
}
