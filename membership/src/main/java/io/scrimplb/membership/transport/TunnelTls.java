package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * TLS for tunnels: the certificates of the cluster, but BoringSSL where there is one. The JDK encrypts quickly only with its optimizing
 * compiler, which small processes do without. Stateless.
 */
final class TunnelTls {
    /** The ALPN name of the tunnel protocol. */
    static final String PROTOCOL = "scrimp-tunnel";

    private TunnelTls() {}

    static SSLEngine server(Credentials credentials) throws SSLException {
        Credentials.EngineParts parts = credentials.engineParts();
        return engine(SslContextBuilder.forServer(parts.keys()).clientAuth(ClientAuth.REQUIRE), parts);
    }

    /**
     * Adds the handlers of a backend's side.
     *
     * @param opened gets what the load balancer has proved
     */
    static void addClient(Credentials credentials, Channel channel, Consumer<VerifiedMember> opened)
            throws SSLException {
        Credentials.EngineParts parts = credentials.engineParts();
        SSLEngine engine = engine(
                SslContextBuilder.forClient().keyManager(parts.keys()).endpointIdentificationAlgorithm(null), parts);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(parts.serverName()));
        engine.setSSLParameters(parameters);
        SslHandler tls = new SslHandler(engine);
        channel.pipeline().addLast(tls, new LoadBalancerCheck(credentials, tls, opened));
    }

    /** With a context of its own, so that nothing can be resumed and every handshake verifies certificates. */
    private static SSLEngine engine(SslContextBuilder side, Credentials.EngineParts parts) throws SSLException {
        SslContext context = side.sslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL_REFCNT : SslProvider.JDK)
                .trustManager(parts.trust())
                .protocols("TLSv1.3")
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        PROTOCOL))
                .build();
        try {
            // The engine of a handler decrypts several records in one call, and takes parts of records.
            return context.newHandler(ByteBufAllocator.DEFAULT).engine();
        } finally {
            // The engine holds it from now on.
            ReferenceCountUtil.release(context);
        }
    }

    /** Another backend with a join token has a valid certificate too, and must not get into this one's applications. */
    private static final class LoadBalancerCheck extends ChannelInboundHandlerAdapter {
        private final Credentials credentials;
        private final SslHandler tls;
        private final Consumer<VerifiedMember> opened;

        LoadBalancerCheck(Credentials credentials, SslHandler tls, Consumer<VerifiedMember> opened) {
            this.opened = opened;
            this.credentials = credentials;
            this.tls = tls;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
                return;
            }
            if (!handshake.isSuccess()) {
                refuse(ctx, "the handshake failed: " + TlsHandshakes.describe(handshake.cause()));
            } else if (!PROTOCOL.equals(tls.applicationProtocol()) || !admit()) {
                refuse(ctx, "the peer is not a load balancer of this cluster");
            } else {
                ctx.pipeline().remove(this);
            }
        }

        private boolean admit() {
            try {
                VerifiedMember proof = credentials.proofOf(tls.engine().getSession());
                boolean hasSecret = proof.grant().role().isEmpty() && !credentials.isRevoked(proof.credential());
                if (hasSecret) {
                    opened.accept(proof);
                }
                return hasSecret;
            } catch (TrustException e) {
                return false;
            }
        }

        private static void refuse(ChannelHandlerContext ctx, String why) {
            ctx.fireExceptionCaught(new IOException(why));
            ctx.close();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
        }
    }
}
