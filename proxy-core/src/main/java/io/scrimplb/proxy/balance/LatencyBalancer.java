package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the endpoint with the lowest {@link ExpectedWait}. Nearby, fast endpoints receive all requests until their
 * queues grow, and then traffic spills over to the others. In contrast, {@link TwoChoicesBalancer} compares only two
 * endpoints, so distant endpoints always receive some traffic.
 *
 * <p>nginx Plus calls this policy {@code least_time}.
 */
final class LatencyBalancer implements Balancer {
    private final Endpoint[] endpoints;
    private final ExpectedWait wait;

    LatencyBalancer(List<Endpoint> endpoints) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.wait = new ExpectedWait(endpoints, ExpectedWait.MIN_NANOS);
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        long now = pick.nowNanos();
        return Candidates.best(endpoints, pick, (a, b) -> wait.compare(a, b, now));
    }

    @Override
    public @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return wait.rate(endpoint, pick.nowNanos());
    }
}
