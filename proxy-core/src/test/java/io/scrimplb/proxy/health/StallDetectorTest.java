package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource({"99, false", "100, true"})
    void aQuickEndpointStallsAfterATenthOfASecond(long waitedMillis, boolean stalled) {
        stall.waiting(waitedMillis * MILLIS, MILLIS, now);

        assertThat(stall.isStalled()).isEqualTo(stalled);
    }

    @Test
    void eachFalseAlarmDoublesTheTrustFromASecondToAMinute() {
        for (int seconds : new int[] {1, 2, 4, 8, 16, 32, 60, 60}) {
            stall.markResponsive(now);
            now += seconds * 1_000 * MILLIS;

            stall.waiting(SWEEP, 0, now - MILLIS);
            assertThat(stall.isStalled()).as("before %d s", seconds).isFalse();
            stall.waiting(SWEEP, 0, now + MILLIS);
            assertThat(stall.isStalled()).as("after %d s", seconds).isTrue();
        }
    }
}
