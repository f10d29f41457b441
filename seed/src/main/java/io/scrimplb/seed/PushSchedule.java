package io.scrimplb.seed;

import java.time.Duration;

/**
 * Specifies how often a load balancer publishes its address.
 *
 * @param period the interval between pushes, at least 1 s
 * @param jitter the maximum random deviation from the period, from 0 to {@code period}
 */
public record PushSchedule(Duration period, Duration jitter) {
    /** The lifetime of a published address, as a multiple of the publishing interval. */
    public static final int PRUNE_PERIODS = 10;

    /**
     * Validates the schedule.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public PushSchedule {
        if (period.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException("push-period must be at least 1s");
        }
        if (jitter.isNegative() || jitter.compareTo(period) > 0) {
            throw new IllegalArgumentException("push-jitter must be between 0 and push-period");
        }
    }

    Duration pruneAfter() {
        return period.multipliedBy(PRUNE_PERIODS);
    }
}
