package io.scrimplb.proxy.health;

import java.time.Instant;

/**
 * Describes why and since when an endpoint is out of service. A background probe, called a trial, decides when the
 * endpoint may return. Immutable.
 *
 * @param since when the first failure was detected
 * @param sinceNanos the same moment as a {@link System#nanoTime()} value
 * @param failures the number of failed attempts and probes, at least 1. A brief recovery does not reset the count
 * @param fromNanos the {@code nanoTime()} of the latest failure
 * @param backoffNanos the delay between the latest failure and the next probe
 * @param inTrial whether a probe is in progress
 */
public record Ejection(
        EjectionReason reason,
        Instant since,
        long sinceNanos,
        int failures,
        long fromNanos,
        long backoffNanos,
        boolean inTrial) {
    /** Fraction of the backoff that is randomized, so that load balancers don't all probe an endpoint at once. */
    static final double JITTER = 0.25;

    /** Limits the backoff exponent to prevent overflow. */
    private static final int MAX_DOUBLINGS = 20;

    /**
     * Returns the backoff before the next probe, which doubles with each failure.
     *
     * @param random a random value from 0 to 1
     */
    static long backoffNanos(EjectionReason reason, int failures, double random) {
        int doublings = Math.min(failures - 1, MAX_DOUBLINGS);
        long backoff = Math.min(reason.maxBackoffNanos(), reason.firstBackoffNanos() << doublings);
        return (long) (backoff * (1 - JITTER * random));
    }

    /**
     * Returns whether it is time to probe the ejected endpoint again.
     *
     * @param urgent whether requests are waiting for the endpoint, in which case the minimum backoff applies
     */
    boolean trialIsDue(long nowNanos, boolean urgent) {
        long backoff = urgent && !inTrial ? Math.min(reason.firstBackoffNanos(), backoffNanos) : backoffNanos;
        return nowNanos - fromNanos >= backoff;
    }

    /**
     * Returns a copy with a probe in progress. If the probe never completes, another starts after the maximum backoff.
     */
    Ejection begunTrial(long nowNanos) {
        return new Ejection(reason, since, sinceNanos, failures, nowNanos, reason.maxBackoffNanos(), true);
    }

    /** Returns a copy that records one more failure. */
    Ejection failedAgain(long nowNanos, double random) {
        long backoff = backoffNanos(reason, failures + 1, random);
        return new Ejection(reason, since, sinceNanos, failures + 1, nowNanos, backoff, false);
    }
}
