package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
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
import java.util.function.BiConsumer;
import java.util.stream.Stream;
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
    ChannelHandler server(int maxHelloBytes) {
        return new EngineChoice(maxHelloBytes);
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
            connections.closed(connection);
            for (ChannelHandler handler : List.copyOf(channel.pipeline().toMap().values())) {
                if (!(handler instanceof SslHandler)) {
                    channel.pipeline().remove(handler);
                }
            }
            channel.config().<ReadSizes>getRecvByteBufAllocator().forBulk();
            String member = MemberAddress.id(proof.memberId(), Role.BACKEND).toString();
            // After deregistering the channel, Netty queues a task to notify the handlers. Queue the handover behind
            // that task, so that Netty is done before the new owner takes over.
            channel.deregister()
                    .addListener(done -> channel.eventLoop().execute(() -> {
                        to.accept(member, channel);
                        trust.tunnelOpened(channel, proof);
                    }));
        });
    }

    /**
     * Tunnels, enrollments and cluster traffic share one port but need different TLS settings. This handler tells them
     * apart by the client's ALPN protocol name.
     *
     * <p>We search the ClientHello for the name without parsing it. At worst, a false match makes that handshake fail.
     */
    private final class EngineChoice extends SslClientHelloHandler<String> {
        EngineChoice(int maxHelloBytes) {
            super(maxHelloBytes);
        }

        @Override
        protected Future<String> lookup(ChannelHandlerContext ctx, @Nullable ByteBuf hello) {
            return ctx.executor()
                    .newSucceededFuture(Stream.of(TunnelTls.PROTOCOL, EnrollmentClient.PROTOCOL)
                            .filter(name -> hello != null && ByteBufUtil.indexOf(bytes(name), hello) >= 0)
                            .findFirst()
                            .orElse(ControlCodec.APPLICATION_PROTOCOL));
        }

        private static ByteBuf bytes(String name) {
            return Unpooled.wrappedBuffer(name.getBytes(StandardCharsets.US_ASCII));
        }

        @Override
        protected void onLookupComplete(ChannelHandlerContext ctx, Future<String> protocol) throws SSLException {
            BiConsumer<String, Channel> to = taker;
            SslHandler tls = switch (protocol.getNow()) {
                case TunnelTls.PROTOCOL -> to == null ? null : handshakes.server(TunnelTls.server(credentials));
                case EnrollmentClient.PROTOCOL ->
                    trust.enrollments() == null ? null : handshakes.server(credentials.enrollmentEngine());
                default -> handshakes.server();
            };
            if (tls == null) {
                // The client wants a tunnel or an enrollment, but no handler is registered for that. Close the
                // connection without logging, since this is normal while the load balancer is starting.
                ctx.close();
            } else {
                ctx.pipeline().replace(this, TlsHandshakes.HANDLER, tls);
            }
        }
    }
}
