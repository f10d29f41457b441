package io.scrimplb.app.routing.rollout.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.service.SimulatedSite.Backend;
import io.scrimplb.app.routing.rollout.service.SimulatedSite.Balancer;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks random histories in the manner of Jepsen. Operators decide at all load balancers, while these are paused, cut off, killed and wiped,
 * their clocks go wrong, and backends restart and die. {@code -Dscrimp.histories=N} sets the number of seeds, {@code -Dscrimp.test.seed=N} the
 * first one.
 */
@Timeout(3_600)
@Tag(Part.SLOW)
class RolloutHistoryTest {
    private static final int STEPS = 14;

    /** Pauses and crashes end within 20 s, and a load balancer takes a version as the current one after 15 s. */
    private static final long RECOVERY_MILLIS = 40_000;

    @Test
    void acknowledgedDecisionsHoldAndIncompatibleVersionsDoNotServeTogether() {
        SimulatedFleet.seeds(TestSize.of(10, 40)).forEach(RolloutHistoryTest::check);
    }

    private static void check(int seed) {
        History history = new History(seed);
        history.fleet.check(history::run);
    }

    /** A request of an operator. It may have taken effect even if it was never answered. */
    private static final class Decision {
        final RolloutAction action;
        final String version;

        /** Earlier decisions that its load balancer had stored. */
        final List<Decision> known;

        /** The disks that have it according to its answer: for each host, how often that had been wiped. */
        final Map<Host, Integer> disks = new HashMap<>();

        boolean refused;

        Decision(RolloutAction action, String version, List<Decision> known) {
            this.action = action;
            this.version = version;
            this.known = known;
        }

        boolean isOn(Host host) {
            return disks.getOrDefault(host, -1) == host.wipes;
        }

        boolean isDurable() {
            return disks.keySet().stream().anyMatch(this::isOn);
        }

        boolean lifts(String other) {
            return !refused
                    && version.equals(other)
                    && (action == RolloutAction.PROMOTE || action == RolloutAction.RESUME);
        }

        boolean rollsBack(String other) {
            return !refused && version.equals(other) && action == RolloutAction.ROLL_BACK;
        }
    }

    private static final class History {
        final SimulatedSite site;
        final SimulatedFleet fleet;
        final List<Decision> decisions = new ArrayList<>();

        /** In one of four histories nobody decides, and the first version runs and is reached all the time. */
        final boolean undisturbed;

        final boolean mayWipe;

        History(int seed) {
            site = new SimulatedSite(seed, "1.0.0", "2.0.0", "2.0.1", "3.0.0");
            fleet = site.fleet;
            undisturbed = seed % 4 == 0;
            // Real load balancers always announce themselves. One history in three covers announcements that are
            // delayed.
            site.balancersAnnounce = seed % 3 != 0;
            mayWipe = fleet.random.nextBoolean();
        }

        void run() {
            fleet.hosts.forEach(Host::start);
            site.backends.get(0).start();
            fleet.run(4_000);
            site.backends.forEach(Backend::start);
            fleet.run(1_000);
            site.observer = this::checkServing;
            fleet.loss = fleet.random.nextInt(3) == 0 ? 0.1 : 0;
            for (int step = 0; step < STEPS; step++) {
                switch (fleet.random.nextInt(6)) {
                    case 0, 1 -> fleet.injectFault(mayWipe);
                    case 2 -> disturbBackend();
                    case 3 -> decideOnBothSides();
                    default -> decide(fleet.randomHost());
                }
                fleet.run(fleet.random.nextInt(3_000));
            }
            fleet.loss = 0;
            fleet.repairNetwork();
            site.backends.forEach(backend -> backend.applicationRuns = true);
            site.backends.forEach(Backend::start);
            fleet.run(RECOVERY_MILLIS);
            checkOneLine(fleet.hosts);
            site.backends.forEach(backend -> backend.hideFrom(null));
            fleet.run(6_000);
            checkDecisions();
            checkJoinWhileBackendsAreDead();
        }

        private Backend anyBackend() {
            return site.backends.get(fleet.random.nextInt(site.backends.size()));
        }

        private void disturbBackend() {
            Backend backend = anyBackend();
            int kind = fleet.random.nextInt(undisturbed ? 2 : 4);
            if (kind == 3) {
                backend.hideFrom(fleet.randomHost());
                return;
            }
            backend.applicationRuns = kind != 2;
            backend.stop(kind == 0);
            fleet.after(fleet.random.nextInt(20_000), () -> {
                backend.applicationRuns = true;
                backend.start();
            });
        }

        private void decideOnBothSides() {
            fleet.partition(List.of(fleet.randomHost()));
            for (Host host : fleet.hosts) {
                decide(host);
                fleet.run(100);
            }
        }

