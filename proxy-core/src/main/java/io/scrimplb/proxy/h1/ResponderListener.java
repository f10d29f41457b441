package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ResponderStream;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.tls.CertificateTable;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.time.Duration;
import java.util.Map;

/**
 * Passes HTTP/1.1 requests from load balancers to an in-process handler. The requests have already been routed and
 * filtered. Confined to one event loop.
 *
 * <p>Forwarding headers are trusted, so use this class only for connections from load balancers.
 */
public final class ResponderListener {
    /** The maximum value of {@code limits.header-bytes}, plus room for the headers that load balancers add. */
    private static final int MAX_HEADER_BYTES = 272 * 1024;

    /**
     * The idle timeout. It is much longer than the load balancer's, so that we never close a connection just as a
     * request arrives.
     */
    private static final Duration IDLE = Duration.ofMinutes(2);

    /**
     * How long a download may stay paused. The load balancer enforces its own timeout, so this one is set to the
     * longest that a load balancer allows.
     */
    private static final Duration MAX_PAUSE = Duration.ofDays(30);

    /**
     * Low write buffer limits, so that little response data piles up for a slow reader. Backend processes run with
     * little memory.
     */
    private static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(8 * 1024, 16 * 1024);

    private final H1Resources h1;
    private final ListenerCounters counters = new ListenerCounters("", 1);

    /** @param loops a single event loop */
    public ResponderListener(EventLoops loops) {
        Snapshot withoutRoutes = new Snapshot(
                0,
                Map.of(),
                Map.of(),
                Map.of(),
                CertificateTable.EMPTY,
                new LimitSpec(MAX_HEADER_BYTES, Integer.MAX_VALUE, Integer.MAX_VALUE),
                new TimeoutSpec(IDLE, IDLE, IDLE, IDLE, MAX_PAUSE, IDLE, IDLE),
                ProxyTrust.NONE);
        var exchanges = new Exchange.Pool(
                loops.loops().get(0),
                new ProxyContext(
                        () -> withoutRoutes,
                        AccessLog.OFF,
                        1,
                        Duration.ZERO,
                        new ObjectStore(loops.memory(), loops::nanoTime)));
        exchanges.setResponders(exchange -> new ResponderStream(exchanges.resources(), loops.api(), exchange));
        h1 = new H1Resources(loops, exchanges, listener -> new Http2Refusal());
    }

    /** Returns the handler for one connection. The handler starts to work when it receives {@code channelActive}. */
    public ChannelHandler handlerFor(Responder responder) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                // A connection's memory is normally charged to the client's address. Here every client is a load
                // balancer, so charge the memory to the site being served instead.
                ClientAddresses.setMemoryOwner(channel, () -> responder);
                channel.config().setWriteBufferWaterMark(WATER_MARK);
                h1.loop.memory().watch(channel);
                channel.pipeline().addLast(new H1ClientConnection(h1, new ListenerHandle(counters, responder), null));
            }
        };
    }

    /** Closes a connection that begins with the HTTP/2 preface. */
    private static final class Http2Refusal extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf input) {
            ctx.close();
        }
    }
}
