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
 * Provides TLS for tunnels, using the cluster's certificates. Stateless.
 *
 * <p>The native BoringSSL library is preferred if it is available. The JDK's encryption is fast only with the JVM's
 * optimizing compiler, which we turn off in processes with little memory.
 *
 * <p>Without that library, tunnels use the same engines as cluster connections. Netty's wrapper for the JDK's engine
 * would take up to a second of processor time to initialize, on the cluster's event loop and during a handshake.
 */
final class TunnelTls {
    /** The ALPN name of the tunnel protocol. */
    static final String PROTOCOL = "scrimp-tunnel";

    private TunnelTls() {}

    static SSLEngine server(Credentials credentials) throws SSLException {
        if (!OpenSsl.isAvailable()) {
            return credentials.serverEngine(List.of(PROTOCOL));
        }
        Credentials.EngineParts parts = credentials.engineParts();
        return nativeEngine(SslContextBuilder.forServer(parts.keys()).clientAuth(ClientAuth.REQUIRE), parts);
    }

    private static SSLEngine client(Credentials credentials) throws SSLException {
        if (!OpenSsl.isAvailable()) {
            return credentials.clientEngine(List.of(PROTOCOL));
        }
        Credentials.EngineParts parts = credentials.engineParts();
        SSLEngine engine = nativeEngine(
                SslContextBuilder.forClient().keyManager(parts.keys()).endpointIdentificationAlgorithm(null), parts);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(parts.serverName()));
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Returns whether a completed handshake has selected the tunnel protocol. */
    static boolean isTunnel(SslHandler tls) {
        return PROTOCOL.equals(tls.engine().getApplicationProtocol());
    }

    /**
     * Adds the TLS handlers for the backend's end of a tunnel.
     *
     * @param opened called with the load balancer's verified identity
     */
    static void addClient(Credentials credentials, Channel channel, Consumer<VerifiedMember> opened)
            throws SSLException {
        SslHandler tls = new SslHandler(client(credentials));
        // The owner of the channel limits the whole attempt, which includes the handshake.
        tls.setHandshakeTimeoutMillis(0);
        channel.pipeline().addLast(tls, new LoadBalancerCheck(credentials, tls, opened));
    }

    /**
     * Creates an engine with its own context, so that sessions cannot be resumed and every handshake verifies
     * certificates.
     */
    private static SSLEngine nativeEngine(SslContextBuilder side, Credentials.EngineParts parts) throws SSLException {
        SslContext context = side.sslProvider(SslProvider.OPENSSL_REFCNT)
                .trustManager(parts.trust())
                .protocols("TLSv1.3")
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        PROTOCOL))
                .build();
        try {
            // Take the engine from newHandler(). Unlike an engine from newEngine(), it can decrypt several TLS records
            // per call and accepts partial records.
            return context.newHandler(ByteBufAllocator.DEFAULT).engine();
        } finally {
            // The engine keeps its own reference to the context.
            ReferenceCountUtil.release(context);
        }
    }

    /**
     * Verifies that the peer has the cluster secret, as every load balancer does. A valid certificate does not prove
     * this, because less trusted members that joined with a token have certificates too. Those members must not reach
     * this backend's applications.
     */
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
            } else if (!isTunnel(tls) || !admit()) {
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
