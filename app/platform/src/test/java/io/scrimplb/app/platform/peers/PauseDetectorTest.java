package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PauseDetectorTest {
    private long now;
    private final PauseDetector pauses = new PauseDetector(() -> now);

    @Test
    void onlyNewsFromAfterAPauseEndIt() {
        now += PauseDetector.PAUSE_MILLIS - 1;
        assertThat(pauses.isStale()).isFalse();
        long before = now;

        now += PauseDetector.PAUSE_MILLIS;
        pauses.markCaughtUp(before);
        assertThat(pauses.isStale()).isTrue();

        pauses.markCaughtUp(now);
        assertThat(pauses.isStale()).isFalse();
    }

    @Test
    void withoutNewsItEndsAfterAWhile() {
        long woke = now += PauseDetector.PAUSE_MILLIS;
        while (pauses.isStale()) {
            now += 1_000;
        }

        assertThat(now - woke).isEqualTo(PauseDetector.LONGEST_WAIT_MILLIS);
    }
}
