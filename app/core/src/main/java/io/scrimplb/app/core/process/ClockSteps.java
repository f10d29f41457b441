package io.scrimplb.app.core.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects jumps of the system clock, such as an NTP correction after boot. Not thread-safe. */
public final class ClockSteps {
    /** Clock jumps smaller than this are ignored. They are harmless, and may be mere measurement errors. */
    static final Duration SMALLEST = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(ClockSteps.class);

    private Instant lastTime;
    private long lastNanos;

    /**
     * Creates a detector.
     *
     * @param time the current wall clock time
     * @param nanos {@link System#nanoTime} at the same moment
     */
    public ClockSteps(Instant time, long nanos) {
        lastTime = time;
        lastNanos = nanos;
    }

    /**
     * Returns how far the clock has jumped since the last call. The result is negative for a backward jump, and empty
     * if there was no jump.
     */
    public Optional<Duration> next(Instant time, long nanos) {
        Duration step = Duration.between(lastTime, time).minusNanos(nanos - lastNanos);
        lastTime = time;
        lastNanos = nanos;
        return step.abs().compareTo(SMALLEST) < 0 ? Optional.empty() : Optional.of(step);
    }

    /** Logs a warning that the system clock jumped by the given amount, and returns that amount. */
    public static Duration logged(Duration step) {
        LOG.warn(
                "the clock of this machine was set {} s {}",
                step.abs().toSeconds(),
                step.isNegative() ? "back" : "forward");
        return step;
    }
}
