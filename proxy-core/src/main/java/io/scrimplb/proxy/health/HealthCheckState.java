package io.scrimplb.proxy.health;

import io.scrimplb.proxy.spec.HealthCheckSpec;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Evaluates an endpoint's health check results and decides when the next check is due. It normally takes a configured
 * number of consecutive results to declare the endpoint healthy or unhealthy. After {@link #restart}, the first
 * response decides. This class does no I/O and reads no clock. Not thread-safe.
 */
public final class HealthCheckState {
    /**
     * A suspected change in the endpoint's health is rechecked within a second, regardless of the configured interval.
     */
    static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * When another load balancer is responsible for checking a healthy endpoint, we still check it occasionally in case
     * that load balancer fails. This is the minimum interval between those backup checks.
     */
    static final long SPOT_CHECK_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Number of checks made at a short interval while an application is starting. */
    static final int STARTING_CHECKS = 60;

    /**
     * Fraction by which each interval is randomly lengthened or shortened, so that checks that started together drift
     * apart.
     */
    private static final double JITTER = 0.1;

    private enum Status {
        /** Counts as healthy until the first result. */
        UNDECIDED,
        HEALTHY,
        UNHEALTHY
    }

    private final RandomGenerator random;
    private final boolean local;
    private Status status = Status.HEALTHY;
    private boolean passedOnce;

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
     * @param local true if a machine is checking its own applications, false for the proxy's checks. Some hosts cannot
     *     connect to their own external address, so local failures are ignored until one check has passed
     */
    public HealthCheckState(RandomGenerator random, boolean local) {
        this.random = random;
        this.local = local;
    }

    public boolean healthy() {
        return status != Status.UNHEALTHY;
    }

    /** Discards previous results because the endpoint is new or has changed. */
    public void restart() {
        status = Status.UNDECIDED;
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
        if ((passed == healthy() && status != Status.UNDECIDED) || (local && !passedOnce)) {
            contradictions = 0;
            return false;
        }
        contradictions++;
        // Normally, several checks must agree before the health status changes. One is enough if the connection was
        // refused or there is no status yet. A timeout is weaker evidence, since the endpoint may only be busy.
        boolean certain = outcome == Outcome.REFUSED || (status == Status.UNDECIDED && outcome != Outcome.TIMEOUT);
        if (!certain && contradictions < (healthy() ? spec.down() : spec.up())) {
            return false;
        }
        starting = passed ? 0 : certain ? STARTING_CHECKS : starting;
        status = passed ? Status.HEALTHY : Status.UNHEALTHY;
        contradictions = 0;
        return true;
    }

    /**
     * Records that another load balancer found the endpoint unhealthy. One failed check is then enough to make it
     * unhealthy here too.
     */
    public void suspect(HealthCheckSpec spec) {
        if (healthy()) {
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
        if (contradictions > 0 || status == Status.UNDECIDED || starting > 0) {
            nanos = Math.min(nanos, CONFIRM_NANOS);
        } else if (healthy() && !own) {
            nanos = Math.max(nanos, SPOT_CHECK_NANOS);
        }
        return (long) (nanos * (1 - JITTER + 2 * JITTER * random.nextDouble()));
    }
}
