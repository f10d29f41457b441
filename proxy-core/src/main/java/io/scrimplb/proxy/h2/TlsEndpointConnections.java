package io.scrimplb.proxy.h2;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.h1.H1Resources;
import io.scrimplb.proxy.tls.EndpointTls;
import io.scrimplb.proxy.tls.EndpointTlsException;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.PendingConnection;
import io.scrimplb.proxy.upstream.Upstream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Opens TLS connections to endpoints. Each event loop has its own instance, which is confined to that loop.
 *
 * <p>ALPN decides between HTTP/2 and HTTP/1.1 (RFC 9113, 3.2). During the first handshake with an endpoint, other
 * requests wait, because they can share the connection if it uses HTTP/2.
 */
public final class TlsEndpointConnections implements Exchange.Connector {
    private final EventLoops loops;
    private final H1Resources h1;
    private final H2Resources h2;
    private final H2ConnectionPool pool = new H2ConnectionPool();

    /**
     * The TLS handshake in progress with each endpoint. New requests wait for the handshake, because they can share the
     * connection if it negotiates HTTP/2.
     */
    private final Map<EndpointState, AlpnHandler> undecided = new IdentityHashMap<>();

    public TlsEndpointConnections(EventLoops loops, H1Resources h1, H2Resources h2) {
        this.loops = loops;
        this.h1 = h1;
        this.h2 = h2;
    }

    @Override
    public @Nullable EndpointStream reuse(Endpoint endpoint, Exchange exchange, long maxIdleNanos) {
        EndpointStream stream = needsHttp1(exchange) ? null : pool.reuse(endpoint, exchange);
        return stream == null ? h1.reuse(endpoint, exchange, maxIdleNanos) : stream;
    }

    @Override
    public PendingConnection connect(Upstream upstream, Endpoint endpoint, Exchange exchange, Duration timeout) {
        EndpointTls tls = upstream.tls();
        if (tls == null) {
            exchange.connectFailed(endpoint.state(), EndpointTlsException.notConfigured());
            return () -> {};
        }
        byte[] header = exchange.search().connectionHeader();
        WaitingExchange waiting = new WaitingExchange(exchange, endpoint.state());
        boolean http1 = needsHttp1(exchange);
        if (header == null && !http1) {
            await(tls, endpoint, timeout, waiting);
        } else {
            EndpointTls offered = http1 ? tls.http1() : tls;
            connect(new AlpnHandler(offered, endpoint, timeout, header, List.of(waiting)));
        }
        return waiting;
    }

    /**
     * Returns whether the request must be sent over HTTP/1.1. This applies to a request with an {@code Upgrade} header,
     * and to a login such as NTLM that authenticates the whole connection. HTTP/2 allows neither.
     */
    private static boolean needsHttp1(Exchange exchange) {
        return exchange.facts().upgrades() || exchange.facts().logsIn();
    }

    /**
     * Makes an exchange wait for a new connection. Where possible, the exchange shares an HTTP/2 connection that is
     * already being opened.
     */
    private void await(EndpointTls tls, Endpoint endpoint, Duration timeout, WaitingExchange waiting) {
        if (pool.join(endpoint, waiting)) {
            return;
        }
        AlpnHandler begun = undecided.get(endpoint.state());
        if (begun != null && begun.join(waiting, pool.expectedStreams(endpoint.state()))) {
            return;
        }
        AlpnHandler created = new AlpnHandler(tls, endpoint, timeout, null, List.of(waiting));
        if (!endpoint.state().http1Only()) {
            // Register the new connection so that later requests can wait for it. This may overwrite an earlier
            // connection's entry, which is harmless because that connection cannot take any more requests.
            undecided.put(endpoint.state(), created);
        }
        connect(created);
    }

