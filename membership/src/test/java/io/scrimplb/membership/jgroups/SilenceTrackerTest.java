package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SilenceTrackerTest {
    private final SilenceTracker<String> silences = new SilenceTracker<>();
    private long quietMillis = 3_000;

    /** {@link System#nanoTime} may start at any value, even shortly before an overflow. */
    private long now = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(1);

    @Test
    void memberIsAskedFromTheEndOfTheQuietTimeUntilItAnswers() {
        assertThat(look(6, "a")).isEmpty();
        assertThat(look(1, "a")).isEqualTo(Map.of("a", 0L));
        assertThat(look(4, "a")).isEqualTo(Map.of("a", 2_000L));

        silences.received("a");
        assertThat(look(6, "a")).isEmpty();
    }

    @Test
    void memberThatSendsAnythingIsNeverAsked() {
        for (int i = 0; i < 40; i++) {
            silences.received("a");
            assertThat(look(1, "a", "b")).doesNotContainKey("a");
        }
        assertThat(look(1, "a", "b")).containsOnlyKeys("b");
    }

    @Test
    void silenceBeforeTheFirstQuestionDoesNotCountWhenTheQuietTimeShrinks() {
        look(6, "a");
        quietMillis = 500;

        assertThat(look(1, "a")).isEqualTo(Map.of("a", 0L));
    }

    @Test
    void pauseOfThisProcessDoesNotCount() {
        look(7, "a");
        now += TimeUnit.MINUTES.toNanos(1);

        assertThat(look(1, "a")).isEqualTo(Map.of("a", 500L));
    }

    @Test
    void silenceOfANewMemberBeginsWhenItIsFirstWatched() {
        look(20, "a");

        assertThat(look(1, "a", "new")).containsOnlyKeys("a");
    }

    @Test
    void silenceBeginsAgainAfterAMemberWasNotWatched() {
        look(20, "a");
        look(1, "b");

        assertThat(look(1, "a", "b")).isEmpty();
    }

    /** Checks every half second, and returns the last result. */
    private Map<String, Long> look(int times, String... watched) {
        Map<String, Long> quiet = Map.of();
        for (int i = 0; i < times; i++) {
            now += TimeUnit.MILLISECONDS.toNanos(500);
            quiet = silences.findQuiet(List.of(watched), member -> quietMillis, now);
        }
        return quiet;
    }
}
