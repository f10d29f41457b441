package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates connections and the Netty handlers that direct and relayed connections have in common. Runs on the event loop. */
final class ConnectionFactory {
    /** Limits the output that is buffered for a peer that does not read. */
    private static final WriteBufferWaterMark WRITE_BUFFER = new WriteBufferWaterMark(2 * 1024 * 1024, 4 * 1024 * 1024);

    private final Connections connections;
    private final JoinPolicy policy;
    private final TlsHandshakes handshakes;
    private final Optional<TrustMonitor> trust;
    private final @Nullable Tunnels tunnels;
    private final SendBudget budget = new SendBudget();

    /**
     * Creates the factory.
     *
     * @param tunnels null if the cluster has no secret
     */
    ConnectionFactory(
            Connections connections,
            JoinPolicy policy,
            TlsHandshakes handshakes,
            Optional<TrustMonitor> trust,
            @Nullable Tunnels tunnels) {
        this.connections = connections;
        this.policy = policy;
        this.handshakes = handshakes;
        this.trust = trust;
        this.tunnels = tunnels;
    }

    /**
     * Creates a connection that uses no relay.
     *
     * @param target the address to dial, or null for an incoming connection
     */
    MemberConnection direct(@Nullable InetSocketAddress target) {
        return new MemberConnection(connections.refusals(), new ConnectionWriter(budget), target, null);
    }

    MemberConnection relayed(RelayedChannel circuit) {
        return new MemberConnection(connections.refusals(), new ConnectionWriter(budget), null, circuit);
    }

    void addHandlers(Channel channel, MemberConnection connection) {
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        channel.config().setWriteBufferWaterMark(WRITE_BUFFER);
        channel.config().setRecvByteBufAllocator(new ReadSizes());
        channel.pipeline().addLast(new ProtocolDetector(connection, connections, tunnels));
        if (connection.dialled() && handshakes.secured()) {
            // Add TLS now for an outgoing connection. Incoming connections get it later, from ProtocolDetector, when
            // their first byte arrives.
            channel.pipeline().addLast(TlsHandshakes.HANDLER, handshakes.client());
        }
        // The control handler comes last, because it closes the connection when an earlier handler throws.
        ControlHandler control = new ControlHandler(connection, connections, policy, handshakes, trust, tunnels);
        channel.pipeline().addLast(new FrameDecoder(connection, control, connections), control);
    }
}
