package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInboundHandler;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.exchange.BoundConnections;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeResources;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.ConnectionPools;
import io.scrimplb.proxy.upstream.PendingConnection;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Objects shared by the HTTP/1.x connections of one event loop, including the pool of idle endpoint connections.
 * Confined to that loop.
 */
public final class H1Resources implements Exchange.Connector {
    /** How many bytes to examine first when looking for the end of a message head. Most heads fit. */
    private static final int USUAL_HEAD_BYTES = 2 * 1024;

    final Loop loop;
    final ProxyContext context;
    final ExchangeResources exchanges;
    final Exchange.Pool exchangePool;
    final ResponseWriter responseWriter = new ResponseWriter();
    final ConnectionPools<H1EndpointConnection> pools;
    private final EventLoops loops;
    private final Function<ListenerHandle, ChannelInboundHandler> http2;

    /**
     * Creates the shared HTTP/1.x objects for one event loop.
     *
     * @param http2 creates the handler for a client that sends the HTTP/2 connection preface. The first two lines of
     *     the preface will already have been consumed
     */
    public H1Resources(
            EventLoops loops, Exchange.Pool exchangePool, Function<ListenerHandle, ChannelInboundHandler> http2) {
        this.loops = loops;
        this.http2 = http2;
        this.exchangePool = exchangePool;
        this.exchanges = exchangePool.resources();
        this.loop = exchanges.loop();
        this.context = exchanges.context();
        this.pools = new ConnectionPools<>(loop);
    }

    ChannelInboundHandler http2(ListenerHandle listener) {
        return http2.apply(listener);
    }

    /**
     * Copies input to {@link ExchangeResources#headBytes} and finds the end of the message head. A short prefix is
     * tried first, to avoid copying the body.
     *
     * @param scanned the number of bytes already searched
     * @param length the total number of bytes to search, including {@code scanned}
     * @return the index after the head, or -1 if the head is incomplete
     */
    int findHead(ByteBuf in, int scanned, int length) {
        byte[] bytes = exchanges.headBytes(length);
        int first = Math.min(length, Math.max(scanned, USUAL_HEAD_BYTES));
        in.getBytes(in.readerIndex(), bytes, 0, first);
        int end = headEnd(bytes, scanned, first);
        if (end < 0 && first < length) {
            in.getBytes(in.readerIndex() + first, bytes, first, length - first);
            end = headEnd(bytes, first, length);
        }
        return end;
    }

    /**
     * Finds the first empty line. Any line ending is accepted here, since the parser rejects invalid endings later.
     *
     * @param from the index of the first byte not yet searched
     * @return the index after the empty line, or -1 if there is none
     */
    public static int headEnd(byte[] b, int from, int length) {
        for (int i = from; i < length; i++) {
            if (b[i] > '\r') {
                // This byte is text, so the next byte cannot be the end of an empty line. Skip it for speed.
                i++;
            } else if (b[i] == '\n' && i > 0) {
                byte before = b[i - 1];
                if (before == '\n' || (before == '\r' && (i == 1 || b[i - 2] == '\n'))) {
                    return i + 1;
                }
            }
        }
        return -1;
    }

    @Override
    public @Nullable EndpointStream reuse(Endpoint endpoint, Exchange exchange, long maxIdleNanos) {

        H1EndpointConnection kept =
                pools.take(endpoint.state(), exchange.search().sharing(), loop.now(), maxIdleNanos);
        if (kept != null) {
            kept.serve(exchange);
        }
        return kept;
    }

    @Override
    public EndpointStream reuse(BoundConnections.Connection bound, Exchange exchange) {
        H1EndpointConnection connection = (H1EndpointConnection) bound;
        connection.serve(exchange);
        return connection;
    }

    @Override
    public PendingConnection connect(Upstream upstream, Endpoint endpoint, Exchange exchange, Duration timeout) {
        H1EndpointConnection created = new H1EndpointConnection(this, endpoint.state(), exchange, false);
        Dial dial = new Dial(
                endpoint.address(),
                timeout,
                exchange.search().connectionHeader(),
                endpoint.state().local(),
                exchange.clientKey());
        loops.dialer().connect(loop, dial, created, created::connectFailed);
        return created;
    }

    /**
     * Creates the HTTP/1.1 handler for a TLS connection to an endpoint. The caller must fire the {@code channelActive}
     * event.
     *
     * @param exchange the request waiting for this connection, or null if there is none
     */
    public ChannelHandler newEndpointHandler(Endpoint endpoint, @Nullable Exchange exchange) {
        return new H1EndpointConnection(this, endpoint.state(), exchange, true);
    }

    /** Counts and logs an unexpected failure. */
    public void reportUnexpectedFailure(Throwable cause) {
        exchanges.reportUnexpectedFailure(cause);
    }

    /** Renders the reply for a request that could not be parsed. The caller must close the connection. */
    public byte[] refusal(LocalReply reply) {
        return reply.render(false, exchanges.requestIds().next(), false, true);
    }

    /** Returns a connection to the pool, or closes it if it cannot be reused. */
    void keep(H1EndpointConnection connection) {
        if (connection.endpoint().retired()
                || context.draining()
                || !connection.isOpen()
                || !pools.offer(connection.endpoint(), connection, loop.now())) {
            connection.close();
        }
    }
}
