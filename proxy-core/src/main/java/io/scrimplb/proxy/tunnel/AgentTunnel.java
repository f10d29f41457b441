package io.scrimplb.proxy.tunnel;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.ConnectFailures;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The tunnel from a backend to one load balancer. Keeps its slots filled, one attempt at a time. Used on the thread of the tunnels. */
final class AgentTunnel {
    /** Starts HTTP/2 on a channel from which the load balancer's first bytes have come. */
    interface Speaker {
        AgentConnection begin(Channel channel, int slot, Runnable changed);
    }

    /** Enough to repeat a lost packet. The kernel would wait longer and longer, and miss that the network is back. */
    private static final int CONNECT_MILLIS = 2_000;

    /** For TLS, and for the load balancer to learn of this backend. */
    private static final long OPEN_SECONDS = 10;

    /** After a failure. Doubled each time, up to the longest. */
    private static final long PAUSE_MILLIS = 50;

    private static final long LONGEST_PAUSE_MILLIS = 1_000;

    private static final Logger log = LoggerFactory.getLogger(AgentTunnel.class);

    private final InetSocketAddress loadBalancer;
    private final Loop loop;
    private final Consumer<Channel> handshake;
    private final Speaker speaker;
    private final @Nullable AgentConnection[] slots = new AgentConnection[TunnelConnection.SLOTS];
    private long pauseMillis = PAUSE_MILLIS;

    /** Whether an attempt, or the pause after one, is going on. */
    private boolean busy;

    private boolean stopped;
    private String reason = "not connected yet";
    private volatile TunnelAgent.@Nullable Outage outage;

    AgentTunnel(InetSocketAddress loadBalancer, Loop loop, Consumer<Channel> handshake, Speaker speaker) {
        this.loadBalancer = loadBalancer;
        this.loop = loop;
        this.handshake = handshake;
        this.speaker = speaker;
        this.outage = new TunnelAgent.Outage(reason, Instant.now());
    }

    /** Empty while at least one connection works. Any thread. */
    Optional<TunnelAgent.Outage> outage() {
        return Optional.ofNullable(outage);
    }

    /** Makes no more connections. */
    void stop() {
        stopped = true;
    }

    /** Finds out whether the connections that rest still work. */
    void verify() {
        for (AgentConnection connection : slots) {
            if (connection != null) {
                connection.verify();
            }
        }
    }

    /** Connects if a slot needs it. */
    void check() {
        int empty = -1;
        boolean any = false;
        for (int slot = slots.length - 1; slot >= 0; slot--) {
            AgentConnection connection = slots[slot];
            if (connection != null && connection.isGood()) {
                any = true;
            } else {
                empty = slot;
            }
        }
        TunnelAgent.Outage before = outage;
        outage = any ? null : new TunnelAgent.Outage(reason, before == null ? Instant.now() : before.since());
        if (any != (before == null) && !stopped) {
            log.info("the tunnel to {} is {}", Endpoint.label(loadBalancer), any ? "open" : "down; reconnecting");
        }
        if (empty >= 0 && !busy && !stopped) {
            busy = true;
            // What has broken one connection has often broken all.
            verify();
            new Attempt(empty).begin();
        }
    }

    /** Differs by the address. Two addresses may lead to one load balancer, where their connections would replace each other for ever. */
    private int numberOf(int slot) {
        return Math.floorMod(loadBalancer.hashCode(), Integer.MAX_VALUE / slots.length) * slots.length + slot;
    }

    private final class Attempt extends ChannelInboundHandlerAdapter {
        private final int slot;
        private boolean over;

        Attempt(int slot) {
            this.slot = slot;
        }

        void begin() {
            ChannelInitializer<Channel> handlers = new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel channel) {
                    handshake.accept(channel);
                    channel.pipeline().addLast(Attempt.this);
                }
            };
            // Not by the dialer, whose sockets have a receive buffer that is too small for a long line.
            ChannelFuture connecting = new Bootstrap()
                    .group(loop.executor())
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                    .handler(handlers)
                    .connect(loadBalancer);
            loop.listen(connecting, done -> {
                if (!done.isSuccess()) {
                    failed(ConnectFailures.reason(done.cause()));
                }
            });
            Channel channel = connecting.channel();
            loop.executor()
                    .schedule(
                            () -> {
                                if (failed("it does not respond")) {
                                    LingeringClose.reset(channel);
                                }
                            },
                            OPEN_SECONDS,
                            TimeUnit.SECONDS);
        }

        /** The load balancer speaks first. Frames of this side could arrive while it still moves the connection to its tunnels. */
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (over || stopped) {
                ReferenceCountUtil.release(message);
                ctx.close();
                return;
            }
            over = true;
            try {
                slots[slot] = speaker.begin(ctx.channel(), numberOf(slot), AgentTunnel.this::check);
                ctx.channel().closeFuture().addListener(closed -> check());
                ctx.fireChannelRead(message);
                ctx.pipeline().remove(this);
                reason = "the connection was lost";
                pauseMillis = PAUSE_MILLIS;
            } finally {
                // Also after a success, so that a connection that ends at once is not made again at full speed. And if
                // there was no memory, or no attempt would follow.
                pause();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            failed(String.valueOf(cause.getMessage()).replaceAll("[^\\x20-\\x7e]", "?"));
            LingeringClose.reset(ctx.channel());
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            failed("it closed the connection");
        }

        /** Returns false if the attempt was over before. */
        private boolean failed(String why) {
            if (over) {
                return false;
            }
            over = true;
            reason = why;
            pauseMillis = Math.min(LONGEST_PAUSE_MILLIS, 2 * pauseMillis);
            pause();
            return true;
        }

        /** By chance up to a half shorter, so that many backends do not return all at once. */
        private void pause() {
            check();
            if (!stopped) {
                loop.executor()
                        .schedule(
                                () -> {
                                    busy = false;
                                    check();
                                },
                                ThreadLocalRandom.current().nextLong(pauseMillis / 2, pauseMillis + 1),
                                TimeUnit.MILLISECONDS);
            }
        }
    }
}
