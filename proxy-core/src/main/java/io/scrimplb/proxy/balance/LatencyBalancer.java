package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes the endpoint with the least {@link ExpectedWait} of all. So near and quick ones get the requests until their queues grow; then
 * the others get some too. {@link TwoChoicesBalancer} compares only two endpoints, so far ones always get a part.
 *
 * <p>nginx Plus calls this choice {@code least_time}.
 */
final class LatencyBalancer implements Balancer {
    private final Endpoint[] endpoints;
    private final ExpectedWait wait;

    LatencyBalancer(List<Endpoint> endpoints) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.wait = new ExpectedWait(endpoints, ExpectedWait.LEAST_NANOS);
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
