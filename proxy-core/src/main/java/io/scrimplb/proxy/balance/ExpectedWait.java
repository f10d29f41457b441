package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how long an endpoint will take to serve one more request. The estimate is the endpoint's typical response
 * time multiplied by its number of requests in flight, adjusted for its weight.
 *
 * <p>Response times fluctuate, so a comparison uses them only if one endpoint has been consistently slower than the
 * other. Otherwise it compares only their load.
 */
final class ExpectedWait {
    /**
     * An endpoint counts as faster than another only if its expected wait is less than this fraction of the other's.
     * Without this margin, a tiny advantage would attract all requests.
     */
    private static final double CLEARLY = 0.75;

    /**
     * Response times below 1 ms count as equal. Otherwise the nearest endpoint would get all requests, for a gain that
     * no client would notice.
     */
    static final long LEAST_NANOS = 1_000_000;

    /**
     * The fraction of an endpoint's recent responses that must have taken clearly longer than another endpoint's
     * typical response for it to count as the slower one. Used when at least one of the two has requests in flight.
     */
    private static final double MOST = 0.6;

    private static final double NANOS_PER_SECOND = 1e9;

    private final double meanWeight;
    private final long noticeableNanos;

    /** @param noticeableNanos response time differences up to this value are ignored */
    ExpectedWait(List<Endpoint> endpoints, long noticeableNanos) {
        this.noticeableNanos = noticeableNanos;
        // Compute the mean weight per backend. An endpoint may itself be a load balancer with several backends behind
        // it, so divide by the total number of backends, not of endpoints.
        long behind = 0;
        double weights = 0;
        for (Endpoint endpoint : endpoints) {
            behind += endpoint.size();
            weights += endpoint.weight();
        }
        this.meanWeight = behind == 0 ? 1 : weights / behind;
    }

    /**
     * Returns a negative value if {@code a} is expected to be clearly faster, a positive value if {@code b} is, and 0
     * otherwise.
     */
    int compare(Endpoint a, Endpoint b, long nowNanos) {
        long nanosOfA = a.state().responseTime().nanos(nowNanos);
        long nanosOfB = b.state().responseTime().nanos(nowNanos);
        double waitOfA = queue(a);
        double waitOfB = queue(b);
        if (Math.abs(nanosOfA - nanosOfB) > noticeableNanos
                && (nanosOfA > nanosOfB ? isSlower(a, b, nanosOfB, nowNanos) : isSlower(b, a, nanosOfA, nowNanos))) {
            waitOfA *= Math.max(LEAST_NANOS, nanosOfA);
            waitOfB *= Math.max(LEAST_NANOS, nanosOfB);
        }
        return waitOfA < CLEARLY * waitOfB ? -1 : waitOfB < CLEARLY * waitOfA ? 1 : 0;
    }

    /**
     * Returns whether most recent responses of {@code endpoint} took clearly longer than a typical response of {@code
     * other}.
     *
     * <p>If neither has a request in flight, this must hold for all recent responses, not just most. A wrong verdict
     * matters more under such light load, because the supposedly faster endpoint is always free and would get every
     * request.
     */
    private boolean isSlower(Endpoint endpoint, Endpoint other, long nanosOfOther, long nowNanos) {
        boolean quiet = endpoint.state().inFlight() + other.state().inFlight() == 0;
        double slower = endpoint.state().responseTime().shareAbove(nanosOfOther / CLEARLY + noticeableNanos, nowNanos);
        return nanosOfOther > 0 && slower >= (quiet ? 1 : MOST);
    }

    /** Returns the estimated wait at an endpoint, or null if it has not responded yet. */
    @Nullable
    Rating rate(Endpoint endpoint, long nowNanos) {
        long nanos = endpoint.state().responseTime().nanos(nowNanos);
        return nanos == 0
                ? null
                : new Rating(
                        Rating.Measure.EXPECTED_WAIT,
                        queue(endpoint) * Math.max(LEAST_NANOS, nanos) / NANOS_PER_SECOND);
    }

    /**
     * Returns the endpoint's queue length, including one new request. Requests in flight are scaled by the endpoint's
     * weight. For example, at twice the mean weight, four requests count as two.
     */
    private double queue(Endpoint endpoint) {
        return 1 + endpoint.state().inFlight() * meanWeight / endpoint.weight();
    }
}
