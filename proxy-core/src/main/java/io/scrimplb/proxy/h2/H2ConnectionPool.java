package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The shared HTTP/2 connections of one event loop, by endpoint. Used on that loop only. */
final class H2ConnectionPool {
    private final Map<EndpointState, List<H2EndpointConnection>> byEndpoint = new IdentityHashMap<>();

    /**
     * Opens a stream on an existing connection, or returns null if no connection has room.
     *
     * <p>The endpoint may be closing an idle connection just as we reuse it. That is harmless in HTTP/2, because the
     * endpoint's GOAWAY frame shows that the request was not processed and can be retried.
     */
    @Nullable
    EndpointStream reuse(Endpoint endpoint, Exchange exchange) {
        H2EndpointConnection found = find(endpoint.state(), true);
        return found == null ? null : found.serve(exchange);
    }

    /**
     * Queues an exchange on a connection that is still being established. Returns false if no such connection has room.
     */
    boolean join(Endpoint endpoint, WaitingExchange waiting) {
        H2EndpointConnection begun = find(endpoint.state(), false);
        if (begun == null) {
            return false;
        }
        begun.await(waiting);
        return true;
    }

    /** Estimates the stream limit of a new connection from an existing connection to the same endpoint. */
    int expectedStreams(EndpointState endpoint) {
        for (H2EndpointConnection connection : byEndpoint.getOrDefault(endpoint, List.of())) {
            if (connection.isReady()) {
                return connection.maxStreams();
            }
        }
        return H2EndpointConnection.MAX_STREAMS;
    }

    private @Nullable H2EndpointConnection find(EndpointState endpoint, boolean ready) {
        for (H2EndpointConnection connection : byEndpoint.getOrDefault(endpoint, List.of())) {
            if (connection.isReady() == ready && connection.hasRoom()) {
                return connection;
            }
        }
        return null;
    }

    void add(H2EndpointConnection connection) {
        byEndpoint
                .computeIfAbsent(connection.endpoint(), state -> new ArrayList<>())
                .add(connection);
    }

    /** Removes a connection that takes no more streams. Does nothing if it is not in the pool. */
    void remove(H2EndpointConnection connection) {
        List<H2EndpointConnection> ofEndpoint = byEndpoint.get(connection.endpoint());
        if (ofEndpoint != null && ofEndpoint.remove(connection) && ofEndpoint.isEmpty()) {
            byEndpoint.remove(connection.endpoint());
        }
    }
}
