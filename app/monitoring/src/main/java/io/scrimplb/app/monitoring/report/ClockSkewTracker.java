package io.scrimplb.app.monitoring.report;

import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures a peer's clock skew on each of its requests. A delayed request looks like clock skew, so a difference is
 * logged only if it persists. Thread-safe.
 */
final class ClockSkewTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewTracker.class);
    private static final long LASTS_NANOS = Duration.ofSeconds(30).toNanos();

    private ClockSkew difference = ClockSkew.NONE;
    private ClockSkew logged = ClockSkew.NONE;
    private long sinceNanos;

    /**
     * Records a measurement and returns the current skew.
     *
     * @param own the local time in milliseconds since the epoch
     * @param other the same moment on the peer's clock
     * @param nanos the current {@link System#nanoTime()}
     */
    synchronized ClockSkew compare(long own, long other, long nanos) {
        ClockSkew now = difference.next(own, other);
        if (!now.equals(difference)) {
            difference = now;
            sinceNanos = nanos;
        }
        return now;
    }

    /**
     * Returns the clock skew if it has changed since it was last logged, and marks it as logged. Brief fluctuations are
     * ignored.
     */
    synchronized Optional<ClockSkew> changeToLog(long nanos) {
        if (difference.equals(logged) || nanos - sinceNanos < LASTS_NANOS) {
            return Optional.empty();
        }
        logged = difference;
        return Optional.of(logged);
    }

    /**
     * Records a measurement and returns the current clock skew. Lasting changes in the skew are logged.
     *
     * @param name the other load balancer's name, for the log message
     */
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
