package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** How long a connection that is closing waits for its client to receive the last response. */
final class QuicProgressTest {
    private static final long MILLIS = 1_000_000;

    @Test
    void aClientThatHasAnsweredTheLastPacketHas300MillisecondsToReportALoss() {
        QuicProgress progress = new QuicProgress(0);

        assertThat(progress.mayClose(0, 299 * MILLIS)).isFalse();
        assertThat(progress.mayClose(0, 301 * MILLIS)).isTrue();
    }

    @Test
    void aSilentClientHasThreeSeconds() {
        QuicProgress progress = new QuicProgress(0);
        progress.written(100, 1);

        assertThat(progress.mayClose(1, 2_999 * MILLIS)).isFalse();
        assertThat(progress.mayClose(1, 3_001 * MILLIS)).isTrue();
    }
}
