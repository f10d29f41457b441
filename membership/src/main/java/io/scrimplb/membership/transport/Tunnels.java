package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.VerifiedMember;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Handles tunnels on the cluster port. During its handshake, a tunnel is subject to the same limits as any
 * unauthenticated connection. Afterwards it is moved off the cluster's event loop, where its traffic would delay
 * heartbeats. Thread-safe.
 */
final class Tunnels implements TunnelPort {

    private final Credentials credentials;
    private final TlsHandshakes handshakes;
    private final TrustMonitor trust;
    private final Connections connections;
    private volatile @Nullable BiConsumer<String, Channel> taker;

    Tunnels(Credentials credentials, TlsHandshakes handshakes, TrustMonitor trust, Connections connections) {
        this.credentials = credentials;
        this.handshakes = handshakes;
        this.trust = trust;
        this.connections = connections;
    }

    @Override
    public void accept(BiConsumer<String, Channel> tunnels) {
        taker = tunnels;
    }

    @Override
    public InetSocketAddress addressOf(Member loadBalancer) {
        MemberConnection open = connections.with(UUID.fromString(loadBalancer.id()));
        InetSocketAddress dialled = open == null ? null : open.target();
        return dialled == null ? loadBalancer.address() : dialled;
    }

    @Override
    public void secure(Channel channel) {
        try {
            TunnelTls.addClient(credentials, channel, proof -> trust.tunnelOpened(channel, proof));
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the handler that sets up TLS on an incoming connection. */
    ChannelHandler server() {
        return handshakes.incoming(this::chooseTls);
    }

    /**
     * Hands an authenticated tunnel connection, which has negotiated {@link TunnelTls#PROTOCOL}, over to the registered
     * tunnel handler. Must be called on the event loop.
     */
    void proved(MemberConnection connection, Channel channel, VerifiedMember proof) {
        BiConsumer<String, Channel> to = taker;
        // Stop reading, and hand the channel over in a later task. The pipeline's handlers cannot be removed now,
        // because they are in the middle of a read.
        channel.config().setAutoRead(false);
        channel.eventLoop().execute(() -> {
            if (to == null || !connection.detach()) {
                channel.close();
                return;
            }
            for (ChannelHandler handler : List.copyOf(channel.pipeline().toMap().values())) {
                if (!(handler instanceof SslHandler)) {
                    channel.pipeline().remove(handler);
                }
            }
            channel.config().<ReadSizes>getRecvByteBufAllocator().enlarge();
            String member = MemberAddress.id(proof.memberId(), Role.BACKEND).toString();
            // After deregistering the channel, Netty queues a task to notify the handlers. Queue the handover behind
            // that task, so that Netty is done before the new owner takes over.
            channel.deregister()
                    .addListener(done -> channel.eventLoop().execute(() -> {
                        // Forget the connection only now. A sweep in between would find nothing to check, and put off
                        // the next check for a revocation.
                        connections.closed(connection);
                        to.accept(member, channel);
                        trust.tunnelOpened(channel, proof);
                    }));
        });
    }

    /**
     * Tunnels, enrollments and cluster traffic share one port but need different TLS settings. This method tells them
     * apart by the client's ALPN protocol name.
     *
     * <p>We search the ClientHello for the name without parsing it. At worst, a false match makes that handshake fail.
     */
    private @Nullable SslHandler chooseTls(ByteBuf hello, Executor computations) throws SSLException {
        if (contains(hello, TunnelTls.PROTOCOL)) {
            return taker == null ? null : TlsHandshakes.handler(TunnelTls.server(credentials), computations);
        }
        if (contains(hello, EnrollmentClient.PROTOCOL)) {
            return trust.enrollments() == null
                    ? null
                    : TlsHandshakes.handler(credentials.enrollmentEngine(), computations);
        }
        return handshakes.server(computations);
    }

    private static boolean contains(ByteBuf hello, String protocol) {
        return ByteBufUtil.indexOf(Unpooled.wrappedBuffer(protocol.getBytes(StandardCharsets.US_ASCII)), hello) >= 0;
    }
}
