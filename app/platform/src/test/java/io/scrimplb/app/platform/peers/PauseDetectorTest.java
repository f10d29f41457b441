package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PauseDetectorTest {
    private static final long LONGEST_WAIT_MILLIS = 10_000;
    private static final long PAUSE_MILLIS = 5_000;

    private long now;
    private final PauseDetector pauses = new PauseDetector(() -> now);

    @Test
    void onlyNewsFromAfterAPauseEndIt() {
        now += PAUSE_MILLIS - 1;
        assertThat(pauses.isStale()).isFalse();
        long before = now;

        now += PAUSE_MILLIS;
        pauses.markCaughtUp(before);
        assertThat(pauses.isStale()).isTrue();

        pauses.markCaughtUp(now);
        assertThat(pauses.isStale()).isFalse();
    }

    @Test
    void withoutNewsItEndsAfterAWhile() {
        long woke = now += PAUSE_MILLIS;
        while (pauses.isStale()) {
            now += 1_000;
        }

        assertThat(now - woke).isEqualTo(LONGEST_WAIT_MILLIS);
    }
}
