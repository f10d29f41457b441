package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MinimumRateTest {
    private static final int PER_SECOND = 100;
    private static final long GRACE = TimeUnit.SECONDS.toNanos(30);
    private static final long SWEEP = TimeUnit.MILLISECONDS.toNanos(Loop.SWEEP_MILLIS);
    private static final int HOUR_SECONDS = 3600;

    private final MinimumRate rate = new MinimumRate();

    /**
     * Sweeps for an hour.
     *
     * @param movedAt number of bytes that have moved by a second
     * @return the second in which the client was too slow, or -1
     */
    private long tooSlowAfter(LongUnaryOperator movedAt) {
        rate.restart();
        for (long now = 0; now < HOUR_SECONDS * TimeUnit.SECONDS.toNanos(1); now += SWEEP) {
            long second = TimeUnit.NANOSECONDS.toSeconds(now);
            if (rate.isTooSlow(movedAt.applyAsLong(second), PER_SECOND, GRACE, now)) {
                return second;
            }
        }
        return -1;
    }

    @Test
    void aSlowButSteadyClientIsNeverTooSlow() {
        assertThat(tooSlowAfter(second -> second * PER_SECOND)).isEqualTo(-1);
    }

    @Test
    void aClientThatTricklesIsTooSlowAfterTheGraceTime() {
        assertThat(tooSlowAfter(second -> second)).isBetween(30L, 32L);
    }

    @Test
    void pausesAreLeftToTheIdleTimeout() {
        assertThat(tooSlowAfter(second -> second / 50 * 10_000)).isEqualTo(-1);
        assertThat(tooSlowAfter(second -> 0)).isEqualTo(-1);
    }

    @ParameterizedTest
    @CsvSource({"7, true", "8, false"})
    void onlyAPauseOfTwoSecondsIsForgiven(int silentSweeps, boolean tooSlow) {
        long grace = TimeUnit.SECONDS.toNanos(1);
        rate.restart();
        for (int i = 0; i <= silentSweeps; i++) {
            rate.isTooSlow(0, PER_SECOND, grace, i * SWEEP);
        }

        assertThat(rate.isTooSlow(1, PER_SECOND, grace, (silentSweeps + 1) * SWEEP))
                .isEqualTo(tooSlow);
    }

    @Test
    void smallBurstsBetweenPausesAreTooSlow() {
        assertThat(tooSlowAfter(second -> second / 50 * 30)).isEqualTo(200);
        assertThat(tooSlowAfter(second -> second / 5 * 100)).isBetween(30L, 60L);
    }

    @Test
    void burstsBelowATenthOfTheRateAreTooSlowIfNoPauseExceedsAMinute() {
        for (int pauseSeconds = 2; pauseSeconds <= 60; pauseSeconds++) {
            for (int pauses = 1; pauses <= 6; pauses++) {
                assertThat(tooSlowAfter(bursts(9, pauses, pauseSeconds)))
                        .as("%d pauses of %d s", pauses, pauseSeconds)
                        .isPositive();
            }
        }
    }

    @Test
    void aClientThatHasCaughtUpMayPauseThreeTimesAgain() {
        assertThat(tooSlowAfter(bursts(14, 3, 58))).isEqualTo(-1);
    }

    /** Returns a client that sends one byte after each pause, and a burst after each series of pauses. */
    private static LongUnaryOperator bursts(int averagePerSecond, int pauses, long pauseSeconds) {
        long cycleSeconds = pauses * pauseSeconds;
        long burstBytes = averagePerSecond * cycleSeconds - pauses;
        return second -> second / pauseSeconds + second / cycleSeconds * burstBytes;
    }

    @Test
    void aClientMayResumeSlowlyAfterEachLongPause() {
        LongUnaryOperator pausesForHalfOfTheTime =
                second -> (second / 600 * 300 + Math.max(0, second % 600 - 299)) * 150;

        assertThat(tooSlowAfter(pausesForHalfOfTheTime)).isEqualTo(-1);
    }

    @Test
    void aClientMayResumeOnlyBrieflyBetweenTwoLongPauses() {
        LongUnaryOperator resumesAt40And90 = second -> (second < 40 ? 0 : 500) + Math.max(0, second - 89) * 500;

        assertThat(tooSlowAfter(resumesAt40And90)).isEqualTo(-1);
    }

    @Test
    void aLargeUploadDoesNotCountAgainstTheDownloadThatFollowsIt() {
        assertThat(tooSlowAfter(second -> second % 60 * 1_000_000)).isEqualTo(-1);
    }

    @Test
    void bytesOfLongAgoDoNotHelp() {
        assertThat(tooSlowAfter(second -> Math.min(second, 10) * 1_000_000 + second))
                .isBetween(40L, 43L);
    }

    @Test
    void timeInWhichNobodyWaitsForTheClientDoesNotCount() {
        rate.restart();
        rate.isTooSlow(0, PER_SECOND, GRACE, 0);
        rate.pause();

        assertThat(rate.isTooSlow(1, PER_SECOND, GRACE, 100 * GRACE)).isFalse();
        assertThat(rate.isTooSlow(2, PER_SECOND, GRACE, 100 * GRACE + SWEEP)).isFalse();
    }

    @Test
    void aPauseOfTheProxyItselfCountsAsASecondAtMost() {
        long grace = TimeUnit.SECONDS.toNanos(1);
        rate.restart();
        rate.isTooSlow(0, PER_SECOND, grace, 0);

        assertThat(rate.isTooSlow(1, PER_SECOND, grace, 100 * GRACE)).isFalse();
    }
}
