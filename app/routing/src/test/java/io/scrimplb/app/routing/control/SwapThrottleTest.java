package io.scrimplb.app.routing.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SwapThrottleTest {
    private static final long MS = 1_000_000;
    /** Close to an overflow, since monotonic clocks may overflow. */
    private static final long START = Long.MAX_VALUE - 5 * MS;

    private final SwapThrottle pacer =
            new SwapThrottle(new ControlLoop.Timing(Duration.ofMillis(20), Duration.ofSeconds(5)), START);

    @BeforeEach
    void firstSwap() {
        assertThat(pacer.due(START)).isTrue();
        pacer.swapped(START, true);
    }

    @Test
    void nothingIsDueWithoutAChange() {
        assertThat(pacer.due(START + 1_000 * MS)).isFalse();
        assertThat(pacer.nanosUntilDue(START)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theFirstChangeAfterQuietIsDueAtOnce() {
        pacer.request();
        assertThat(pacer.due(START + 20 * MS)).isTrue();
    }

    @Test
    void aChangeRightAfterASwapWaitsForTheIntervalToEnd() {
        pacer.request();
        assertThat(pacer.nanosUntilDue(START + 5 * MS)).isEqualTo(15 * MS);
        assertThat(pacer.due(START + 19 * MS)).isFalse();
        assertThat(pacer.due(START + 20 * MS)).isTrue();
    }

    @Test
    void changesTakeAFifthOfACoreInTheLongRun() {
        pacer.worked(START, 900 * MS);
        pacer.request();
        assertThat(pacer.pauseLeft(START)).as("a burst is no reason to wait").isZero();

        pacer.worked(START, 200 * MS);
        assertThat(pacer.pauseLeft(START)).isEqualTo(500 * MS);
        assertThat(pacer.nanosUntilDue(START)).isEqualTo(500 * MS);
        assertThat(pacer.due(START + 500 * MS)).isTrue();

        pacer.worked(START + 500 * MS, 60_000 * MS);
        assertThat(pacer.pauseLeft(START + 500 * MS)).isEqualTo(2_000 * MS);
    }

    @Test
    void anIncompleteSwapIsRetried() {
        pacer.swapped(START, false);
        assertThat(pacer.due(START + 4_999 * MS)).isFalse();
        assertThat(pacer.due(START + 5_000 * MS)).isTrue();
        pacer.swapped(START + 5_000 * MS, true);
        assertThat(pacer.due(START + 60_000 * MS)).isFalse();
    }
}
