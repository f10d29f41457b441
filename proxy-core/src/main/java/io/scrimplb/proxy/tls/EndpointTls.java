package io.scrimplb.proxy.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.transport.loop.Loop;
import java.net.InetSocketAddress;
import java.security.PublicKey;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for the endpoints of one upstream. Thread-safe.
 *
 * <p>BoringSSL does not offer Ed25519 or P-521 signatures, and Netty has no option to enable them. An endpoint with such
 * a key ends the handshake without saying why. The handshake is then {@linkplain #retryAfter repeated} with the JDK's
 * library, which is slower but verifies the certificate in the same way.
 */
public final class EndpointTls {
    private static final int P521_BITS = 521;

    private final EndpointTlsContexts contexts;
    private final Optional<String> serverName;
    private final boolean offersHttp2;
    private final boolean isRetry;

    /** Whether the last handshake by the JDK has found such a key. All variants of these settings share the flag. */
    private final AtomicBoolean needsJdk;

    private EndpointTls(
            EndpointTlsContexts contexts,
            Optional<String> serverName,
            boolean offersHttp2,
            boolean isRetry,
            AtomicBoolean needsJdk) {
        this.contexts = contexts;
        this.serverName = serverName;
        this.offersHttp2 = offersHttp2;
        this.isRetry = isRetry;
        this.needsJdk = needsJdk;
    }

    static EndpointTls of(EndpointTlsContexts contexts, Optional<String> serverName) {
        return new EndpointTls(contexts, serverName, true, false, new AtomicBoolean());
    }

    /** Returns the TLS contexts, which are shared by upstreams that trust the same CAs. */
    public EndpointTlsContexts contexts() {
        return contexts;
    }

    /** Returns a variant that offers only HTTP/1.1, for requests that HTTP/2 cannot carry. */
    public EndpointTls http1() {
        return new EndpointTls(contexts, serverName, false, isRetry, needsJdk);
    }

    public boolean offersHttp2() {
        return offersHttp2;
    }

    /** Returns the variant with which to connect again after a failure, or null if the failure is final. */
    public @Nullable EndpointTls retryAfter(Throwable cause) {
        boolean mayHelp = !isRetry
                && contexts.library() != TlsLibrary.JDK
                && cause instanceof EndpointTlsException failure
                && failure.wasRefused();
        return mayHelp ? new EndpointTls(contexts, serverName, offersHttp2, true, needsJdk) : null;
    }

    private static boolean hasKeyOnlyForJdk(SSLSession session) throws SSLPeerUnverifiedException {
        PublicKey key = session.getPeerCertificates()[0].getPublicKey();
        return key instanceof EdECKey
                || (key instanceof ECKey elliptic
                        && elliptic.getParams().getCurve().getField().getFieldSize() == P521_BITS);
    }

    /**
     * Creates the handlers for an endpoint connection.
     *
     * @param timeout the handshake timeout
     * @param inside the handler for the decrypted data, which is activated after the handshake
     * @param failed called with the cause if the handshake fails
     */
    public ChannelHandler handlers(
            Loop loop, InetSocketAddress address, Duration timeout, ChannelHandler inside, Consumer<Throwable> failed) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) throws SSLException {
                String host = serverName.orElseGet(() -> address.getAddress().getHostAddress());
                boolean byJdk = isRetry || needsJdk.get();
                SslContext context = (byJdk ? contexts.ofJdk() : contexts).offering(offersHttp2);
                // The port argument is not used for connecting, only as part of the TLS session cache key. Pass a hash
                // of the endpoint's address, so that different endpoints with the same server name and port do not
                // share sessions.
                SslHandler engine = context.newHandler(channel.alloc(), host, 1 + (address.hashCode() & 0x7fff_fffe));
                engine.setHandshakeTimeoutMillis(0);
                if (byJdk) {
                    engine.handshakeFuture().addListener(handshake -> {
                        if (handshake.isSuccess()) {
                            needsJdk.set(hasKeyOnlyForJdk(engine.engine().getSession()));
                        }
                    });
                }
                TlsRecordDecoder records = new TlsRecordDecoder();
                // Split the incoming bytes into complete TLS records.
                channel.pipeline().addLast(records);
                // Encrypts and decrypts.
                channel.pipeline().addLast(engine);
                // Reports the connection as active once the TLS handshake has succeeded.
                channel.pipeline().addLast(new EndpointHandshake(loop, timeout, records, engine, failed));
                channel.pipeline().addLast(inside);
            }
        };
    }
}
