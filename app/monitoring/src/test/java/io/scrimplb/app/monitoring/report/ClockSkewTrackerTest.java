package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ClockSkewTrackerTest {
    private static final long SECOND = 1_000;

    private final ClockSkewTracker clock = new ClockSkewTracker();
    private long nanos = System.nanoTime();

    /** A question every second. */
    private long ask(long aheadMillis) {
        nanos += Duration.ofSeconds(1).toNanos();
        return clock.compare(100 * SECOND + aheadMillis, 100 * SECOND, nanos).aheadSeconds();
    }

    @Test
    void aDifferenceNearTheLimitDoesNotChangeWithEachQuestion() {
        assertThat(ask(4_900)).isZero();
        assertThat(ask(5_100)).isEqualTo(5);
        assertThat(ask(4_900)).isEqualTo(5);
        assertThat(ask(5_600)).isEqualTo(5);
        assertThat(ask(100)).as("that was a question on its way for long").isZero();
    }

    @Test
    void onlyADifferenceThatLastsIsNewsAndOnlyOnce() {
        ask(7 * SECOND);
        ask(6 * SECOND);
        for (int i = 0; i < 60; i++) {
            ask(10);
            assertThat(clock.changeToLog(nanos)).isEmpty();
        }
        for (int i = 0; i < 60; i++) {
            ask(-90 * SECOND);
            assertThat(clock.changeToLog(nanos).isPresent()).isEqualTo(i == 30);
        }
        for (int i = 0; i < 60; i++) {
            ask(0);
            assertThat(clock.changeToLog(nanos).isPresent()).isEqualTo(i == 30);
        }
    }
}
