package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Compares two endpoints and selects the endpoint with the lower {@link ExpectedWait} (Mitzenmacher, "The Power of Two
 * Choices in Randomized Load Balancing", IEEE TPDS 12(10), 2001).
 *
 * <p>The first candidate is chosen by round robin. The second is random and wins only if it is clearly better. As long
 * as all endpoints perform equally, traffic therefore follows the weights, even over a few requests.
 */
final class TwoChoicesBalancer implements Balancer {
    /**
     * Response time differences up to this value are ignored, because cold caches and GC pauses cause small differences
     * even between identical endpoints.
     */
    private static final long NOTICEABLE_NANOS = 10_000_000;

    private final Endpoint[] endpoints;
    private final Balancer turns;
    private final ExpectedWait wait;

    TwoChoicesBalancer(List<Endpoint> endpoints, AtomicInteger cursor) {
        this(endpoints, new RoundRobinBalancer(endpoints, cursor));
    }

    private TwoChoicesBalancer(List<Endpoint> endpoints, Balancer turns) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.turns = turns;
        this.wait = new ExpectedWait(endpoints, NOTICEABLE_NANOS);
    }

    @Override
    public Balancer copy() {
        return new TwoChoicesBalancer(List.of(endpoints), turns.copy());
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        if (endpoints.length < 2) {
            return endpoints.length == 0 || pick.excludes(endpoints[0]) ? null : endpoints[0];
        }
        Endpoint first = turns.pick(pick);
        if (first == null) {
            return null;
        }
        Endpoint second = another(endpoints, first, pick);
        return wait.compare(second, first, pick.nowNanos()) < 0 && pick.suits(second) ? second : first;
    }

    @Override
    public @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return wait.rate(endpoint, pick.nowNanos());
    }

    /** Returns a random endpoint other than {@code first}. */
    private static Endpoint another(Endpoint[] all, Endpoint first, Pick pick) {
        Endpoint drawn = all[pick.below(all.length - 1)];
        return drawn == first ? all[all.length - 1] : drawn;
    }
}
