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
 * Tunnels at the cluster port. Until its handshake is over, a tunnel is a new connection like any other, under the same limits for
 * strangers. Then it leaves the cluster's event loop, where its traffic would delay heartbeats. Thread-safe.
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

    /** The first handler for TLS on a connection that was accepted. */
    ChannelHandler server(int maxHelloBytes) {
        return new EngineChoice(maxHelloBytes);
    }

    /** Passes on a connection that has chosen {@link TunnelTls#PROTOCOL}. On the event loop. */
    void proved(MemberConnection connection, Channel channel, VerifiedMember proof) {
        BiConsumer<String, Channel> to = taker;
        // Later, because the handlers are in the middle of a read.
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
            // Netty tells the handlers of the old loop in a task, which has to come first.
            channel.deregister()
                    .addListener(done -> channel.eventLoop().execute(() -> {
                        to.accept(member, channel);
                        trust.tunnelOpened(channel, proof);
                    }));
        });
    }

    /** Chooses the TLS engine by the client's first message. A wrong choice makes ALPN fail, nothing worse, so a search is enough. */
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
                // Nobody's fault, so without a word: a backend may see a load balancer before that has finished its
                // start.
                ctx.close();
            } else {
                ctx.pipeline().replace(this, TlsHandshakes.HANDLER, tls);
            }
        }
    }
}
