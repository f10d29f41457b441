package io.scrimplb.proxy.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.h2.H2Limits;
import org.junit.jupiter.api.Test;

final class ClientDistanceTest {
    private static final int WINDOW = H2Limits.STREAM_WINDOW_BYTES;
    private static final int FRAME = WINDOW / 4;
    private static final long MILLI = 1_000_000;

    private static boolean isFar(int roundTripMillis, int millisForAWindow) {
        ClientDistance distance = new ClientDistance(0);
        for (int frame = 0; frame < 200; frame++) {
            distance.received(FRAME, WINDOW - FRAME, roundTripMillis * MILLI, frame * millisForAWindow * MILLI / 4);
        }
        return distance.isFar();
    }

    @Test
    void aClientIsFarIfEveryRoundIsLong() {
        assertThat(isFar(50, 50)).isTrue();
        assertThat(isFar(20, 100)).isTrue();
    }

    @Test
    void aNearClientMaySendSlowly() {
        assertThat(isFar(1, 50)).isFalse();
    }

    @Test
    void aNearClientMayAcknowledgeTheSettingsLate() {
        assertThat(isFar(50, 1)).isFalse();
    }

    @Test
    void aShortDelayNeedsManyRounds() {
        assertThat(isFar(5, 5)).isFalse();
    }

    @Test
    void aLongRoundTripThatTheKernelMeasuredNeedsNoRounds() {
        assertThat(new ClientDistance(20 * MILLI).isFar()).isTrue();
        assertThat(new ClientDistance(MILLI).isFar()).isFalse();
    }
}
