package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BlockedWorkerDetectorTest {
    private static final long NOW = 1_000;

    private final BlockedWorkerDetector detector = new BlockedWorkerDetector();

    /** Lets a request wait until an idle connection is closed, and returns the number of responses without keep-alive that follow. */
    private int strike() {
        detector.waiting(NOW);
        assertThat(detector.shouldCloseIdle(NOW)).isTrue();
        detector.waitEnded();
        int closed = 0;
        while (detector.shouldCloseAfterResponse(false, NOW)) {
            closed++;
        }
        return closed;
    }

    @Test
    void aSingleWorkerIsRetestedLessAndLessOften() {
        assertThat(Stream.generate(this::strike).limit(5)).containsExactly(0, 16, 256, 4096, 4096);
    }

    @Test
    void aCheckThatTimesOutTurnsKeepAliveOffIfASweepThenFindsAnIdleConnection() {
        detector.waiting(NOW);
        detector.checkTimedOut(NOW);
        detector.shouldCloseIdle(NOW);

        assertThat(strike()).isEqualTo(4096);
    }

    @Test
    void aCheckThatTimesOutWithoutAnIdleConnectionHasNoEffect() {
        detector.waiting(NOW);
        detector.checkTimedOut(NOW);

        assertThat(strike()).isZero();
    }

    @Test
    void occasionalStrikesDoNotAddUp() {
        strike();
        for (int i = 0; i < 16; i++) {
            detector.shouldCloseAfterResponse(true, NOW);
        }

        assertThat(strike()).isZero();
    }

    @Test
    void aBusyConnectionGivesUpTheWorkerAfterItsSecondResponse() {
        detector.waiting(NOW);

        assertThat(detector.shouldCloseAfterResponse(false, NOW)).isFalse();
        assertThat(detector.shouldCloseAfterResponse(false, NOW)).isTrue();
    }

    @Test
    void onlyResponsesThatAlternateBetweenConnectionsProveSeveralWorkers() {
        strike();
        detector.servedNew(1);
        detector.servedAgain(1);
        assertThat(strike()).isPositive();

        detector.servedNew(3);
        detector.servedAgain(2);
        assertThat(strike()).isZero();
    }
}
