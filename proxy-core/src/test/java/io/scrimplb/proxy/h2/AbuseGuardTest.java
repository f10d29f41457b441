package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.junit.jupiter.api.Test;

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
}