    /** Opens a connection to the endpoint and starts the TLS handshake. */
    private void connect(AlpnHandler created) {
        Loop loop = h2.loop();
        ChannelHandler handlers = created.tls.handlers(
                loop, created.endpoint.address(), created.timeout, created, created::connectFailed);
        loops.dialer()
                .connect(
                        loop,
                        new Dial(
                                created.endpoint.address(),
                                created.timeout,
                                created.header,
                                created.endpoint.state().local()),
                        handlers,
                        created::connectFailed);
    }

    /** Waits for the handshake of one connection, then installs the handler for the protocol that the endpoint chose. */
    private final class AlpnHandler extends ChannelInboundHandlerAdapter {
        private final EndpointTls tls;
        private final Endpoint endpoint;
        private final Duration timeout;
        private final byte @Nullable [] header;
        private final List<WaitingExchange> waiting;
        private boolean decided;

        /**
         * Creates the handler for a new connection.
         *
         * @param header the PROXY header to send in clear text before the handshake, or null. With a header, the
         *     connection serves only one exchange
         * @param waiting the exchanges that need the connection
         */
        AlpnHandler(
                EndpointTls tls,
                Endpoint endpoint,
                Duration timeout,
                byte @Nullable [] header,
                List<WaitingExchange> waiting) {
            this.tls = tls;
            this.endpoint = endpoint;
            this.timeout = timeout;
            this.header = header;
            this.waiting = new ArrayList<>(waiting);
        }

        /**
         * Queues another exchange. Returns false if {@code max} exchanges are already queued or the handshake has
         * ended.
         */
        boolean join(WaitingExchange exchange, int max) {
            if (decided || waiting.size() >= max) {
                return false;
            }
            waiting.add(exchange);
            return true;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            decide();
            SslHandler ssl = ctx.pipeline().get(SslHandler.class);
            boolean http2 = ssl != null && ApplicationProtocolNames.HTTP_2.equals(ssl.applicationProtocol());
            boolean single = header != null;
            if (tls.offersHttp2()) {
                // HTTP/2 was offered, so the ALPN result shows whether the endpoint supports it.
                endpoint.state().setHttp1Only(!http2);
            }
            if (http2) {
                H2EndpointConnection connection = new H2EndpointConnection(
                        h2, pool, endpoint, timeout, true, single, other -> await(tls, endpoint, timeout, other));
                if (!single) {
                    pool.add(connection);
                }
                waiting.forEach(connection::await);
                ctx.pipeline().addLast(connection);
            } else {
                waiting.removeIf(WaitingExchange::abandoned);
                Exchange first = waiting.isEmpty() ? null : waiting.remove(0).take();
                if (first == null && single) {
                    // This connection's PROXY header ties it to one client, and that client has gone. Nobody else can
                    // use the connection, so close it.
                    ctx.close();
                    return;
                }
                ctx.pipeline().addLast(h1.newEndpointHandler(endpoint, first));
            }
            ctx.fireChannelActive();
            if (!ctx.isRemoved()) {
                ctx.pipeline().remove(this);
            }
            if (!http2) {
                // With HTTP/1.1, each remaining exchange needs its own connection.
                waiting.forEach(other -> connect(new AlpnHandler(tls, endpoint, timeout, null, List.of(other))));
            }
        }

        /** Fails the waiting exchanges after the connection or its handshake failed, unless a retry may succeed. */
        void connectFailed(Throwable cause) {
            if (decided) {
                return;
            }
            EndpointTls retry = tls.retryAfter(cause);
            if (retry == null) {
                decide();
                waiting.forEach(exchange -> exchange.fail(cause));
            } else {
                AlpnHandler next = new AlpnHandler(retry, endpoint, timeout, header, waiting);
                undecided.replace(endpoint.state(), this, next);
                decide();
                connect(next);
            }
        }

        private void decide() {
            decided = true;
            undecided.remove(endpoint.state(), this);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            connectFailed(new IOException("the endpoint closed the connection before it was ready"));
            ctx.fireChannelInactive();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
