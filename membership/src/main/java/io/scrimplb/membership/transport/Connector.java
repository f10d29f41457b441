package io.scrimplb.membership.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.scrimplb.membership.ClusterSockets;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Opens TCP connections to other members and accepts their connections. Runs on the event loop. */
final class Connector {
    private static final int CONNECT_MILLIS = 3_000;

    /** A connection attempt that takes at least a second to fail can be retried without further delay. */
    private static final long WAITED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final EventLoop loop;
    private final ClusterSockets sockets;
    private final Connections connections;
    private final ConnectionFactory factory;
    private final LongSupplier clock;

    Connector(
            EventLoop loop,
            ClusterSockets sockets,
            Connections connections,
            ConnectionFactory factory,
            LongSupplier clock) {
        this.loop = loop;
        this.sockets = sockets;
        this.connections = connections;
        this.factory = factory;
        this.clock = clock;
    }

    /**
     * Returns the open or pending connection to an address, starting a new attempt if necessary. Returns null during
     * the backoff after a failure.
     */
    @Nullable
    MemberConnection dial(InetSocketAddress address) {
        DialAttempts.Dial dial = connections.dials().to(address);
        if (dial == null) {
            return null;
        }
        if (dial.connection == null && dial.due(System.nanoTime())) {
            connect(address, dial);
        }
        return dial.connection;
    }

    private MemberConnection connect(InetSocketAddress address, DialAttempts.Dial dial) {
        MemberConnection connection = new MemberConnection(connections.refusals(), address, clock);
        dial.connection = connection;
        connections.addOutgoing(connection);
        new Bootstrap()
                .disableResolver()
                .group(loop)
                .channelFactory(sockets.clients())
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        factory.addHandlers(channel, connection);
                    }
                })
                .connect(address)
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        // Switch to the event loop. Netty calls this listener on another thread if it could not create
                        // the socket.
                        loop.execute(() -> dialFailed(address, dial, connection, done.cause()));
                    }
                });
        return connection;
    }

    /**
     * Handles a failed connection attempt. We normally reconnect only when there is a new message to send. If one
     * already arrived during a slow attempt, we reconnect at once.
     */
    private void dialFailed(
            InetSocketAddress address, DialAttempts.Dial dial, MemberConnection failed, Throwable cause) {
        ConnectionWriter.Waiting last = failed.writer().lastOfSeveral();
        failed.fail(DialResult.of(
                sockets.isRefusal().test(cause)
                        ? DialResult.Outcome.CONNECTION_REFUSED
                        : DialResult.Outcome.NO_ANSWER));
        connections.closed(failed);
        boolean waited = clock.getAsLong() - failed.createdNanos() > WAITED_NANOS;
        if (waited && last != null && dial.connection == null && !connections.closing()) {
            connect(address, dial).sendWhenOpen(last.to(), last.message());
        }
    }

    /** Sets up a new, unauthenticated incoming connection. */
    void accepted(Channel channel) {
        MemberConnection connection = new MemberConnection(connections.refusals(), null, clock);
        factory.addHandlers(channel, connection);
        connections.accepted(connection, ((InetSocketAddress) channel.remoteAddress()).getAddress());
    }
}
