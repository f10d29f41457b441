package io.scrimplb.proxy;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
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
    /** See {@link ProxyServer#reach}. */
    void reach(InetSocketAddress endpoint, Duration timeout, Consumer<Boolean> answer) {
        ChannelHandler closing = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                ctx.close();
                answer.accept(true);
            }
        };
        loops.dialer().connect(loops.loops().get(0), new Dial(endpoint, timeout, null), closing, cause -> {
            if (ConnectFailures.isSilent(cause)) {
                context.giveUp(Endpoint.label(endpoint), System.nanoTime());
            }
            answer.accept(!ConnectFailures.blameEndpoint(cause));
        });
    }
}
