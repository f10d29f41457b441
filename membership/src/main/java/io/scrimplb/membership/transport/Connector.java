package io.scrimplb.membership.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens connections to other members, accepts theirs, and sets up the pipeline of each. On the event loop. */
final class Connector {
    /** Time to connect, ms. */
    private static final int CONNECT_MILLIS = 3_000;

    /** An attempt that took this long has waited at least as long as the longest pause. */
    private static final long WAITED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Bytes that a channel buffers for a side that does not read. Above the second number nothing more is accepted,
     * until there are fewer than the first.
     */
    private static final WriteBufferWaterMark WRITE_BUFFER = new WriteBufferWaterMark(2 * 1024 * 1024, 4 * 1024 * 1024);

    /** Relayed newcomers count as one source, so that many of them displace only each other. */
    private static final InetAddress ALL_RELAYS = new InetSocketAddress(0).getAddress();

    private final EventLoop loop;
    private final Connections connections;
    private final JoinPolicy policy;
    private final TlsHandshakes handshakes;
    private final @Nullable Tunnels tunnels;
    private final ControlCodec codec = new ControlCodec();
    private final SendBudget budget = new SendBudget();

    /**
     * @param loop of every connection
     * @param connections gets each new connection, and hears what becomes of it
     * @param tunnels null in a cluster without a secret
     */
    Connector(
            EventLoop loop,
            Connections connections,
            JoinPolicy policy,
            TlsHandshakes handshakes,
            @Nullable Tunnels tunnels) {
        this.loop = loop;
        this.connections = connections;
        this.policy = policy;
        this.handshakes = handshakes;
        this.tunnels = tunnels;
    }

    /**
     * The connection to an address that is open or being opened. Starts to connect if the pause after the last failure
     * is over; returns null if it is not.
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
        Pipeline pipeline = new Pipeline(address, null);
        dial.connection = pipeline.connection;
        connections.dialling(pipeline.connection);
        new Bootstrap()
                .disableResolver()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        pipeline.addTo(channel);
                    }
                })
                .connect(address)
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        // Without a free socket, this listener runs on another thread.
                        loop.execute(() -> unreachable(address, dial, pipeline, done.cause()));
                    }
                });
        return pipeline.connection;
    }

    /**
     * An attempt that got no answer needs no pause. If more messages came meanwhile, the next one begins at once with
     * the last of them. So a member notices within two seconds that the network is back, however rarely it sends.
     */
    private void unreachable(InetSocketAddress address, DialAttempts.Dial dial, Pipeline failed, Throwable cause) {
        ConnectionWriter.Waiting last = failed.writer.lastOfSeveral();
        failed.connection.unreachable(cause);
        boolean waited = System.nanoTime() - failed.connection.createdNanos() > WAITED_NANOS;
        if (waited && last != null && dial.connection == null && !connections.closing()) {
            connect(address, dial).sendWhenOpen(last.to(), last.message());
        }
    }

    /** Takes a new incoming connection, from anybody. */
    void accepted(Channel channel) {
        Pipeline pipeline = new Pipeline(null, null);
        pipeline.addTo(channel);
        connections.accepted(pipeline.connection, ((InetSocketAddress) channel.remoteAddress()).getAddress());
    }

    /** Takes a new connection through a relay, whichever side has opened it. */
    void relayed(RelayedChannel channel) {
        Pipeline pipeline = new Pipeline(null, channel);
        if (channel.dialled()) {
            connections.dialling(pipeline.connection);
        } else {
            connections.accepted(pipeline.connection, ALL_RELAYS);
        }
        pipeline.addTo(channel);
        loop.register(channel);
    }

    /** The handlers of one connection. */
    private final class Pipeline {
        private final ConnectionWriter writer = new ConnectionWriter(codec, budget);
        private final MemberConnection connection;
        private final ControlHandler control;

        Pipeline(@Nullable InetSocketAddress target, @Nullable RelayedChannel circuit) {
            connection = new MemberConnection(connections, writer, target, circuit);
            control = new ControlHandler(connection, writer, policy, handshakes, tunnels, codec);
        }

        void addTo(Channel channel) {
            channel.config().setOption(ChannelOption.TCP_NODELAY, true);
            channel.config().setWriteBufferWaterMark(WRITE_BUFFER);
            channel.config().setRecvByteBufAllocator(new ReadSizes());
            channel.pipeline().addLast(new ProtocolDetector(connection, control, tunnels));
            if (connection.dialled() && handshakes.secured()) {
                // For an accepted connection, ProtocolDetector adds it after the first byte.
                channel.pipeline().addLast(TlsHandshakes.HANDLER, handshakes.client());
            }
            channel.pipeline()
                    .addLast(new FrameCodec(connection, control, connections))
                    .addLast(control)
                    // Last, because it closes the connection for whatever the others throw.
                    .addLast(connection);
        }
    }
}
