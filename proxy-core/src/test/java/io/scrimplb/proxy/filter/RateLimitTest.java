package io.scrimplb.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One limit at one of two load balancers. */
final class RateLimitTest {
    private static final long CLIENT = 42;
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final ClientRates rates = new ClientRates();
    private long nowNanos = System.nanoTime() + HOUR.toNanos();

    private RateLimit shared(int requests, Duration per, int burst) {
        RateLimit limit = rates.newLimit("blog", new RateLimitSpec(requests, per, burst, ""));
        rates.use(List.of(limit));
        rates.setPeerCount(1);
        return limit;
    }

    /** How many of a hundred requests at once pass. */
    private int passing(RateLimit limit, long client) {
        int passed = 0;
        for (int i = 0; i < 100; i++) {
            boolean expected = limit.peek(client, nowNanos) == 0;
            assertThat(limit.take(client, nowNanos) == 0).as("as a look says").isEqualTo(expected);
            passed += expected ? 1 : 0;
        }
        return passed;
    }

    private void passedElsewhere(RateLimit limit, int requests) {
        rates.charge(List.of(new ClientRates.Usage(limit.id(), CLIENT, requests)), nowNanos);
    }

    @Test
    void aHeaderWithTheBytesOfAnAddressDoesNotUseUpTheLimitOfThatAddress() {
        RateLimit limit = shared(10, HOUR, 10);
        InetAddress victim = InetAddress.getLoopbackAddress();
        byte[] header = victim.getAddress();

        assertThat(passing(limit, limit.client(header, 0, header.length))).isEqualTo(10);

        assertThat(passing(limit, limit.client(victim))).isEqualTo(10);
    }

    @Test
    void whatHasPassedElsewhereCountsForThatClientAndOnlyWhatPassesHereIsReported() {
        RateLimit limit = shared(10, HOUR, 10);

        passedElsewhere(limit, 4);
        passedElsewhere(limit, 3);

        assertThat(passing(limit, CLIENT)).isEqualTo(3);
        assertThat(rates.report()).containsExactly(new ClientRates.Usage(limit.id(), CLIENT, 3));
        assertThat(passing(limit, CLIENT + 1)).isEqualTo(10);
    }

    @Test
    void aSmallBurstHoldsHereAndOneReportDoesNotUseItUp() {
        RateLimit limit = shared(100, SECOND, 2);

        passedElsewhere(limit, 20);
        assertThat(passing(limit, CLIENT)).isEqualTo(2);

        nowNanos += SECOND.toNanos();
        passedElsewhere(limit, 60);
        assertThat(passing(limit, CLIENT)).isZero();
    }

    @Test
    void reportsThatHavePiledUpDoNotLockAClientOutForLong() {
        RateLimit limit = shared(1, SECOND, 5);

        passedElsewhere(limit, 1_000_000);

        nowNanos += 5 * SECOND.toNanos();
        assertThat(passing(limit, CLIENT)).isZero();
        nowNanos += 6 * SECOND.toNanos();
        assertThat(passing(limit, CLIENT)).isEqualTo(5);
    }

    @Test
    void aLoadBalancerThatIsAloneNotesNothing() {
        RateLimit limit = shared(10, HOUR, 10);
        rates.setPeerCount(0);

        assertThat(passing(limit, CLIENT)).isEqualTo(10);
        assertThat(rates.report()).isEmpty();
    }

    @Test
    void anIpv6NetworkIsOneClient() throws Exception {
        RateLimit limit = shared(1_000_000, SECOND, 1_000_000);

        assertThat(limit.client(InetAddress.getByName("2001:db8:0:1::1")))
                .isEqualTo(limit.client(InetAddress.getByName("2001:db8:0:1:ffff::2")))
                .isNotEqualTo(limit.client(InetAddress.getByName("2001:db8:0:2::1")));
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "1000001, 1, 1", "1, 0, 1", "1, 3601, 1", "1, 1, 0", "1, 1, 1000001"})
    void numbersOutsideTheirRangeAreRefused(int requests, int seconds, int burst) {
        assertThatIllegalArgumentException().isThrownBy(() -> shared(requests, Duration.ofSeconds(seconds), burst));
    }
}
