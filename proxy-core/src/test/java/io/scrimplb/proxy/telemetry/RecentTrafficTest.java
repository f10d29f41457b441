package io.scrimplb.proxy.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

/** What counters know about the last seconds. */
final class RecentTrafficTest {
    private static final long RATE_NANOS = 1L << 32;
    private static final long PERCENTILE_NANOS = 1L << 35;
    private static final long MILLISECOND = 1_000_000;

    /** In the middle of a period of both lengths, and not the first one. */
    private final long start = middleOfAPeriod();

    private final EndpointCounters endpoint = new EndpointCounters("app", "10.0.0.7:8081", 2);

    private static long middleOfAPeriod() {
        long now = System.nanoTime() + 4 * PERCENTILE_NANOS;
        double past = RecentPeriod.PERCENTILE.seconds(now) * 1e9 - PERCENTILE_NANOS;
        return now - (long) past + RATE_NANOS / 2;
    }

    @Test
    void growthOfThisPeriodAndTheOneBeforeIsRecent() {
        request(0, start, 200, 5);
        request(1, start, 503, 5);
        assertThat(endpoint.recentAttempts(start)).isEqualTo(2);

        request(0, start + RATE_NANOS, 200, 5);
        assertThat(endpoint.recentAttempts(start + RATE_NANOS)).isEqualTo(3);
        assertThat(endpoint.recentFailures(start + RATE_NANOS)).isEqualTo(1);

        assertThat(endpoint.recentAttempts(start + 2 * RATE_NANOS))
                .as("only the request of the period before")
                .isEqualTo(1);
        assertThat(endpoint.recentFailures(start + 2 * RATE_NANOS)).isZero();
        assertThat(endpoint.recentAttempts(start + 3 * RATE_NANOS)).isZero();
        assertThat(endpoint.begun()).isEqualTo(3);
    }

    @Test
    void growthAfterALongPauseHasNothingFromBefore() {
        for (int i = 0; i < 10; i++) {
            request(0, start, 200, 5);
        }
        for (int periods = 5; periods < 9; periods++) {
            long later = start + periods * 10 * RATE_NANOS;
            request(0, later, 200, 5);
            assertThat(endpoint.recentAttempts(later)).isEqualTo(1);
        }
    }

    @Test
    void theTimeToDivideByIsOneToTwoPeriods() {
        assertThat(RecentPeriod.RATE.seconds(start)).isCloseTo(1.5 * RATE_NANOS / 1e9, within(0.001));
        assertThat(RecentPeriod.RATE.seconds(start + RATE_NANOS / 2 - MILLISECOND))
                .isCloseTo(2 * RATE_NANOS / 1e9, within(0.01));
        assertThat(RecentPeriod.RATE.seconds(start + RATE_NANOS / 2 + MILLISECOND))
                .isCloseTo(RATE_NANOS / 1e9, within(0.01));
    }

    @Test
    void latenciesOfAllLoopsAreKeptForOneToTwoPeriods() {
        request(0, start, 200, 5);
        request(1, start, 200, 5);
        long next = start + PERCENTILE_NANOS;
        request(1, next, 200, 800);

        assertThat(endpoint.latencies(next).count()).isEqualTo(3);
        assertThat(endpoint.latencies(next).percentile(0.5)).isLessThan(0.006);
        assertThat(endpoint.latencies(next + PERCENTILE_NANOS).count()).isEqualTo(1);
        assertThat(endpoint.latencies(next + PERCENTILE_NANOS).percentile(0.5)).isGreaterThan(0.7);
        assertThat(endpoint.latencies(next + 2 * PERCENTILE_NANOS).count()).isZero();

        long muchLater = next + 7 * PERCENTILE_NANOS;
        request(1, muchLater, 200, 5);
        assertThat(endpoint.latencies(muchLater).count()).isEqualTo(1);
    }

    @Test
    void errorsOfAnApplicationAreRecentByCause() {
        ApplicationCounters application = new ApplicationCounters("app", 1);
        application.countError(0, ErrorCause.RESPONSE_CUT, start);

        assertThat(application.recentErrors(ErrorCause.RESPONSE_CUT, start)).isEqualTo(1);
        assertThat(application.recentErrors(ErrorCause.RESPONSE_CUT, start + 2 * RATE_NANOS))
                .isZero();
    }

    @Test
    void countersOf200BusyApplicationsWith10EndpointsTakeFewMegabytes() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        request(0, start, 200, 5);
        Object[] kept = new Object[2_200];
        long before = threads.getThreadAllocatedBytes(Thread.currentThread().getId());
        for (int i = 0; i < kept.length; i++) {
            if (i < 200) {
                RequestCounters counters = new RequestCounters("app", "443", 2);
                counters.responded(0, MILLISECOND, start);
                counters.finished(0, 200, MILLISECOND, start);
                kept[i] = counters;
            } else {
                EndpointCounters counters = new EndpointCounters("app", "10.0.0.7:8081", 2);
                counters.responded(0, MILLISECOND, start);
                kept[i] = counters;
            }
        }
        long bytes = threads.getThreadAllocatedBytes(Thread.currentThread().getId()) - before;

        assertThat(bytes).as("on two event loops").isBetween(1_000_000L, 4_500_000L);
        assertThat(kept).doesNotContainNull();
    }

    private void request(int loop, long now, int status, long millis) {
        endpoint.begun(loop, now);
        endpoint.responded(loop, millis * MILLISECOND, now);
        endpoint.ended(loop, status, now);
    }
}
