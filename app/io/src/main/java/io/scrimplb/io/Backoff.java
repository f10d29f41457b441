package io.scrimplb.io;

import java.time.Duration;

/**
 * Truncated exponential backoff: the retry delay doubles with each failure, up to a maximum. The caller counts the
 * failures, and adds jitter if many processes may fail at once. Immutable.
 *
 * @param first the delay after the first failure; must be positive
 * @param longest the maximum delay
 */
public record Backoff(Duration first, Duration longest) {
    public static Backoff ofMillis(long first, long longest) {
        return new Backoff(Duration.ofMillis(first), Duration.ofMillis(longest));
    }

    /** Returns the delay after the given number of consecutive failures. Values below 1 are treated as 1. */
    public Duration after(int failures) {
        Duration pause = first;
        for (int i = 1; i < failures && pause.compareTo(longest) < 0; i++) {
            pause = pause.multipliedBy(2);
        }
        return pause.compareTo(longest) < 0 ? pause : longest;
    }
}
