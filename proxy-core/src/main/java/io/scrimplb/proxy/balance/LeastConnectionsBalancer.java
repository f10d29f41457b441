package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the endpoint with the fewest requests and sessions in flight relative to its weight. WebSockets and event
 * streams count for as long as they are open. Ties are broken by weight, as in nginx's {@code least_conn}.
 */
final class LeastConnectionsBalancer implements Balancer {
    private final Endpoint[] endpoints;

    LeastConnectionsBalancer(List<Endpoint> endpoints) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        return Candidates.leastLoaded(endpoints, pick);
    }

    @Override
    public Rating rate(Endpoint endpoint, Pick pick) {
        return Rating.load(endpoint);
    }
}
