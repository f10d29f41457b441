package io.scrimplb.app.core.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects jumps of the system clock, such as when NTP sets it after a machine without a battery-backed clock has
 * booted. Not thread-safe.
 */
public final class ClockSteps {
    /**
     * The smallest clock jump that is reported. A smaller jump is harmless, and may be just a delay between reading the
     * wall clock and reading the monotonic clock.
     */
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
     * Returns how far the clock has jumped since the last call, or empty if it has not. A backward jump is negative.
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
