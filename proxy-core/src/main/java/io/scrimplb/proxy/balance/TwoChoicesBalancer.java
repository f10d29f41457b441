package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Picks two endpoints and uses the one with the lower {@link ExpectedWait}. See Mitzenmacher, "The Power of Two Choices
 * in Randomized Load Balancing", IEEE TPDS 12(10), 2001.
 *
 * <p>The first candidate comes from weighted round robin. The second is random, and wins only if it is clearly better.
 * With equally fast endpoints, the result is plain weighted round robin.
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