        private void decide(Host host) {
            if (undisturbed || !host.responds()) {
                return;
            }
            Decision decision = new Decision(
                    RolloutAction.values()[fleet.random.nextInt(RolloutAction.values().length)],
                    anyBackend().version,
                    decisions.stream().filter(earlier -> earlier.isOn(host)).toList());
            decisions.add(decision);
            Map<Host, Integer> wipes =
                    fleet.hosts.stream().collect(Collectors.toMap(machine -> machine, machine -> machine.wipes));
            var unused = site.at(host).decide(decision.action, decision.version).whenComplete((stored, refusal) -> {
                decision.refused = refusal != null;
                fleet.record("  " + (stored == null ? "refused" : stored.message()));
                if (stored != null) {
                    wipes.keySet().removeIf(machine -> !stored.on().contains(machine.name));
                    decision.disks.putAll(wipes);
                    fleet.after(0, () -> checkAnswer(stored));
                }
            });
        }

        /** A load balancer with an empty disk may not know the others. */
        private void checkAnswer(Replication stored) {
            if (!mayWipe) {
                assertThat(stored.on().size() + stored.missing().size()).isEqualTo(fleet.hosts.size());
                assertThat(stored.isProvisional()).isEqualTo(stored.on().size() < 2);
            }
        }

        /** Holds at every moment. */
        private void checkServing(Balancer balancer) {
            Set<String> serving = balancer.serves();
            assertThat(lines(serving)).as("lines at %s", balancer.host.name).hasSizeLessThan(2);
            for (Decision rollBack : decisions) {
                if (serving.stream().anyMatch(rollBack::rollsBack) && rollBack.isOn(balancer.host)) {
                    assertThat(decisions)
                            .as("%s serves %s after its roll-back", balancer.host.name, rollBack.version)
                            .anyMatch(other -> other.lifts(rollBack.version) && !rollBack.known.contains(other));
                }
            }
            // A load balancer that has restarted may be alone, and cannot know better.
            if (undisturbed && balancer.host.process().id.equals(balancer.host.name + 1)) {
                assertThat(serving).as("versions at %s", balancer.host.name).containsExactly("1.0.0");
            }
        }

        private static Set<String> lines(Set<String> versions) {
            return versions.stream().map(version -> version.substring(0, 3)).collect(Collectors.toSet());
        }

        private void checkOneLine(List<Host> hosts) {
            Set<String> serving = new TreeSet<>();
            hosts.forEach(host -> serving.addAll(site.at(host).serves()));
            assertThat(lines(serving)).as("lines in the cluster").hasSizeLessThan(2);
        }

        /** Of decisions that did not know each other, any may win. */
        private void checkDecisions() {
            Balancer first = site.at(fleet.hosts.get(0));
            fleet.hosts.forEach(host -> assertThat(site.at(host).serves())
                    .as("versions at %s and %s", host.name, first.host.name)
                    .isEqualTo(first.serves()));
            for (Backend backend : site.backends) {
                String version = backend.version;
                List<Decision> about = decisions.stream()
                        .filter(decision -> decision.lifts(version) || decision.rollsBack(version))
                        .toList();
                Set<Boolean> allowed = about.stream()
                        .filter(decision ->
                                about.stream().noneMatch(later -> later.isDurable() && later.known.contains(decision)))
                        .map(decision -> decision.rollsBack(version))
                        .collect(Collectors.toCollection(TreeSet::new));
                if (about.stream().noneMatch(Decision::isDurable)) {
                    allowed.add(false);
                }
                fleet.hosts.forEach(host -> assertThat(site.at(host).showsRolledBack(version))
                        .as("whether %s is rolled back at %s", version, host.name)
                        .isIn(allowed));
                assertThat(first.showsRolledBack(version) || !first.serves().isEmpty())
                        .as("a version serves")
                        .isTrue();
            }
            List<Decision> accepted =
                    decisions.stream().filter(decision -> !decision.refused).toList();
            for (Decision promotion : accepted) {
                boolean unopposed = accepted.stream()
                        .allMatch(other -> other == promotion
                                || promotion.known.contains(other)
                                || other.action == RolloutAction.RESUME
                                || (other.action == RolloutAction.HOLD && !other.version.equals(promotion.version)));
                if (promotion.action == RolloutAction.PROMOTE
                        && promotion.isDurable()
                        && unopposed
                        && fleet.events.stream()
                                .noneMatch(event ->
                                        event.endsWith("of " + promotion.version) && !event.contains("start"))) {
                    assertThat(first.serves()).as("after its promotion").contains(promotion.version);
                }
            }
        }

        private void checkJoinWhileBackendsAreDead() {
            Host joining = fleet.randomHost();
            Set<String> before = site.at(joining).serves();
            // Until it has heard of the absent backends, a compatible version may stand in for theirs.
            Set<String> compatible = site.backends.stream()
                    .map(backend -> backend.version)
                    .filter(version -> lines(before).containsAll(lines(Set.of(version))))
                    .filter(version -> !site.at(joining).showsRolledBack(version))
                    .collect(Collectors.toSet());
            site.backends.stream()
                    .filter(backend -> before.contains(backend.version))
                    .forEach(backend -> backend.stop(false));
            joining.wipe();
            fleet.run(4_000);
            site.observer = balancer -> assertThat(balancer.serves())
                    .as("at %s after a join", balancer.host.name)
                    .isSubsetOf(balancer.isCaughtUp() ? before : compatible);
            joining.start();
            fleet.run(9_000);
            assertThat(site.at(joining).isReady()).isTrue();
            assertThat(site.at(joining).serves()).as("after a join").isEqualTo(before);
        }
    }
}
