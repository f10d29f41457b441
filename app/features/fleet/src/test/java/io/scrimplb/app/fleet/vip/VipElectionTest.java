package io.scrimplb.app.fleet.vip;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers on a simulated network, with a clock that moves by ticks. */
class VipElectionTest {
    private final List<Balancer> all = new ArrayList<>();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private long now;
    private boolean probes;

    /** Whether repeated announcements arrive. Most tests must pass without them. */
    private boolean repeatsArrive;
    /** Whether a hook reports that it cannot reach the provider. Most tests must pass even if it fails silently. */
    private boolean hooksReportFailure;
    /** Whether advertisements travel as text. Encoding them would take most of the time of the random histories. */
    private boolean encodesMessages = true;
    /** Whether clients send something, to the one that is announced. */
    private boolean busy;
    /** Every change of a holder. */
    private final List<String> steps = new ArrayList<>();
    /** The one that the network has heard of last. */
    private String announced = "";

    private final class Balancer {
        final Member member;
        final VipElection election;
        final Topic<VipAdvertisement> topic;
        boolean fit = true;
        boolean runs = true;
        boolean taking;
        /** In the cluster. */
        int side;
        /** Whether it reaches the clients' network, where the others can probe for the address. */
        boolean plugged = true;

        long bytes;
        boolean backingOff;
        long failedNanos;
        int repeats;

        Balancer(String id, int priority) {
            member = new Member(id, id, Role.LOAD_BALANCER, InetSocketAddress.createUnresolved(id.substring(0, 1), 1));
            election = new VipElection("192.0.2.1", priority, probes, () -> bytes, () -> all.size() > 1);
            election.start(now);
            topic = network.join(member, new Peers()).topic("virtual-ip", VipAdvertisement.CODEC);
            topic.subscribe(Runnable::run, (from, advertisement) -> election.receive(from, advertisement, now));
            all.add(this);
        }

        boolean holds() {
            return runs && election.advertisement(false, false).holds();
        }

        /** Drives the election in the same way as {@link VirtualIp}. */
        void tick() {
            boolean retry = backingOff && now - failedNanos > VirtualIp.RETRY_NANOS;
            backingOff &= !retry;
            VipElection.Step step = election.tick(member.id(), fit && !backingOff, false, now);
            if (step == VipElection.Step.REPEAT) {
                repeats++;
                step = repeatsArrive ? VipElection.Step.ANNOUNCE : VipElection.Step.NONE;
            }
            if (step == VipElection.Step.TAKE || step == VipElection.Step.ANNOUNCE || (retry && holds())) {
                announce();
            }
            if (step != VipElection.Step.NONE && step != VipElection.Step.ANNOUNCE) {
                steps.add(member.id() + " " + step);
            }
            if (election.wantsProbe()) {
                election.probed(plugged && all.stream().anyMatch(other -> other.plugged && other.holds()));
            }
            bytes += busy && plugged && announced.equals(member.id()) ? 100 : 0;
            send(false);
        }

        private void announce() {
            if (plugged) {
                announced = member.id();
            } else if (hooksReportFailure && !backingOff) {
                backingOff = true;
                failedNanos = now;
            }
        }

        private boolean reaches(Balancer other) {
            return other != this && other.runs && other.side == side;
        }

        void send(boolean replaced) {
            VipAdvertisement advertisement = election.advertisement(replaced, taking);
            if (encodesMessages) {
                network.lose(message ->
                        all.stream().noneMatch(other -> other.member.id().equals(message.to()) && reaches(other)));
                topic.broadcast(advertisement);
                return;
            }
            for (Balancer other : all) {
                if (reaches(other)) {
                    other.election.receive(member, advertisement, now);
                }
            }
        }
    }

    /** Returns the running holders after that time. */
    private List<String> after(double seconds) {
        for (int i = 0; i < seconds * 4; i++) {
            now += VipElection.TICK_NANOS;
            for (Balancer balancer : all) {
                if (balancer.runs) {
                    balancer.tick();
                }
            }
        }
        return all.stream()
                .filter(Balancer::holds)
                .map(balancer -> balancer.member.id())
                .toList();
    }

    @Test
    void theHighestPriorityTakesAFreeAddressButNeverOneThatIsHeld() {
        new Balancer("a", 100);
        new Balancer("b", 150);
        assertThat(after(1.25)).isEmpty();
        assertThat(after(0.25)).containsExactly("b");

        new Balancer("c", 200);
        assertThat(after(60)).containsExactly("b");
    }

    @Test
    void theHolderGivesWayOnlyToAPeerThatKeepsReachingMoreApplications() {
        Balancer holder = new Balancer("a", 200);
        Balancer standby = new Balancer("b", 100);
        after(5);

        holder.election.setLostApplications(1);
        after(0.5);
        standby.election.setLostApplications(1);
        assertThat(after(60)).containsExactly("a");

        holder.election.setLostApplications(2);
        assertThat(after(4)).containsExactly("a");
        assertThat(after(5)).containsExactly("b");
    }

