package io.scrimplb.proxy.tunnel;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.MessageExcerpt;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tunnel from a backend to one load balancer. A tunnel has a fixed number of slots, each holding one connection.
 * This class reconnects empty slots, one at a time. Confined to the tunnel thread.
 */
final class SpokeTunnel {
    /** Starts HTTP/2 on a channel once the load balancer's first bytes have arrived. */
    interface ConnectionFactory {
        SpokeConnection begin(Channel channel, int slot, Runnable changed);
    }

    /** Initial reconnect delay. It doubles after each failure, up to the maximum. */
    private static final long PAUSE_MILLIS = 50;

    private static final long LONGEST_PAUSE_MILLIS = 1_000;

    private static final Logger log = LoggerFactory.getLogger(SpokeTunnel.class);

    private final InetSocketAddress loadBalancer;
    private final Loop loop;
    private final ChannelFactory<Channel> sockets;
    private final SpokeTimeouts timeouts;
    private final Consumer<Channel> handshake;
    private final ConnectionFactory connectionFactory;
    private final @Nullable SpokeConnection[] slots = new SpokeConnection[TunnelConnection.SLOTS];
    private long pauseMillis = PAUSE_MILLIS;

    /** True during a connection attempt and the pause that follows it. No other attempt may start in that time. */
    private boolean busy;

    private boolean stopped;
    private String reason = "not connected yet";
    private volatile TunnelSpoke.@Nullable Outage outage;

    SpokeTunnel(
            InetSocketAddress loadBalancer,
            EventLoops loops,
            SpokeTimeouts timeouts,
            Consumer<Channel> handshake,
            ConnectionFactory connectionFactory) {
        this.loadBalancer = loadBalancer;
        this.loop = loops.loops().get(0);
        this.sockets = loops.api()::client;
        this.timeouts = timeouts;
        this.handshake = handshake;
        this.connectionFactory = connectionFactory;
        this.outage = new TunnelSpoke.Outage(reason, Instant.now());
    }

    /** Returns the current outage, or empty if at least one connection works. May be called from any thread. */
    Optional<TunnelSpoke.Outage> outage() {
        return Optional.ofNullable(outage);
    }

    /** Stops opening new connections. */
    void stop() {
        stopped = true;
    }

    /** Pings the idle connections to check that they still work. */
    void verify() {
        for (SpokeConnection connection : slots) {
            if (connection != null) {
                connection.verify();
            }
        }
    }

    /** Starts a connection attempt if any of the tunnel's parallel connections is missing or not working. */
    void check() {
        int empty = -1;
        boolean any = false;
        for (int slot = slots.length - 1; slot >= 0; slot--) {
            SpokeConnection connection = slots[slot];
            if (connection != null && connection.isGood()) {
                any = true;
            } else {
                empty = slot;
            }
        }
        TunnelSpoke.Outage before = outage;
        outage = any ? null : new TunnelSpoke.Outage(reason, before == null ? Instant.now() : before.since());
        if (any != (before == null) && !stopped) {
            log.info("the tunnel to {} is {}", Endpoint.label(loadBalancer), any ? "open" : "down; reconnecting");
        }
        if (empty >= 0 && !busy && !stopped) {
            busy = true;
            // Ping the remaining connections, because whatever broke this one may have broken them too.
            verify();
            new Attempt(empty).begin();
        }
    }

    /**
     * Returns the ID of a tunnel connection. When we reconnect with the same ID, the load balancer drops the old
     * connection. The address is mixed in, so that tunnels to two addresses of one load balancer do not evict each
     * other.
     */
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
                    loop.share(channel);
                    handshake.accept(channel);
                    channel.pipeline().addLast(Attempt.this);
                }
            };
            // Connect with a plain Bootstrap. The proxy's usual Dialer sets small receive buffers, which would limit
            // throughput on a high-latency link.
            ChannelFuture connecting = new Bootstrap()
                    .group(loop.executor())
                    .channelFactory(sockets)
                    .option(
                            ChannelOption.CONNECT_TIMEOUT_MILLIS,
                            Math.toIntExact(timeouts.connect().toMillis()))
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
                            timeouts.open().toMillis(),
                            TimeUnit.MILLISECONDS);
        }

        /**
         * Starts HTTP/2 when the load balancer's first bytes arrive. Sending earlier could deliver frames while the
         * load balancer is still handing the connection to its tunnel thread.
         */
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (over || stopped) {
                ReferenceCountUtil.release(message);
                ctx.close();
                return;
            }
            over = true;
            try {
                slots[slot] = connectionFactory.begin(ctx.channel(), numberOf(slot), SpokeTunnel.this::check);
                ctx.channel().closeFuture().addListener(closed -> check());
                ctx.fireChannelRead(message);
                ctx.pipeline().remove(this);
                reason = "the connection was lost";
                pauseMillis = PAUSE_MILLIS;
            } finally {
                // Schedule the next connection attempt even after an exception. Otherwise, we might never reconnect.
                pause();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            failed(MessageExcerpt.ofText(String.valueOf(cause.getMessage())));
            LingeringClose.reset(ctx.channel());
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            failed("it closed the connection");
        }

        /** Records a failure and schedules a retry. Returns false if the attempt had already ended. */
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

        /**
         * Schedules the next check for missing connections. The delay is randomly shortened by up to half, so that
         * backends do not all reconnect at once.
         */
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
