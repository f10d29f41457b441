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
     * Maximum number of candidates to try for the step size, which determines how evenly the endpoints are interleaved.
     * With this limit, tests with random weights found no gap between two picks of an endpoint longer than 3 times its
     * average gap.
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
     * Returns how many slots each pick advances in a cycle of {@code length} slots. Each endpoint owns a run of
     * adjacent slots, so a step of 1 would send it all its requests in a row.
     *
     * <p>The picks are spread most evenly if the continued fraction of {@code length / step} has only small terms. The
     * golden ratio has the smallest terms of all, so the search starts from that ratio.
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
