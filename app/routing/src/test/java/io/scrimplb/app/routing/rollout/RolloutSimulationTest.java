package io.scrimplb.app.routing.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random histories of three load balancers with wrong clocks. Versions come, go and flap; each load balancer sees another part of them; messages
 * are lost; load balancers restart with or without their file.
 */
@Tag(Part.SLOW)
class RolloutSimulationTest {
    private static final int SEEDS = TestSize.of(60, 1_000);
    private static final int SECONDS = 120;
    private static final int BALANCERS = 3;
    private static final List<String> VERSIONS = List.of("1.0.1", "1.0.2", "1.1.0", "1.1.1", "2.0.0", "0.9.0");

    @Test
    void incompatibleVersionsNeverServeTogetherAndAllAgreeInTheEnd() throws RolloutAction.Refused {
        for (int seed = 0; seed < SEEDS; seed++) {
            History history = new History(seed, false);
            history.run();
            assertThat(history.balancers.stream().map(SimulatedBalancer::roles).distinct())
                    .as("seed %d", seed)
                    .hasSize(1);
            history.promoteIfOnlyReplacedVersionsAreLeft();
            for (SimulatedBalancer balancer : history.balancers) {
                assertThat(balancer.plan().versions())
                        .as("seed %d", seed)
                        .matches(all -> all.stream().anyMatch(entry -> entry.role() == RolloutPlan.Role.SERVING)
                                || all.stream().allMatch(entry -> entry.role() == RolloutPlan.Role.ROLLED_BACK));
            }
        }
    }

    @Test
    void aVersionThatOneLoadBalancerAlwaysSawIsStillTheCurrentOneUnlessSomebodyDecides() {
        for (int seed = 0; seed < SEEDS; seed++) {
            History history = new History(seed, true);
            history.run();
            assertThat(history.balancers)
                    .as("seed %d", seed)
                    .allMatch(balancer -> balancer.plan().current().text().equals(history.first));
        }
    }

    private static final class History {
        final List<SimulatedBalancer> balancers = new ArrayList<>();
        final String first;

        private final int seed;
        private final SplittableRandom random;

        /** Whether the first version keeps running, the first load balancer always sees it, and nobody decides. */
        private final boolean undisturbed;

        private final RolloutSettings settings;
        private final Set<String> running = new TreeSet<>();
        private final List<Set<String>> unseen = new ArrayList<>();
        private final boolean[] cutOff = new boolean[BALANCERS];

        History(int seed, boolean undisturbed) {
            this.seed = seed;
            this.undisturbed = undisturbed;
            this.random = new SplittableRandom(seed);
            this.first = any();
            this.settings = SimulatedBalancer.settings(
                    true,
                    RolloutSettings.Prefer.values()[random.nextInt(3)],
                    random.nextBoolean() ? OptionalInt.of(5) : OptionalInt.empty());
            running.add(first);
            for (int i = 0; i < BALANCERS; i++) {
                // Clocks differ by less than the time for which the first version has been running.
                balancers.add(started(i, SimulatedBalancer.START.plusSeconds(random.nextInt(60)))
                        .sees(first));
                balancers.get(i).now = balancers.get(i).now.plusSeconds(60);
                unseen.add(new HashSet<>());
            }
        }

        private SimulatedBalancer started(int number, Instant now) {
            SimulatedBalancer balancer = new SimulatedBalancer("lb" + number);
            balancer.settings = settings;
            balancer.now = now;
            return balancer;
        }

        private String any() {
            return VERSIONS.get(random.nextInt(VERSIONS.size()));
        }

        void run() {
            for (int second = 0; second < SECONDS; second++) {
                if (random.nextInt(3) == 0) {
                    disturb(random.nextInt(undisturbed ? 1 : 0, BALANCERS));
                }
                pass(second, 0.2);
            }
            unseen.forEach(Set::clear);
            Arrays.fill(cutOff, false);
            for (int second = 0; second < 2 * Rollout.GRACE.toSeconds(); second++) {
                pass(second, 0);
            }
        }

        /** Only the operator brings back a version that an incompatible one has replaced. */
        void promoteIfOnlyReplacedVersionsAreLeft() throws RolloutAction.Refused {
            SimulatedBalancer at = balancers.get(0);
            List<RolloutPlan.Entry> left = at.plan().versions().stream()
                    .filter(entry -> entry.role() != RolloutPlan.Role.ROLLED_BACK)
                    .toList();
            if (!left.isEmpty()
                    && left.stream()
                            .allMatch(entry -> entry.role() == RolloutPlan.Role.REPLACED
                                    && !entry.version()
                                            .isSameReleaseLine(at.plan().current()))) {
                at.decide(RolloutAction.PROMOTE, left.get(0).version().text());
                pass(0, 0);
            }
        }

        private void disturb(int at) {
            String version = any();
            switch (random.nextInt(7)) {
                case 0, 1 -> running.add(version);
                case 2 ->
                    running.removeIf(
                            candidate -> candidate.equals(version) && !(undisturbed && candidate.equals(first)));
                case 3 -> {
                    if (!unseen.get(at).remove(version)) {
                        unseen.get(at).add(version);
                    }
                }
                case 4 -> cutOff[at] = !cutOff[at];
                case 5 -> {
                    SimulatedBalancer before = balancers.get(at);
                    balancers.set(at, started(at, before.now));
                    balancers.get(at).hear("", random.nextBoolean() ? before.rollouts.toSave() : List.of());
                }
                default -> decide(balancers.get(at), version);
            }
        }

        private void decide(SimulatedBalancer at, String version) {
            try {
                if (!undisturbed) {
                    at.decide(RolloutAction.values()[random.nextInt(RolloutAction.values().length)], version);
                }
            } catch (RolloutAction.Refused refused) {
                // Most random decisions do not fit.
            }
        }

        private void pass(int second, double loss) {
            for (int i = 0; i < BALANCERS; i++) {
                SimulatedBalancer balancer = balancers.get(i);
                Set<String> hidden = unseen.get(i);
                balancer.sees(running.stream()
                        .filter(candidate -> !hidden.contains(candidate))
                        .toArray(String[]::new));
                balancer.pass(Duration.ofSeconds(1));
                List<RolloutMessage> messages = new ArrayList<>(balancer.rollouts.takeUpdates());
                if (second % 5 == 0 && balancer.rollouts.isActive()) {
                    messages.addAll(balancer.rollouts.messages());
                }
                for (int to = 0; to < BALANCERS; to++) {
                    if (to != i && !cutOff[i] && !cutOff[to] && random.nextDouble() >= loss) {
                        balancers.get(to).hear(balancer.id, messages);
                    }
                }
                check(balancer.plan());
            }
        }

        private void check(RolloutPlan plan) {
            long lines = plan.versions().stream()
                    .map(entry -> entry.version().text())
                    .filter(version -> !plan.split().waits(version))
                    .map(version -> version.substring(0, version.lastIndexOf('.')))
                    .distinct()
                    .count();
            if (lines > 1) {
                throw new AssertionError("seed " + seed + ": " + lines + " lines serve in " + plan);
            }
        }
    }
}
