package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates the Netty pipeline of a connection. Runs on the event loop. */
final class ConnectionFactory {
    /** Limits the output that is buffered for a peer that does not read. */
    private static final WriteBufferWaterMark WRITE_BUFFER = new WriteBufferWaterMark(2 * 1024 * 1024, 4 * 1024 * 1024);

    private final Connections connections;
    private final JoinPolicy policy;
    private final TlsHandshakes handshakes;
    private final Optional<TrustMonitor> trust;
    private final @Nullable Tunnels tunnels;

    /** @param tunnels null if the cluster has no secret */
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
