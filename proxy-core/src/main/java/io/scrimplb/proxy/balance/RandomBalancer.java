package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Selects a random endpoint, with a probability proportional to its weight. */
final class RandomBalancer implements Balancer {
    /**
     * Number of random draws before scanning all endpoints. If half of the endpoints are unusable, about one pick in
     * 250 needs the scan.
     */
    private static final int DRAWS = 8;

    private final Endpoint[] endpoints;

    /** The cumulative weights of the endpoints. Empty if all weights are equal. */
    private final int[] sums;

    RandomBalancer(List<Endpoint> endpoints) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        boolean equal = endpoints.stream().mapToInt(Endpoint::weight).distinct().count() <= 1;
        this.sums = equal
                ? new int[0]
                : endpoints.stream().mapToInt(Endpoint::weight).toArray();
        Arrays.parallelPrefix(sums, Integer::sum);
    }

    /** Returns a random endpoint regardless of its state. The endpoint list must not be empty. */
    private Endpoint draw(Pick pick) {
        if (sums.length == 0) {
            return endpoints[pick.below(endpoints.length)];
        }
        int found = Arrays.binarySearch(sums, pick.below(sums[sums.length - 1]));
        return endpoints[found < 0 ? -found - 1 : found + 1];
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        if (endpoints.length == 0) {
            return null;
        }
        for (int i = 0; i < DRAWS; i++) {
            Endpoint drawn = draw(pick);
            if (pick.suits(drawn)) {
                return drawn;
            }
        }
        return Candidates.leastLoaded(endpoints, pick);
    }
}
