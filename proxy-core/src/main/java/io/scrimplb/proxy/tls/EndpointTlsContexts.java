package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts for one set of trusted CAs. Upstreams share these contexts to avoid loading the same CAs
 * repeatedly. The garbage collector frees the native memory. Thread-safe.
 */
public final class EndpointTlsContexts {
    /**
     * Maximum number of cached TLS sessions. Each endpoint needs a few sessions. At about 2 KiB per session, the cache
     * takes at most 10 MiB.
     */
    private static final int MAX_SESSIONS = 5000;

    private final EndpointTlsSpec trust;
    private final TrustManager judge;
    private final TlsLibrary library;
    private final SslContext any;
    private final SslContext http1;
    private @Nullable EndpointTlsContexts ofJdk;

    private EndpointTlsContexts(EndpointTlsSpec trust, TrustManager judge, TlsLibrary library) throws SSLException {
        this.trust = trust;
        this.judge = judge;
        this.library = library;
        this.any = context(trust, judge, library, ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1);
        this.http1 = context(trust, judge, library, ApplicationProtocolNames.HTTP_1_1);
    }

    /** Returns the TLS settings, with the server name removed. */
    public EndpointTlsSpec trust() {
        return trust;
    }

    TlsLibrary library() {
        return library;
    }

    /** Returns the context that offers HTTP/1.1, and optionally HTTP/2. */
    SslContext offering(boolean http2) {
        return http2 ? any : http1;
    }

    /** Returns contexts with the same settings for the JDK's library, creating them on first use. */
    synchronized EndpointTlsContexts ofJdk() throws SSLException {
        if (ofJdk == null) {
            ofJdk = new EndpointTlsContexts(trust, judge, TlsLibrary.JDK);
        }
        return ofJdk;
    }

    /**
     * Returns the spec without its server name, for use as a cache key. Upstreams that differ only in server name can
     * share their TLS contexts.
     */
    static EndpointTlsSpec trust(EndpointTlsSpec spec) {
        return new EndpointTlsSpec(spec.authorities(), Optional.empty(), spec.insecure());
    }

    static EndpointTlsContexts of(EndpointTlsSpec trust, TlsLibrary engine)
            throws SSLException, GeneralSecurityException {
        TrustManager judge = trust.insecure()
                ? InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0]
                : EndpointTrust.of(trust.authorities());
        return new EndpointTlsContexts(trust, judge, engine);
    }

    private static SslContext context(EndpointTlsSpec trust, TrustManager judge, TlsLibrary engine, String... protocols)
            throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient()
                .sslProvider(engine == TlsLibrary.OPENSSL ? SslProvider.OPENSSL : SslProvider.JDK)
                .trustManager(judge)
                .endpointIdentificationAlgorithm(trust.insecure() ? null : "HTTPS")
                .sessionCacheSize(MAX_SESSIONS);
        return TlsParameters.applyForEndpoints(builder, engine, List.of(protocols))
                .build();
    }
}
