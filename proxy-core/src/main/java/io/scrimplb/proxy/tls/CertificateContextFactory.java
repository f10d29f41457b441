package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509TrustManager;

/** Creates the TLS contexts for certificates. Called under the lock of ProxyServer. */
final class CertificateContextFactory {
    /**
     * Sessions per certificate that are stored for clients without session tickets, about 1 KiB each. All common clients use
     * tickets.
     */
    private static final int MAX_SESSIONS = 1000;

    /** Initial size of the buffer for data that the engine sends by itself: alerts and handshake messages. */
    private static final int BIO_BYTES = 256;

    private final TlsLibrary engine;
    private final TicketKeys tickets;

    CertificateContextFactory(TlsLibrary engine, TicketKeys tickets) {
        this.engine = engine;
        this.tickets = tickets;
    }

    /** Sets the current ticket keys. */
    void renewTicketKeys(SslContext context) {
        if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setTicketKeys(tickets.keys());
        }
    }

    /**
     * Creates the context for a certificate.
     *
     * @param spoken application protocols (ALPN), in order of preference
     */
    SslContext context(CertificateSpec certificate, List<String> spoken) throws SSLException {
        KeyManagerFactory keys = SingleKeyManager.factory(certificate);
        if (engine == TlsLibrary.OPENSSL) {
            // Without the cache, the key is parsed again for each handshake.
            keys = new OpenSslCachingX509KeyManagerFactory(keys);
        }
        SslContextBuilder builder = SslContextBuilder.forServer(keys)
                .sslProvider(engine.provider())
                .trustManager(new TrustNobody())
                .sessionCacheSize(MAX_SESSIONS)
                .sessionTimeout(TicketKeys.ROTATION.toSeconds());
        SslContext context = TlsParameters.apply(builder, engine, spoken).build();
        if (context instanceof ReferenceCountedOpenSslContext open) {
            open.setBioNonApplicationBufferSize(BIO_BYTES);
        }
        renewTicketKeys(context);
        return context;
    }

    /**
     * Trusts no client certificates, because clients are not asked for one. Without it every context would load the JDK's
     * authorities, which takes time and memory.
     */
    private static final class TrustNobody implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
            throw new CertificateException("no certificate was asked for");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
            throw new CertificateException("no server is spoken to");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
