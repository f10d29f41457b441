package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StallDetectorTest {
    private static final long MILLIS = 1_000_000;
    private static final long SWEEP = 250 * MILLIS;

    private final StallDetector stall = new StallDetector();
    private long now = 1000 * MILLIS;
    private int questions;

    /** Lets a request wait, and answers the questions that this leads to. */
    private void wait(int sweeps, long usualNanos, boolean works) {
        for (int i = 1; i <= sweeps; i++) {
            now += SWEEP;
            if (stall.waiting(i * SWEEP, usualNanos, now)) {
                questions++;
                if (works) {
                    stall.markResponsive(now);
                    stall.endWatch();
                }
            }
        }
    }

    @Test
    void anEndpointThatAnswersNothingIsPassedOverAtOnceAndWatchedByOne() {
        wait(1, 0, false);
        assertThat(stall.isStalled()).isTrue();
        wait(100, 0, false);
        assertThat(stall.endWatch()).isFalse();
        assertThat(questions).isEqualTo(1);

        stall.answered();
        assertThat(stall.isStalled()).isFalse();
    }

    @Test
    void anEndpointThatIsUsuallySlowGetsMoreTime() {
        wait(7, 500 * MILLIS, false);
        assertThat(stall.isStalled()).isFalse();

        wait(8, 500 * MILLIS, false);
        assertThat(stall.isStalled()).isTrue();
    }

    @Test
    void anEndpointWithOneRequestThatWaitsAnHourIsAskedRarely() {
        wait(4 * 3600, 0, true);

        assertThat(questions).isBetween(50, 70);
    }
}
