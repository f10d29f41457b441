package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.Standing;
import org.jspecify.annotations.Nullable;

/** Compares all endpoints of an upstream and takes the best. */
final class Candidates {
    private static final Order LOAD = (a, b) -> Long.compare(
            (long) a.state().inFlight() * b.weight(), (long) b.state().inFlight() * a.weight());

    private Candidates() {}

    /** Tells which endpoint is better for a request. */
    @FunctionalInterface
    interface Order {
        /** Negative if the first one is better, positive if the second one is, 0 if both are as good. */
        int compare(Endpoint a, Endpoint b);
    }

    /** The one with the least requests in flight relative to its weight. Also the last resort of the other policies. */
    static @Nullable Endpoint leastLoaded(Endpoint[] endpoints, Pick pick) {
        return best(endpoints, pick, LOAD);
    }

    /**
     * Looks at all endpoints that the pick does not exclude: first at those that {@linkplain Pick#suits suit} it, then at the {@linkplain
     * Endpoint#fit fit}, then at those that accept connections, then at all. Of several that are as good as the best, takes one with a probability in proportion to its weight.
     *
     * @return null if none is left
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
