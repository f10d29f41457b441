package io.scrimplb.app.core.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when the clock of this machine was set, as NTP does after a boot without a battery-backed clock. Not thread-safe.
 */
public final class ClockSteps {
    /** Smaller steps do no harm, and may only be a pause between reading the two clocks. */
    static final Duration SMALLEST = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(ClockSteps.class);

    private Instant lastTime;
    private long lastNanos;

    /**
     * @param time of the clock that may be set
     * @param nanos {@link System#nanoTime} at the same moment
     */
    public ClockSteps(Instant time, long nanos) {
        lastTime = time;
        lastNanos = nanos;
    }

    /** How far the clock was set since the last call, negative if back. Empty if it was not set. */
    public Optional<Duration> next(Instant time, long nanos) {
        Duration step = Duration.between(lastTime, time).minusNanos(nanos - lastNanos);
        lastTime = time;
        lastNanos = nanos;
        return step.abs().compareTo(SMALLEST) < 0 ? Optional.empty() : Optional.of(step);
    }

    /** Logs a step and returns it. */
    public static Duration logged(Duration step) {
        LOG.warn(
                "the clock of this machine was set {} s {}",
                step.abs().toSeconds(),
                step.isNegative() ? "back" : "forward");
        return step;
    }
}
