package io.scrimplb.proxy;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.transport.ConnectFailures;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.Consumer;

/** Connects to endpoints to find out whether they accept connections, and closes these connections immediately. */
record EndpointProbes(EventLoops loops, ProxyContext context) {
    /** The last of so many parts of a probe's time belongs to a second connect. */
    private static final int PARTS = 5;

    /** See {@link ProxyServer#reach}. */
    void reach(InetSocketAddress endpoint, Duration timeout, Consumer<Boolean> answer) {
        long begunNanos = System.nanoTime();
        Consumer<Throwable> failed = cause -> {
            if (ConnectFailures.isSilent(cause)) {
                context.giveUp(Endpoint.label(endpoint), begunNanos, System.nanoTime());
            }
            answer.accept(!ConnectFailures.blameEndpoint(cause));
        };
        Duration second = timeout.dividedBy(PARTS);
        connect(endpoint, timeout.minus(second), answer, cause -> {
            if (cause instanceof ConnectTimeoutException) {
                // That is old news. The host may be back since the last packet was sent, or have a new tunnel.
                connect(endpoint, second, answer, failed);
            } else {
                failed.accept(cause);
            }
        });
    }

    private void connect(
            InetSocketAddress endpoint, Duration timeout, Consumer<Boolean> answer, Consumer<Throwable> failed) {
        ChannelHandler closing = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                ctx.close();
                answer.accept(true);
            }
        };
        loops.dialer().connect(loops.loops().get(0), new Dial(endpoint, timeout, null), closing, failed);
    }
}
