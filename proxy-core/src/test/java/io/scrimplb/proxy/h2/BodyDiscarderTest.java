package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BodyDiscarderTest {
    private static final int FRAME_BYTES = 16 * 1024;
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long SENDING_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long NOW = 1_000_000_000_000L;

    private final BodyDiscarder body = new BodyDiscarder();

    @Test
    void aRequestThatIsStillWantedHasAllTheTime() {
        assertThat(body.over(NOW)).isFalse();
    }

    @Test
    void aSilentClientHasAShortTime() {
        body.begin(NOW);

        assertThat(body.over(NOW + SILENCE_NANOS)).isFalse();
        assertThat(body.over(NOW + SILENCE_NANOS + 1)).isTrue();
    }

    @Test
    void aClientThatSendsHasALongerTime() {
        body.begin(NOW);
        for (long at = 0; at <= SENDING_NANOS; at += SILENCE_NANOS / 4) {
            body.add(FRAME_BYTES, NOW + at);
            assertThat(body.over(NOW + at)).isFalse();
        }

        assertThat(body.over(NOW + SENDING_NANOS + 1)).isTrue();
    }

    @Test
    void noClientMaySendMoreThanTheLimit() {
        body.begin(NOW);
        for (long sent = 0; sent < BodyDiscarder.MAX_BYTES; sent += FRAME_BYTES) {
            assertThat(body.over(NOW)).isFalse();
            body.add(FRAME_BYTES, NOW);
        }

        body.add(1, NOW);

        assertThat(body.over(NOW)).isTrue();
    }
}
