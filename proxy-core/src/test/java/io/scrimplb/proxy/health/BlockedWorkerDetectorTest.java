package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    private static long at(int millis) {
        return NOW + millis * 1_000_000L;
    }

    private void closeIdleAt(int millis) {
        detector.waiting(at(millis));
        assertThat(detector.shouldCloseIdle(at(millis))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "a quick single worker, 2, 503, true",
        "a slower single worker, 100, 605, true",
        "a slow request that ends long after the close, 2, 550, false",
        "two overlapping slow requests of which one ends right after the close, 400, 503, false"
    })
    void oneStallIsEnoughOnlyIfTheCloseClearlyEndedIt(
            String scenario, int firstMillis, int secondMillis, boolean conclusive) {
        detector.responded(at(0), at(firstMillis));
        closeIdleAt(500);
        detector.responded(at(1), at(secondMillis));
        detector.waitEnded();

        AtomicBoolean idleClosed = new AtomicBoolean();
        detector.setIdleCloser(() -> idleClosed.set(true));
        detector.freeSingleWorker(at(700));
        assertThat(idleClosed.get()).as(scenario).isEqualTo(conclusive);
        assertThat(detector.shouldCloseAfterResponse(true, at(700))).isFalse();
        assertThat(detector.shouldCloseAfterResponse(false, at(700))).isEqualTo(conclusive);
    }

    @Test
    void aResponseThatFollowsOnlyTheSecondCloseIsNotConclusive() {
        closeIdleAt(250);
        closeIdleAt(500);
        detector.responded(at(0), at(501));
        detector.waitEnded();

        assertThat(detector.hasSingleWorker(at(501))).isFalse();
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
