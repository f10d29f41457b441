package io.scrimplb.proxy.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** How often many endpoints are checked. */
final class CheckRateTest {
    private static final int MANY = 6_000;

    @Test
    void manyEndpointsAreCheckedMoreRarelySoThatAllChecksTogetherStayBounded() {
        double seconds = HealthChecks.leastDelayNanos(MANY) / (double) TimeUnit.SECONDS.toNanos(1);

        assertThat(MANY / seconds).isBetween(299.0, 301.0);
    }

    @Test
    void aFewHundredEndpointsKeepTheShortestInterval() {
        assertThat(HealthChecks.leastDelayNanos(300)).isLessThanOrEqualTo(TimeUnit.SECONDS.toNanos(1));
    }
}
