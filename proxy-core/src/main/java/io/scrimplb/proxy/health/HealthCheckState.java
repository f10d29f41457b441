package io.scrimplb.proxy.health;

import io.scrimplb.proxy.spec.HealthCheckSpec;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Decides from an endpoint's health check results whether it is healthy and when to check it next. After {@link
 * #restart}, the first response is decisive. This class does no I/O and reads no clock. Not thread-safe.
 */
public final class HealthCheckState {
    /**
     * Maximum delay before the next check when a healthy endpoint has just failed a check, or an unhealthy one has just
     * passed. This confirms the change within seconds, even if the configured interval is long.
     */
    static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Minimum interval between checks of a healthy endpoint whose regular checks are run by another load balancer. This
     * proxy still checks occasionally, because the other load balancer may have stopped, or may not know or reach the
     * endpoint.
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
     * <p>For an endpoint on this host, failures are ignored until one check has passed. Checks use the address that
     * other hosts use, which may not be reachable from this host even if the application is healthy.
     *
     * @param local whether the endpoint is on this host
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
     * Records a check result. A single refused connection is enough to mark the endpoint unhealthy. A refusal means
     * that the application's process has exited, and the process that replaces it must be checked first.
     *
     * @param outcome {@link Outcome#ANSWERED} if the check passed
     * @return whether there is a new verdict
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
        // Decide on a single result if the connection was refused, or if the endpoint's health is still unknown. One
        // timeout is never enough, because the check may just be queued behind a client's request.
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
