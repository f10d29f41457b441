package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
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
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.EventLoops;
import java.time.Duration;
import java.util.Map;

/**
 * Serves the HTTP/1.1 connections on which load balancers forward requests to a responder in this process. The load
 * balancer has already applied routes, filters and limits, so the responder receives each request unchanged. The
 * forwarding headers are trusted, so the caller must admit only load balancers. Confined to one event loop.
 */
public final class ResponderListener {
    /** The maximum value of {@code limits.header-bytes}, plus room for the headers that load balancers add. */
    private static final int MAX_HEADER_BYTES = 272 * 1024;

    /**
     * How long a connection may wait for a request. This is much longer than a load balancer keeps an idle connection,
     * so that the connection is never closed just as a request arrives.
     */
    private static final Duration IDLE = Duration.ofMinutes(2);

    /** The upper bound of a load balancer's timeout for paused downloads. */
    private static final Duration MAX_PAUSE = Duration.ofDays(30);

    /** Pauses a responder as soon as one piece of its response is waiting, because a backend has little memory. */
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
                new TimeoutSpec(IDLE, IDLE, IDLE, IDLE, MAX_PAUSE, IDLE),
                ProxyTrust.NONE);
        var exchanges = new Exchange.Pool(
                loops.loops().get(0), new ProxyContext(() -> withoutRoutes, AccessLog.OFF, 1, Duration.ZERO));
        exchanges.setResponders(exchange -> new ResponderStream(exchanges.resources(), loops.api(), exchange));
        h1 = new H1Resources(loops, exchanges, listener -> new Http2Refusal());
    }

    /** Returns the handler for one connection. The handler starts to work when it receives {@code channelActive}. */
    public ChannelHandler handlerFor(Responder responder) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                ClientAddresses.markShared(channel);
                // Account for memory by site instead of by client address. All connections come from load balancers, so
                // the address does not show which site is overloaded.
                ClientAddresses.setMemoryOwner(channel, responder);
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
