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
     * To count as faster, an endpoint's expected wait must be over 25% shorter. This margin keeps a tiny advantage from
     * attracting all requests.
     */
    private static final double CLEARLY = 0.75;

    /**
     * Response times below 1 ms count as equal. Otherwise the nearest endpoint would get all requests, for a gain that
     * no client would notice.
     */
    static final long MIN_NANOS = 1_000_000;

    /** Under load, an endpoint counts as slower than another once 60% of its recent responses were clearly slower. */
    private static final double SLOWER_FRACTION = 0.6;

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
            waitOfA *= Math.max(MIN_NANOS, nanosOfA);
            waitOfB *= Math.max(MIN_NANOS, nanosOfB);
        }
        return waitOfA < CLEARLY * waitOfB ? -1 : waitOfB < CLEARLY * waitOfA ? 1 : 0;
    }

    /**
     * Returns whether {@code endpoint} has recently been clearly slower than {@code other}.
     *
     * <p>Normally, a majority of slow responses is enough. When both endpoints are idle, all responses must be slow. We
     * are stricter then, because under light load the faster endpoint gets every request.
     */
    private boolean isSlower(Endpoint endpoint, Endpoint other, long nanosOfOther, long nowNanos) {
        boolean quiet = endpoint.state().inFlight() + other.state().inFlight() == 0;
        double slower = endpoint.state().responseTime().shareAbove(nanosOfOther / CLEARLY + noticeableNanos, nowNanos);
        return nanosOfOther > 0 && slower >= (quiet ? 1 : SLOWER_FRACTION);
    }

    /** Returns the estimated wait at an endpoint, or null if it has not responded yet. */
    @Nullable
    Rating rate(Endpoint endpoint, long nowNanos) {
        long nanos = endpoint.state().responseTime().nanos(nowNanos);
        return nanos == 0
                ? null
                : new Rating(
                        Rating.Measure.EXPECTED_WAIT, queue(endpoint) * Math.max(MIN_NANOS, nanos) / NANOS_PER_SECOND);
    }

    /**
     * Returns the endpoint's queue length, including one new request. Requests in flight are scaled by the endpoint's
     * weight. For example, at twice the mean weight, four requests count as two.
     */
    private double queue(Endpoint endpoint) {
        return 1 + endpoint.state().inFlight() * meanWeight / endpoint.weight();
    }
}
