package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AbuseGuardTest {
    private final AbuseGuard guard = new AbuseGuard(0);

    private void ping(int count) throws Http2Exception {
        for (int i = 0; i < count; i++) {
            guard.countFrame(8, Http2FrameTypes.PING, 0, 0);
        }
    }

    @Test
    void onePingForEachPieceOfDataIsNoFlood() {
        assertThatCode(() -> {
                    for (int i = 0; i < 100 * AbuseGuard.USELESS_FRAMES; i++) {
                        guard.forwarded();
                        ping(1);
                    }
                })
                .doesNotThrowAnyException();
    }

    @Test
    void pingsWithoutDataAre() {
        assertThatThrownBy(() -> ping(AbuseGuard.USELESS_FRAMES + 1)).hasMessageContaining("useless frames");
    }

    @Test
    void twoWindowsGivenBackForEachTinyRequestThatIsAnsweredAreNoFlood() {
        assertThatCode(() -> {
                    for (int i = 0; i < 100 * AbuseGuard.USELESS_FRAMES; i++) {
                        guard.sent(1);
                        guard.countFrame(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0);
                        guard.countFrame(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0);
                        guard.forwarded();
                    }
                })
                .doesNotThrowAnyException();
    }

    @Test
    void manyForEachPieceAre() {
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 2 * AbuseGuard.USELESS_FRAMES; i++) {
                        guard.forwarded();
                        ping(AbuseGuard.FRAMES_PER_PART + 1);
                    }
                })
                .hasMessageContaining("useless frames");
    }

    @Test
    void usefulWorkCannotBeSavedUpForALargerFlood() {
        for (int i = 0; i < 10_000; i++) {
            guard.forwarded();
            guard.sent(100_000);
            guard.served();
        }

        assertThat(tolerated(() -> ping(1))).isEqualTo(1_000);
        assertThat(tolerated(() -> guard.reset(0))).isEqualTo(200);
    }

    @Test
    void aDownloadEarnsOneFrameForEvery128Bytes() throws Http2Exception {
        ping(1_000);

        guard.sent(10 * 128);

        assertThat(tolerated(() -> ping(1))).isEqualTo(10);
    }

    @Test
    void aCompletedStreamEarnsOneReset() throws Http2Exception {
        for (int i = 0; i < 200; i++) {
            guard.reset(0);
        }

        guard.served();

        assertThat(tolerated(() -> guard.reset(0))).isOne();
    }

    @Test
    void aSettingsFrameCostsAsMuchAsTenPings() {
        assertThat(tolerated(() -> guard.countFrame(0, Http2FrameTypes.SETTINGS, 0, 0)))
                .isEqualTo(100);
    }

    @Test
    void aDataFrameWithTheLargestPaddingIsStillEmpty() {
        assertThat(tolerated(() -> guard.countFrame(256, Http2FrameTypes.DATA, Http2Flags.PADDED, 0)))
                .isEqualTo(1_000);
    }

    /** Returns how many of 10,000 frames the guard tolerates. */
    private static int tolerated(Frame frame) {
        int count = 0;
        try {
            for (; count < 10_000; count++) {
                frame.arrive();
            }
        } catch (Http2Exception refused) {
            assertThat(refused.error()).isEqualTo(Http2Error.ENHANCE_YOUR_CALM);
        }
        return count;
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "9, 0", "11, 1", "1000, 100", "5000, 500", "3600000, 1000"})
    void aThousandPingsAreAllowedAtOnceAndThenAHundredASecond(long pauseMillis, int regained) throws Http2Exception {
        ping(1_000);
        long later = TimeUnit.MILLISECONDS.toNanos(pauseMillis);

        assertThat(tolerated(() -> guard.countFrame(8, Http2FrameTypes.PING, 0, later)))
                .isEqualTo(regained);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "9, 0", "11, 1", "1000, 100", "3600000, 200"})
    void twoHundredResetsAreAllowedAtOnceAndThenAHundredASecond(long pauseMillis, int regained) throws Http2Exception {
        for (int i = 0; i < 200; i++) {
            guard.reset(0);
        }
        long later = TimeUnit.MILLISECONDS.toNanos(pauseMillis);

        assertThat(tolerated(() -> guard.reset(later))).isEqualTo(regained);
    }

    private interface Frame {
        void arrive() throws Http2Exception;
    }
}