    @Test
    void aNewHolderRepeatsItsAnnouncementEveryTwoSecondsForHalfAMinute() {
        Balancer holder = new Balancer("a", 200);
        new Balancer("b", 100);

        assertThat(after(600)).containsExactly("a");

        assertThat(holder.repeats).isBetween(14, 15);
    }

    @Test
    void aSilentHolderIsReplacedWithinTwoSecondsAndDoesNotRenewWhenItWakes() {
        Balancer holder = new Balancer("a", 200);
        new Balancer("b", 100);
        after(5);

        holder.runs = false;
        assertThat(after(1.5)).isEmpty();
        assertThat(after(0.25)).containsExactly("b");

        holder.runs = true;
        for (int i = 0; i < 20; i++) {
            assertThat(after(0.25)).containsExactly("b");
        }
    }

    @Test
    void oneThatStoodStillDoesNotTakeItsOwnPauseForTheHoldersDeath() {
        new Balancer("b", 200);
        Balancer standby = new Balancer("a", 100);
        after(5);
        standby.runs = false;
        after(10);

        assertThat(standby.election.tick("a", true, false, now)).isEqualTo(VipElection.Step.NONE);
    }

    @Test
    void anUnfitHolderKeepsTheAddressUntilAnotherOneHasIt() {
        Balancer holder = new Balancer("a", 200);
        Balancer standby = new Balancer("b", 100);
        after(5);
        holder.fit = false;
        standby.fit = false;
        assertThat(after(10)).containsExactly("a");

        standby.fit = true;
        assertThat(after(0.25)).containsExactly("a", "b");
        assertThat(after(0.25)).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theHolderTakesTheAddressAgainWhenTheSlowHookOfTheOneBeforeHasEnded(boolean killed) {
        Balancer before = new Balancer("a", 200);
        before.taking = true;
        new Balancer("b", 100);
        after(5);
        before.fit = false;
        before.runs = !killed;
        assertThat(after(20)).containsExactly("b");

        announced = "a";
        before.taking = false;
        after(killed ? 12 : 0.25);
        assertThat(announced).isEqualTo("b");
    }

    /** The first one holds the address. */
    private List<Balancer> pair(boolean withProbes) {
        probes = withProbes;
        Balancer holder = new Balancer("a", 100);
        after(5);
        Balancer standby = new Balancer("b", 200);
        assertThat(after(5)).containsExactly("a");
        steps.clear();
        return List.of(holder, standby);
    }

    @Test
    void aStandbyThatIsCutOffFromTheClusterTakesTheAddressOnlyWhenTheHolderDies() {
        List<Balancer> pair = pair(true);
        pair.get(1).side = 1;
        after(100);
        assertThat(steps).isEmpty();

        pair.get(0).runs = false;
        assertThat(after(1)).containsExactly("b");
    }

    @Test
    void aHolderThatIsCutOffAndCannotServeLeavesTheAddressToTheStandby() {
        List<Balancer> pair = pair(true);
        pair.get(0).side = 1;
        after(4);
        pair.get(0).fit = false;
        assertThat(after(2.5)).containsExactly("b");
        after(100);
        assertThat(steps).containsExactly("a RELEASE", "b TAKE");
    }

    @Test
    void theHolderTakesTheClientsBackAfterABriefTakeoverThatItDidNotHear() {
        Balancer holder = pair(false).get(0);
        holder.fit = false;
        holder.tick();
        holder.side = 1;
        after(0.5);
        assertThat(announced).isEqualTo("b");

        holder.fit = true;
        holder.side = 0;

        assertThat(after(1)).containsExactly("a");
        assertThat(announced).isEqualTo("a");
    }

    @Test
    void theNewHolderTakesTheClientsBackIfTheUnfitHolderAnnouncedItselfLast() {
        List<Balancer> pair = pair(false);
        Balancer unfit = pair.get(0);
        unfit.fit = false;
        unfit.tick();
        unfit.side = 1;
        after(0.25);
        unfit.side = 0;
        // A holder announces itself when it first hears of another load balancer.
        new Balancer("c", 1).tick();
        pair.get(1).side = 1;
        pair.get(1).tick();
        pair.get(1).side = 0;
        unfit.tick();
        assertThat(announced).isEqualTo("a");

        assertThat(after(1)).containsExactly("b");
        assertThat(announced).isEqualTo("b");
    }

    @Test
    void anUnfitStandbyTakesTheAddressOfADeadHolderUntilAFitOneComes() {
        List<Balancer> pair = pair(true);

        pair.get(0).runs = false;
        pair.get(1).fit = false;

        assertThat(after(6)).containsExactly("b");
        assertThat(announced).isEqualTo("b");
        new Balancer("c", 1);
        assertThat(after(3)).containsExactly("c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnfitStandbyLeavesTheAddressToAHolderThatMayBeWell(boolean withProbes) {
        List<Balancer> pair = pair(withProbes);

        pair.get(1).side = 1;
        pair.get(1).fit = false;

        after(100);
        assertThat(steps).isEmpty();
    }

    @Test
    void anOnlyLoadBalancerKeepsTheAddressWhileItIsUnfit() {
        probes = true;
        Balancer only = new Balancer("a", 100);
        assertThat(after(5)).containsExactly("a");

        only.fit = false;
        after(60);

        assertThat(steps).doesNotContain("a RELEASE");
    }

    @Test
    void anUnfitHolderTakesBackWhatNobodyWantsAndOffersItAgain() {
        List<Balancer> pair = pair(true);
        pair.get(0).side = 1;
        pair.forEach(balancer -> balancer.fit = false);
        assertThat(after(10)).containsExactly("a");
        assertThat(steps).containsExactly("a RELEASE", "a RESUME");

        pair.get(1).fit = true;
        assertThat(after(20)).containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource({"0,true,b", "1,true,a", "0,false,a", "1,false,a"})
    void oneThatReturnsLeavesTheAddressWhereTheConnectionsAre(int away, boolean clients, String keeper) {
        List<Balancer> pair = pair(true);
        busy = true;
        after(60);
        busy = clients;
        pair.get(away).side = 1;
        pair.get(away).plugged = false;
        assertThat(after(8)).containsExactly("a", "b");

        pair.get(away).plugged = true;
        after(3);
        pair.get(away).side = 0;
        assertThat(after(0.75)).containsExactly(keeper);
        assertThat(announced).isEqualTo(keeper);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void withoutProbesTheOneThatCanServeGetsTheClientsBack(int away) {
        List<Balancer> pair = pair(false);
        busy = true;
        pair.get(away).side = 1;
        after(4);
        pair.get(away).fit = false;
        for (int second = 0; second < 20; second++) {
            after(3);
            assertThat(announced).isEqualTo(pair.get(1 - away).member.id());
        }
    }

    @Test
    void theOthersWaitForTheProcessThatReplacesTheHolderButNotForEver() {
        Balancer old = new Balancer("a", 100);
        after(5);
        new Balancer("b", 200);
        after(5);
        old.send(true);
        old.runs = false;
        assertThat(after(10)).isEmpty();

        Balancer next = new Balancer("a2", 100);
        next.election.inherit(old.election.advertisement(true, false).use(), now);
        assertThat(after(30)).containsExactly("a2");

        next.send(true);
        next.runs = false;
        assertThat(after(21)).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag(Part.SLOW)
    void afterAnyTroubleExactlyOneHoldsItAndTheNetworkKnowsWhich(boolean withProbes) {
        probes = withProbes;
        checkHistory(22);
    }

    /** In many of these histories, the holder announces itself while it is cut off from the clients but not from its peers. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag(Part.SLOW)
    void theNetworkLearnsTheHolderEvenIfItsAnnouncementWasLost(boolean withProbes) {
        SimulatedFleet.seeds(10).forEach(seed -> {
            VipElectionTest history = new VipElectionTest();
            history.probes = withProbes;
            history.repeatsArrive = withProbes;
            history.hooksReportFailure = !withProbes;
            history.encodesMessages = false;
            history.checkHistory(seed);
            history.checkFailover(seed);
        });
    }

    /** Checks the fifth promise of {@code guarantees.md} in the state that a history has left behind. */
    private void checkFailover(int seed) {
        after(5);
        Balancer holder = all.stream().filter(Balancer::holds).findFirst().orElseThrow();
        boolean separated = probes && seed % 2 == 0;
        holder.side = separated ? 1 : 0;
        steps.clear();
        after(seed % 161 / 4.0);
        assertThat(steps).as("seed %d, while the holder answers", seed).isEmpty();

        holder.runs = false;
        assertThat(after(separated ? 5 : 3))
                .as("seed %d, after the holder's death", seed)
                .containsExactly(announced);
    }

    private void checkHistory(long seed) {
        Random random = new Random(seed);
        List.of("a", "b", "c").forEach(id -> new Balancer(id, 100 + random.nextInt(2)));
        for (int round = 0; round < 200; round++) {
            for (int event = 0; event < 4; event++) {
                Balancer victim = all.get(random.nextInt(all.size()));
                victim.side = random.nextInt(3);
                victim.plugged = victim.side < 2;
                busy = random.nextBoolean();
                victim.fit = random.nextInt(4) > 0;
                victim.runs = random.nextInt(4) > 0;
                after(random.nextInt(12) / 4.0);
            }
            for (Balancer balancer : all) {
                balancer.side = 0;
                balancer.plugged = true;
                balancer.fit = true;
                balancer.runs = true;
            }
            // No load balancer is ready while all of them are waiting to retry a failed hook.
            while (all.stream().allMatch(balancer -> balancer.backingOff)) {
                after(0.25);
            }
            assertThat(after(3)).as("seed %d, round %d", seed, round).containsExactly(announced);
        }
    }

    @Test
    void advertisementsForOtherAddressesAreIgnored() {
        Balancer receiver = new Balancer("a", 100);

        new Balancer("b", 100)
                .topic.broadcast(new VipAdvertisement(
                        "192.0.2.2", 1, true, true, VipAdvertisement.Use.NONE, false, false, 1, 0));

        assertThat(receiver.election.knows("b")).isFalse();
    }
}
