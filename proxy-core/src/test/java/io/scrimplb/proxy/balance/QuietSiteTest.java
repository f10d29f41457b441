package io.scrimplb.proxy.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The default policy with two endpoints and one request after the other. */
final class QuietSiteTest {
    private static final int REQUESTS = 60;
    private static final long MILLI = 1_000_000;

    /** Requests that the first endpoint gets. The functions give the time of an endpoint's n-th response in ms. */
    private static int share(long seed, IntUnaryOperator first, IntUnaryOperator second) {
        List<Endpoint> endpoints = TestEndpoints.equal(2);
        Balancer balancer = Balancer.compile(BalancePolicy.P2C, endpoints, new AtomicInteger(), EndpointTokens.OPEN);
        Pick pick = new Pick(StableHash.mix(seed));
        int[] got = new int[2];
        long now = 0;
        for (int i = 0; i < REQUESTS; i++) {
            pick.setTime(now);
            int chosen = endpoints.indexOf(balancer.pick(pick));
            long took = (chosen == 0 ? first : second).applyAsInt(got[chosen]++) * MILLI;
            now += took + 5 * MILLI;
            endpoints.get(chosen).state().responseTime().observe(took, false, now);
        }
        return got[0];
    }

    @Test
    void slowFirstResponsesAndAFewMillisecondsMeanNothing() {
        for (int seed = 0; seed < 200; seed++) {
            assertThat(share(seed, n -> n < 2 ? 900 : 2, n -> 2)).isBetween(21, 39);
            assertThat(share(seed, n -> 7, n -> 1)).isBetween(21, 39);
        }
    }

    @Test
    void aMixOfQuickAndSlowPagesMeansNothing() {
        Random random = new Random(1);
        IntUnaryOperator page = n -> random.nextInt(4) == 0 ? 200 : 3;
        // One whose first four responses are all slow looks like a slow one. That happens in 2 of 256 runs.
        assertThat(IntStream.range(0, 200)
                        .map(seed -> share(seed, page, page))
                        .filter(got -> got < 21 || got > 39)
                        .count())
                .isLessThan(5);
    }

    @Test
    void anEndpointThatIsAlwaysSlowerGetsFewRequests() {
        assertThat(share(1, n -> 50, n -> 2)).isLessThan(7);
        assertThat(share(1, n -> 50, n -> n == 0 ? 300 : 2)).isLessThan(15);
    }
}
