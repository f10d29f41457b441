package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.io.UncheckedIOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509TrustManager;

/** Creates the TLS contexts for certificates. Called under the lock of ProxyServer. */
final class CertificateContextFactory {
    /**
     * Session cache size per certificate, at about 1 KiB per session. It is only needed for clients without session
     * tickets, which are rare.
     */
    static final int MAX_SESSIONS = 1000;

    /**
     * Session cache size for TLS contexts that ask for client certificates. It is small because each cached session
     * keeps the client's certificate chain in memory.
     */
    private static final int MAX_SESSIONS_WITH_CHAINS = 8;

    /** Initial size of the buffer for data that the engine sends by itself: alerts and handshake messages. */
    private static final int BIO_BYTES = 256;

    private final TlsLibrary engine;
    private final TicketKeys tickets;

    CertificateContextFactory(TlsLibrary engine, TicketKeys tickets) {
        this.engine = engine;
        this.tickets = tickets;
    }

    /**
     * Gives a TLS context the current keys for encrypting session tickets. Has no effect with the JDK's TLS
     * implementation.
     */
    void renewTicketKeys(SslContext context) {
        if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setTicketKeys(tickets.keys());
        }
    }

    /**
     * Creates the context for a certificate.
     *
     * @param protocols application protocols (ALPN), in order of preference
     */
    SslContext context(CertificateSpec certificate, List<String> protocols) throws SSLException {
        SslContext context = build(builder(certificate, protocols).sessionCacheSize(MAX_SESSIONS));
        renewTicketKeys(context);
        return context;
    }

    /**
     * Creates a context that requests client certificates. May be called from any thread.
     *
     * <p>The context does not use the shared session ticket keys. Otherwise, a client could skip the certificate
     * request by resuming a session from another context.
     */
    SslContext askingContext(CertificateSpec certificate, List<String> protocols) {
        SslContextBuilder builder = builder(certificate, protocols)
                .clientAuth(ClientAuth.OPTIONAL)
                .sessionCacheSize(MAX_SESSIONS_WITH_CHAINS);
        if (engine == TlsLibrary.OPENSSL) {
            builder.option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, ClientCertificate.MAX_CHAIN_BYTES);
        }
        try {
            return build(builder);
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Creates the context for a certificate that was issued on demand. May be called from any thread, and therefore does
     * not use the shared session ticket keys.
     */
    SslContext onDemandContext(CertificateSpec certificate, List<String> protocols) {
        try {
            return build(builder(certificate, protocols).sessionCacheSize(OnDemandCertificates.MAX_SESSIONS));
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    private SslContextBuilder builder(CertificateSpec certificate, List<String> protocols) {
        KeyManagerFactory keys = SingleKeyManager.factory(certificate);
        if (engine == TlsLibrary.OPENSSL) {
            // Cache the parsed key, which would otherwise be parsed again for each handshake.
            keys = new OpenSslCachingX509KeyManagerFactory(keys);
        }
        SslContextBuilder builder = SslContextBuilder.forServer(keys)
                .sslProvider(engine.provider())
                .trustManager(new DeferredTrust())
                .sessionTimeout(TicketKeys.ROTATION.toSeconds());
        return TlsParameters.apply(builder, engine, protocols);
    }

    private static SslContext build(SslContextBuilder builder) throws SSLException {
        SslContext context = builder.build();
        if (context instanceof ReferenceCountedOpenSslContext open) {
            open.setBioNonApplicationBufferSize(BIO_BYTES);
        }
        return context;
    }

    /**
     * A trust manager that postpones the validation of client certificates. Each application has its own CAs, and the
     * application is not yet known during the TLS handshake. The handshake therefore checks only the size of the chain,
     * and {@link ClientCertificate} validates it once a request has been routed.
     *
     * <p>TLS contexts that never request client certificates use this class as a placeholder, because the JDK's default
     * trust manager would waste time loading its CAs.
     */
    static final class DeferredTrust implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
            if (chain.length > ClientCertificate.MAX_CHAIN
                    || ClientCertificate.bytes(chain) > ClientCertificate.MAX_CHAIN_BYTES) {
                throw new CertificateException("the client's chain is too long");
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
            throw new CertificateException("server certificates are not supported here");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
