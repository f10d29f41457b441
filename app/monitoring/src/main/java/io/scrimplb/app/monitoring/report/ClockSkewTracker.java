package io.scrimplb.app.monitoring.report;

import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the clock of another load balancer with the own one, at each of its questions. A question that was on its way for seconds, because
 * one of both was busy, looks like a wrong clock. So a difference is only worth a log line when it lasts. Thread-safe.
 */
final class ClockSkewTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewTracker.class);
    private static final long LASTS_NANOS = Duration.ofSeconds(30).toNanos();

    private ClockSkew difference = ClockSkew.NONE;
    private ClockSkew logged = ClockSkew.NONE;
    private long sinceNanos;

    /**
     * The difference after a new comparison.
     *
     * @param own time in milliseconds since the epoch
     * @param other the same moment on the other clock
     * @param nanos as {@link System#nanoTime()}
     */
    synchronized ClockSkew compare(long own, long other, long nanos) {
        ClockSkew now = difference.next(own, other);
        if (!now.equals(difference)) {
            difference = now;
            sinceNanos = nanos;
        }
        return now;
    }

    /** A difference that lasts and was not returned before. */
    synchronized Optional<ClockSkew> changeToLog(long nanos) {
        if (difference.equals(logged) || nanos - sinceNanos < LASTS_NANOS) {
            return Optional.empty();
        }
        logged = difference;
        return Optional.of(logged);
    }

    /** Like {@link #compare}, but also logs a lasting change of the difference to the named load balancer. */
    ClockSkew compareAndLog(String name, long own, long other) {
        long nanos = System.nanoTime();
        ClockSkew skew = compare(own, other, nanos);
        changeToLog(nanos).ifPresent(change -> log(name, change.aheadSeconds()));
        return skew;
    }

    private static void log(String name, long aheadSeconds) {
        if (aheadSeconds == 0) {
            LOG.info("the clocks of load balancer {} and this machine agree again", name);
        } else {
            LOG.warn(
                    "the clock of load balancer {} is {} s {} the clock of this machine: enable NTP on both (timedatectl set-ntp true)",
                    name,
                    Math.abs(aheadSeconds),
                    aheadSeconds > 0 ? "behind" : "ahead of");
        }
    }
}
