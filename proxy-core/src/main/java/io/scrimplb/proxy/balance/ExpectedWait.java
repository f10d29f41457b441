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
     * To count as faster, an endpoint must beat the other's expected wait by more than 25%. Without this margin, a tiny
     * advantage would attract all requests.
     */
    private static final double CLEARLY = 0.75;

    /**
     * Response times below 1 ms count as equal. Otherwise the nearest endpoint would get all requests, for a gain that
     * no client would notice.
     */
    static final long LEAST_NANOS = 1_000_000;

    /**
     * An endpoint counts as slower than another if at least 60% of its recent responses were slower (five out of
     * eight). If both endpoints are idle, the threshold is 100%.
     */
    private static final double MOST = 0.6;

    private static final double NANOS_PER_SECOND = 1e9;

    private final double meanWeight;
    private final long noticeableNanos;

    /** @param noticeableNanos response time differences up to this value are ignored */
    ExpectedWait(List<Endpoint> endpoints, long noticeableNanos) {
        this.noticeableNanos = noticeableNanos;
        // Compute the mean weight per backend. An endpoint that is a child load balancer counts once for each backend
        // behind it.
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
     * Returns whether {@code endpoint} is clearly slower than {@code other}. Normally, most of its recent responses
     * must have been slower.
     *
     * <p>If both endpoints are idle, all recent responses must have been slower. The test is stricter because under low
     * load the losing endpoint gets no requests at all.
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
