package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How quickly the streams that a client has abandoned are forgotten. */
final class AbandonedStreamsTest {
    private static final InetAddress CLIENT = InetAddress.getLoopbackAddress();

    private final AbandonedStreams abandoned = new AbandonedStreams();
    private long nowNanos = System.nanoTime();

    private void pass(long millis) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private void abandon(int streams, boolean byReset) {
        for (int i = 0; i < streams; i++) {
            abandoned.add(CLIENT, true, byReset, nowNanos);
        }
    }

    /** Abandons streams until they count as a flood, and returns their number. */
    private int tolerated(boolean byReset) {
        int count = 0;
        for (; count < 10_000 && !abandoned.areTooMany(CLIENT, nowNanos); count++) {
            abandon(1, byReset);
        }
        return count;
    }

    /** Each 128 requests beyond the first 127 cost a quarter of a second, up to a limit. */
    @ParameterizedTest
    @CsvSource({"127, 0", "255, 250", "383, 500", "5000, 751"})
    void cancelledRequestsDelayTheNextOne(int cancelled, long delayMillis) {
        abandon(cancelled, true);

        assertThat(TimeUnit.NANOSECONDS.toMillis(abandoned.delayNanos(CLIENT, nowNanos)))
                .isEqualTo(delayMillis);
        pass(delayMillis + 1);
        assertThat(abandoned.delayNanos(CLIENT, nowNanos)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "100, 384", "500, 1920", "60000, 2048"})
    void aClientMayCancel2048StreamsAtOnceAndThen3840ASecond(long pauseMillis, int regained) {
        assertThat(tolerated(true)).isEqualTo(2_048);
        pass(pauseMillis);
        assertThat(tolerated(true)).isEqualTo(regained);
    }

    @ParameterizedTest
    @CsvSource({"9, 0", "11, 1", "1000, 100", "60000, 512"})
    void aClientMayDrop512StreamsAtOnceAndThenAHundredASecond(long pauseMillis, int regained) {
        assertThat(tolerated(false)).isEqualTo(512);
        pass(pauseMillis);
        assertThat(tolerated(false)).isEqualTo(regained);
    }

    @ParameterizedTest
    @CsvSource({"true, 530, 540", "false, 54000, 55000"})
    void theBlockEndsSoonAfterAFloodOfAnySize(boolean byReset, long blockedMillis, long freeMillis) {
        abandon(100_000, byReset);

        pass(blockedMillis);
        assertThat(abandoned.areTooMany(CLIENT, nowNanos)).isTrue();
        pass(freeMillis - blockedMillis);
        assertThat(abandoned.areTooMany(CLIENT, nowNanos)).isFalse();
    }
}
