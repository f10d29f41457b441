package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.Standing;
import org.jspecify.annotations.Nullable;

/** Selects the best endpoint of an upstream by scanning all its endpoints. */
final class Candidates {
    private static final Order LOAD = (a, b) -> Long.compare(
            (long) a.state().inFlight() * b.weight(), (long) b.state().inFlight() * a.weight());

    private Candidates() {}

    /** Orders endpoints by their suitability for a request. */
    @FunctionalInterface
    interface Order {
        /**
         * Returns a negative value if {@code a} is better, a positive value if {@code b} is better, and 0 for a tie.
         */
        int compare(Endpoint a, Endpoint b);
    }

    /**
     * Returns the endpoint with the fewest requests in flight relative to its weight. Other policies use this as a
     * fallback.
     */
    static @Nullable Endpoint leastLoaded(Endpoint[] endpoints, Pick pick) {
        return best(endpoints, pick, LOAD);
    }

    /**
     * Returns the healthiest endpoint. Ties are broken by {@code order}, and then by a weighted random choice. An
     * endpoint in slow start ranks lower for some requests; see {@link Pick#suits}.
     *
     * @return the endpoint, or null if {@code pick} excludes every endpoint
     */
    static @Nullable Endpoint best(Endpoint[] endpoints, Pick pick, Order order) {
        Endpoint best = null;
        Endpoint chosen = null;
        int bestRank = -1;
        int weights = 0;
        for (Endpoint candidate : endpoints) {
            int rank = rank(candidate, pick);
            if (rank == Standing.EXCLUDED.ordinal() || rank < bestRank) {
                continue;
            }
            int difference = best == null || rank > bestRank ? -1 : order.compare(candidate, best);
            if (difference < 0) {
                best = candidate;
                chosen = candidate;
                bestRank = rank;
                weights = candidate.weight();
            } else if (difference == 0) {
                weights += candidate.weight();
                if (pick.below(weights) < candidate.weight()) {
                    chosen = candidate;
                }
            }
        }
        return chosen;
    }

    private static int rank(Endpoint candidate, Pick pick) {
        return pick.suits(candidate)
                ? Integer.MAX_VALUE
                : pick.standing(candidate).ordinal();
    }
}
