package io.scrimplb.app.routing.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How often the automatic roll-out is wrong, with its default settings. In the full size, it prints a table of the results. */
class CanarySimulationTest {
    private static final int SEEDS = TestSize.of(200, 1_000);
    private static final int MAX_SECONDS = 900;
    private static final double USUAL_ERRORS = 0.005;
    private static final double MEDIAN_NANOS = 40e6;

    /** Of the logarithm of response times. With it, the 99th percentile is six times the median. */
    private static final double SPREAD = 0.8;

    /** Response times to draw from. Making each anew would take most of the test's time. */
    private static final int DRAWN = 1 << 14;

    /**
     * @param errors share of the new version's requests that fail
     * @param slower factor of its response times
     * @param rate requests in a second, to both versions
     * @param leastPromoted how many of 1,000 seeds must be promoted; the next two count alike
     */
    record Case(
            String name,
            double errors,
            double slower,
            int rate,
            int leastPromoted,
            int leastQuicklyRolledBack,
            int leastUnmoved) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Case> cases() {
        return Stream.of(
                new Case("as good as the old one", USUAL_ERRORS, 1, 50, 990, 0, 0),
                new Case("10 % slower", USUAL_ERRORS, 1.1, 50, 970, 0, 0),
                new Case("10 % errors", 0.1, 1, 50, 0, 980, 0),
                new Case("twice as slow", USUAL_ERRORS, 2, 50, 0, 980, 0),
                new Case("as good, with one request a second", USUAL_ERRORS, 1, 1, 0, 0, 990));
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag(Part.SCENARIOS)
    void theVerdictIsNearlyAlwaysRight(Case version) {
        RolloutSettings settings = SimulatedBalancer.automatic();
        int[] usual = buckets(1);
        int[] changed = buckets(version.slower());
        int promoted = 0;
        int unmoved = 0;
        List<Integer> rolledBack = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SimulatedBalancer balancer = new SimulatedBalancer("a");
            balancer.settings = settings;
            balancer.sees("1.0.1").sees("1.0.1", "1.0.2");
            int seconds = 0;
            for (; seconds < MAX_SECONDS && balancer.plan().canary().isPresent(); seconds++) {
                int percent = balancer.plan().canary().orElseThrow().percent();
                int toCanary = 0;
                for (int request = 0; request < version.rate(); request++) {
                    toCanary += random.nextInt(100) < percent ? 1 : 0;
                }
                VersionSample canary = sample(toCanary, version.errors(), changed, random);
                VersionSample current = sample(version.rate() - toCanary, USUAL_ERRORS, usual, random);
                balancer.tick((application, asked) -> asked.text().equals("1.0.2") ? canary : current);
            }
            String roles = balancer.roles();
            promoted += roles.equals("1.0.1 replaced, 1.0.2 serving") ? 1 : 0;
            unmoved += roles.endsWith("canary 5") ? 1 : 0;
            if (roles.endsWith("rolled-back")) {
                rolledBack.add(seconds);
            }
        }
        Collections.sort(rolledBack);
        long quickly = rolledBack.stream().filter(seconds -> seconds < 60).count();
        System.out.printf(
                "FIGURE %s: promoted %d, rolled back %d (within a minute %d, median %s s), unmoved %d%n",
                version,
                promoted,
                rolledBack.size(),
                quickly,
                rolledBack.isEmpty() ? "-" : rolledBack.get(rolledBack.size() / 2),
                unmoved);

        assertThat(promoted).isBetween(ofSeeds(version.leastPromoted()), version.leastPromoted() == 0 ? 0 : SEEDS);
        assertThat(quickly).isGreaterThanOrEqualTo(ofSeeds(version.leastQuicklyRolledBack()));
        assertThat(unmoved).isGreaterThanOrEqualTo(ofSeeds(version.leastUnmoved()));
    }

    private static int ofSeeds(int ofThousand) {
        return ofThousand * SEEDS / 1_000;
    }

    private static int[] buckets(double slower) {
        SplittableRandom random = new SplittableRandom(-1);
        return IntStream.range(0, DRAWN)
                .map(i -> LatencyDistribution.bucket(
                        (long) (slower * MEDIAN_NANOS * Math.exp(SPREAD * random.nextGaussian()))))
                .toArray();
    }

    private static VersionSample sample(int requests, double errors, int[] buckets, SplittableRandom random) {
        LatencyDistribution latencies = new LatencyDistribution();
        int failures = 0;
        for (int request = 0; request < requests; request++) {
            failures += random.nextDouble() < errors ? 1 : 0;
            latencies.add(buckets[random.nextInt(DRAWN)], 1);
        }
        return new VersionSample(requests, failures, latencies);
    }
}
