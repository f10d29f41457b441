package io.scrimplb.proxy.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.testing.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What each policy does under load. The same in each run, because the seeds are fixed. */
@Tag(Part.SLOW)
final class PolicySimulationTest {
    private static final int REQUESTS = 10_000;

    /** Odd, so that there is one in the middle. */
    private static final int RUNS = 3;

    private final long seed = 1;

    static Stream<BalancePolicy> all() {
        return BalancePolicy.ALL.stream();
    }

    /** Those that look at the load. The others keep sending to a slow endpoint, as they are asked to. */
    static Stream<BalancePolicy> adaptive() {
        return all().filter(policy -> !List.of("round-robin", "random", "hash").contains(policy.name()));
    }

    private Simulation.Result run(BalancePolicy policy, String scenario) {
        return run(policy, scenario, seed);
    }

    private static Simulation.Result run(BalancePolicy policy, String scenario, long seed) {
        BalancingTable.Scenario one = BalancingTable.scenarios().get(scenario);
        return Simulation.run(policy, one.servers(), REQUESTS, one.load(), one.work(), seed);
    }

    /**
     * The time with a choice of two, as a part of that with turns; the median of some runs. Among 1 % of long requests, a few more or
     * less change the 99th percentile of a single run a lot.
     */
    private static double choicesToTurns(String scenario, ToDoubleFunction<Simulation.Result> time) {
        return LongStream.range(0, RUNS)
                .mapToDouble(seed -> time.applyAsDouble(run(BalancePolicy.P2C, scenario, seed))
                        / time.applyAsDouble(run(BalancePolicy.ROUND_ROBIN, scenario, seed)))
                .sorted()
                .toArray()[RUNS / 2];
    }

    @ParameterizedTest
    @MethodSource("all")
    void endpointsGetRequestsByTheirWeights(BalancePolicy policy) {
        List<SimulatedEndpoint> servers = new ArrayList<>();
        for (int weight : new int[] {100, 100, 200, 400}) {
            servers.add(new SimulatedEndpoint(weight, 1, 0, time -> true));
        }

        double[] shares = Simulation.run(policy, servers, REQUESTS, 0.8, Simulation.Work.USUAL, seed)
                .shares();

        assertThat(shares[0]).isBetween(0.09, 0.17);
        assertThat(shares[2]).isBetween(0.20, 0.31);
        assertThat(shares[3]).isBetween(0.41, 0.55);
    }

    @ParameterizedTest
    @MethodSource("all")
    void noRequestFailsWhileOneIsDeadOrFlapping(BalancePolicy policy) {
        Simulation.Result dead = run(policy, "one dead");
        Simulation.Result flapping = run(policy, "one flapping");

        assertThat(dead.failed() + flapping.failed()).isZero();
        assertThat(dead.p99Millis()).isLessThan(100);
        assertThat(flapping.p99Millis()).isLessThan(100);
    }

    @ParameterizedTest
    @MethodSource("all")
    void anEndpointThatJustJoinedGetsMoreAndMoreOfItsShare(BalancePolicy policy) {
        List<Endpoint> endpoints = TestEndpoints.equal(4);
        Endpoint joined = endpoints.get(2);
        joined.state().setSlowStart(new SlowStart(0, 100));
        Balancer balancer = Balancer.compile(policy, endpoints, new AtomicInteger(), EndpointTokens.OPEN);
        double[] shares = new double[3];
        for (int i = 0; i < shares.length; i++) {
            for (int request = 0; request < REQUESTS; request++) {
                Pick pick = new Pick(StableHash.mix(seed + request));
                pick.setTime(50 * i);
                shares[i] += balancer.pick(pick) == joined ? 1.0 / REQUESTS : 0;
            }
        }

        assertThat(shares[0]).as("a tenth").isBetween(0.015, 0.06);
        assertThat(shares[1]).as("six tenths").isBetween(0.10, 0.21);
        assertThat(shares[2]).as("all").isBetween(0.22, 0.28);
    }

    @ParameterizedTest
    @MethodSource("adaptive")
    void aSlowEndpointGetsFewRequests(BalancePolicy policy) {
        Simulation.Result slow = run(policy, "one 10 times slower");

        assertThat(slow.shares()[5]).isLessThan(0.06);
        assertThat(slow.meanMillis()).isLessThan(30);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void twoChoicesAreNeverWorseThanTurns() {
        for (String scenario : BalancingTable.scenarios().keySet()) {
            assertThat(choicesToTurns(scenario, Simulation.Result::meanMillis))
                    .as("mean with %s", scenario)
                    .isLessThan(1.05);
            assertThat(choicesToTurns(scenario, Simulation.Result::p99Millis))
                    .as("99th percentile with %s", scenario)
                    .isLessThan(1.1);
        }
    }

    @Test
    void hashingKeepsAClientOnItsEndpointAcrossLoadBalancers() {
        // The simulation has two load balancers, which must agree.
        Simulation.Result result = run(new BalancePolicy.Hash(HashKey.CLIENT), "all equal");

        assertThat(result.moves()).isZero();
    }

    @Test
    void aCookieKeepsAClientOnItsEndpointAcrossLoadBalancers() {
        Simulation.Result result = run(new BalancePolicy.Sticky(BalancePolicy.ROUND_ROBIN), "all equal");

        // A client's first requests may overlap, before it has its cookie.
        assertThat(result.moves()).isLessThan(REQUESTS / 100);
    }

    @Test
    void requestsThatNeedDifferentResourcesGetMoreWorkDoneWhereTheyFit() {
        BalancePolicy drf =
                new BalancePolicy.DominantResource(List.of(ResourceSimulation.RENDER, ResourceSimulation.REPORT));

        double turns = ResourceSimulation.completedPerSecond(BalancePolicy.ROUND_ROBIN, 400, seed);
        double fitting = ResourceSimulation.completedPerSecond(drf, 400, seed);

        assertThat(fitting).isGreaterThan(2 * turns);
    }
}
