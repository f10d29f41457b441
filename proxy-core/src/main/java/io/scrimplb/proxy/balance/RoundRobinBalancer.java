package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Selects endpoints by weighted round robin.
 *
 * <p>Picture a circle divided into one arc per endpoint. An arc's length is the endpoint's weight. For each request, a
 * pointer advances by a fixed step and selects the arc that it lands on. A step of about 0.618 of the circle (the
 * golden section) interleaves the endpoints evenly. The step is coprime to the circumference, so the pointer visits
 * every position before repeating.
 *
 * <p>Memory use does not depend on the weights, so huge weights are harmless.
 */
final class RoundRobinBalancer implements Balancer {
    private static final double GOLDEN_SECTION = (Math.sqrt(5) - 1) / 2;

    /**
     * How many step sizes we try when looking for the most even round-robin order. In tests, 64 kept the longest gap
     * between an endpoint's requests within three times the average gap.
     */
    private static final int MAX_STEPS_TRIED = 64;

    /**
     * Maximum number of unusable endpoints to skip in round-robin order. After that, the least loaded endpoint is
     * selected instead.
     */
    private static final int MAX_SKIPS = 32;

    private final Endpoint[] endpoints;

    /** The running totals of the endpoints' weights. For example, the weights 3, 1 and 2 give {@code [3, 4, 6]}. */
    private final int[] ends;

    private final int step;
    private final AtomicInteger cursor;

    RoundRobinBalancer(List<Endpoint> endpoints, AtomicInteger cursor) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.ends = ends(endpoints);
        // With equal weights, use the endpoints in order.
        this.step = ends.length == 0 || length() == ends.length ? 1 : step(length());
        this.cursor = cursor;
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        if (endpoints.length == 0) {
            return null;
        }
        // If an endpoint is unusable when its turn comes, advance to the next turn. The remaining endpoints then share
        // its requests in proportion to their weights.
        int skips = Math.min(length(), MAX_SKIPS);
        for (int i = 0; i < skips; i++) {
            Endpoint due = due(cursor.getAndIncrement());
            if (pick.suits(due)) {
                return due;
            }
        }
        return Candidates.leastLoaded(endpoints, pick);
    }

    @Override
    public Balancer copy() {
        return new RoundRobinBalancer(List.of(endpoints), new AtomicInteger(cursor.get()));
    }

    /** Returns the number of picks after which the round-robin sequence repeats. */
    private int length() {
        return ends[ends.length - 1];
    }

    private Endpoint due(int turn) {
        int point = (int) ((long) Integer.remainderUnsigned(turn, length()) * step % length());
        int found = Arrays.binarySearch(ends, point);
        return endpoints[found < 0 ? -found - 1 : found + 1];
    }

    private static int[] ends(List<Endpoint> endpoints) {
        int divisor = 0;
        for (Endpoint endpoint : endpoints) {
            divisor = gcd(endpoint.weight(), divisor);
        }
        int[] ends = new int[endpoints.size()];
        int end = 0;
        for (int i = 0; i < ends.length; i++) {
            end += endpoints.get(i).weight() / divisor;
            ends[i] = end;
        }
        return ends;
    }

    /**
     * Chooses a step size that interleaves the endpoints evenly. For example, weights 3 and 2 give the circular list
     * AAABB. Taking every third element yields ABABA.
     *
     * <p>We try several steps near 62% of the length (the golden section). The step with the lowest {@code
     * largestQuotient} score mixes most evenly.
     */
    private static int step(int length) {
        int first = (int) Math.round(length * GOLDEN_SECTION);
        int best = 1;
        int least = Integer.MAX_VALUE;
        for (int step = first; step < Math.min(length, first + MAX_STEPS_TRIED); step++) {
            int quotient = largestQuotient(length, step);
            if (quotient < least) {
                best = step;
                least = quotient;
            }
        }
        return best;
    }

    /**
     * Expands {@code numerator / denominator} as a continued fraction and returns its largest term. Returns {@link
     * Integer#MAX_VALUE} if the two numbers have a common divisor greater than 1.
     */
    private static int largestQuotient(int numerator, int denominator) {
        int largest = 0;
        int a = numerator;
        int b = denominator;
        while (b > 0) {
            largest = Math.max(largest, a / b);
            int rest = a % b;
            a = b;
            b = rest;
        }
        return a == 1 ? largest : Integer.MAX_VALUE;
    }

    private static int gcd(int a, int b) {
        return b == 0 ? a : gcd(b, a % b);
    }
}
