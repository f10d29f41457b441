package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how long an endpoint takes for one more request: its usual response time, multiplied by the requests in flight relative to
 * its weight. Two endpoints count as equally quick unless the last responses of one were slower than is usual at the other.
 */
final class ExpectedWait {
    /** Smaller differences are chance. Without this, the endpoint that was quickest by a little would get all requests for a while. */
    private static final double CLEARLY = 0.75;

    /** Response times below this count as equal. Nobody notices the difference, and the nearest endpoint would get everything. */
    static final long LEAST_NANOS = 1_000_000;

    /** Part of its last responses that makes an endpoint slower under load: five of eight. */
    private static final double MOST = 0.6;

    private static final double NANOS_PER_SECOND = 1e9;

    private final double meanWeight;
    private final long noticeableNanos;

    /** @param noticeableNanos smaller differences of the response time mean nothing */
    ExpectedWait(List<Endpoint> endpoints, long noticeableNanos) {
        this.noticeableNanos = noticeableNanos;
        // A child works at as many requests in the same time as the endpoints behind it.
        long behind = 0;
        double weights = 0;
        for (Endpoint endpoint : endpoints) {
            behind += endpoint.size();
            weights += endpoint.weight();
        }
        this.meanWeight = behind == 0 ? 1 : weights / behind;
    }

    /** Negative if the first one will clearly be quicker, positive if the second one will, 0 if the difference is small. */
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

    /** On a quiet site all the last responses must be slower, because a wrong guess would leave the endpoint without requests. */
    private boolean isSlower(Endpoint endpoint, Endpoint other, long nanosOfOther, long nowNanos) {
        boolean quiet = endpoint.state().inFlight() + other.state().inFlight() == 0;
        double slower = endpoint.state().responseTime().shareAbove(nanosOfOther / CLEARLY + noticeableNanos, nowNanos);
        return nanosOfOther > 0 && slower >= (quiet ? 1 : MOST);
    }

    /** The estimate for one endpoint; null if it has not answered yet. */
    @Nullable
    Rating rate(Endpoint endpoint, long nowNanos) {
        long nanos = endpoint.state().responseTime().nanos(nowNanos);
        return nanos == 0
                ? null
                : new Rating(
                        Rating.Measure.EXPECTED_WAIT,
                        queue(endpoint) * Math.max(LEAST_NANOS, nanos) / NANOS_PER_SECOND);
    }

    /** Requests in flight with the new one. An endpoint of twice the weight works at twice as many in the same time. */
    private double queue(Endpoint endpoint) {
        return 1 + endpoint.state().inFlight() * meanWeight / endpoint.weight();
    }
}
