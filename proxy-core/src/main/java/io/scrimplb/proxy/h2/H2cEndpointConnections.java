package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.upstream.PendingConnection;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Manages one event loop's cleartext HTTP/2 connections to endpoints (RFC 9113, 3.3). Requests share connections, and a
 * new connection is opened when the existing ones are full. Must be created and used on the event loop.
 */
public final class H2cEndpointConnections implements Exchange.Connector {
    private final EventLoops loops;
    private final H2Resources h2;
    private final H2ConnectionPool pool = new H2ConnectionPool();

    public H2cEndpointConnections(EventLoops loops, H2Resources h2) {
        this.loops = loops;
        this.h2 = h2;
    }

    @Override
    public @Nullable EndpointStream reuse(Endpoint endpoint, Exchange exchange, long maxIdleNanos) {
        return exchange.facts().logsIn() ? null : pool.reuse(endpoint, exchange);
    }

    @Override
    public PendingConnection connect(Upstream upstream, Endpoint endpoint, Exchange exchange, Duration timeout) {
        byte[] header = exchange.search().connectionHeader();
        WaitingExchange waiting = new WaitingExchange(exchange, endpoint.state());
        if (header == null && !exchange.facts().logsIn()) {
            await(endpoint, timeout, waiting);
        } else {
            connect(endpoint, timeout, true, header, waiting);
        }
        return waiting;
    }

    /**
     * Makes an exchange wait for a shared connection that is being opened. If no such connection has room, opens
     * another.
     */
    private void await(Endpoint endpoint, Duration timeout, WaitingExchange waiting) {
        if (!pool.join(endpoint, waiting)) {
            connect(endpoint, timeout, false, null, waiting);
        }
    }

    private void connect(
            Endpoint endpoint, Duration timeout, boolean single, byte @Nullable [] header, WaitingExchange waiting) {
        H2EndpointConnection created = new H2EndpointConnection(
                h2, pool, endpoint, timeout, false, single, other -> await(endpoint, timeout, other));
        if (!single) {
            pool.add(created);
        }
        created.await(waiting);
        loops.dialer()
                .connect(
                        h2.loop(),
                        new Dial(
                                endpoint.address(),
                                timeout,
                                header,
                                endpoint.state().local()),
                        created,
                        created::connectFailed);
    }
}
