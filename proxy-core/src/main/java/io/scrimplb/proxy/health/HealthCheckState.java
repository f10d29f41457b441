package io.scrimplb.proxy.health;

import io.scrimplb.proxy.spec.HealthCheckSpec;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Evaluates an endpoint's health check results and decides when the next check is due. After a call to {@link
 * #restart}, a single response is enough to decide whether the endpoint is healthy. This class does no I/O and reads no
 * clock. Not thread-safe.
 */
public final class HealthCheckState {
    /**
     * Maximum delay before a change in an endpoint's health is double-checked. This overrides a longer configured
     * interval.
     */
    static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Minimum interval between our own checks of a healthy endpoint when a peer does the regular checks. Our checks are
     * a backup in case that peer fails.
     */
    static final long SPOT_CHECK_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Number of checks made at a short interval while an application is starting. */
    static final int STARTING_CHECKS = 60;

    /**
     * Fraction by which each interval is randomly lengthened or shortened, so that checks that started together drift
     * apart.
     */
    private static final double JITTER = 0.1;

    private final RandomGenerator random;
    private final boolean local;
    private boolean healthy = true;
    private boolean passedOnce;
    private boolean undecided;

    /** Number of short-interval checks remaining for a starting application. */
    private int starting;

    /**
     * The number of consecutive failed checks while the endpoint is healthy, or of consecutive passed checks while it
     * is unhealthy.
     */
    private int contradictions;

    /**
     * Creates the state for one endpoint.
     *
     * @param local whether the endpoint is on this host. If so, failures are ignored until a check has passed, because
     *     some hosts cannot reach their own external address
     */
    public HealthCheckState(RandomGenerator random, boolean local) {
        this.random = random;
        this.local = local;
    }

    public boolean healthy() {
        return healthy;
    }

    /** Discards previous results because the endpoint is new or has changed. */
    public void restart() {
        undecided = true;
        healthy = true;
        contradictions = 0;
        starting = STARTING_CHECKS;
    }

    /**
     * Records the result of a health check. A refused connection marks the endpoint unhealthy at once, because it shows
     * that the application has exited.
     *
     * @param outcome {@link Outcome#ANSWERED} if the check passed
     * @return whether the endpoint has just been declared healthy or unhealthy
     */
    public boolean add(Outcome outcome, HealthCheckSpec spec) {
        boolean passed = outcome == Outcome.ANSWERED;
        passedOnce |= passed;
        starting = Math.max(0, starting - 1);
        if ((passed == healthy && !undecided) || (local && !passedOnce)) {
            contradictions = 0;
            return false;
        }
        contradictions++;
        // One result is enough if the connection was refused, or if there is no verdict yet. A timeout never gets this
        // shortcut, because the check may have been stuck behind a slow request.
        boolean certain = outcome == Outcome.REFUSED || (undecided && outcome != Outcome.TIMEOUT);
        if (!certain && contradictions < (healthy ? spec.down() : spec.up())) {
            return false;
        }
        starting = passed ? 0 : certain ? STARTING_CHECKS : starting;
        healthy = passed;
        undecided = false;
        contradictions = 0;
        return true;
    }

    /**
     * Records that another load balancer found the endpoint unhealthy. One failed check is then enough to make it
     * unhealthy here too.
     */
    public void doubt(HealthCheckSpec spec) {
        if (healthy) {
            contradictions = Math.max(contradictions, spec.down() - 1);
        }
    }

    /** Returns a random delay within the check interval, so that endpoints are not all checked at once. */
    public long firstDelayNanos(HealthCheckSpec spec) {
        return (long) (random.nextDouble() * spec.interval().toNanos());
    }

    /**
     * Returns the delay until the next health check.
     *
     * @param own whether this load balancer is responsible for the endpoint's regular checks
     */
    public long nextDelayNanos(HealthCheckSpec spec, boolean own) {
        long nanos = spec.interval().toNanos();
        if (contradictions > 0 || undecided || starting > 0) {
            nanos = Math.min(nanos, CONFIRM_NANOS);
        } else if (healthy && !own) {
            nanos = Math.max(nanos, SPOT_CHECK_NANOS);
        }
        return (long) (nanos * (1 - JITTER + 2 * JITTER * random.nextDouble()));
    }
}
