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

/**
 * The TLS contexts for one set of trusted CAs. Upstreams share these immutable contexts to avoid loading the same CAs
 * repeatedly. The garbage collector frees the native memory.
 *
 * @param trust the TLS settings, with the server name removed
 * @param any the context that offers HTTP/2 and HTTP/1.1
 * @param http1 the context that offers only HTTP/1.1
 */
public record EndpointTlsContexts(EndpointTlsSpec trust, SslContext any, SslContext http1) {
    /**
     * Maximum number of cached TLS sessions. Each endpoint needs a few sessions. At about 2 KiB per session, the cache
     * takes at most 10 MiB.
     */
    private static final int MAX_SESSIONS = 5000;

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
        return new EndpointTlsContexts(
                trust,
                context(trust, judge, engine, ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1),
                context(trust, judge, engine, ApplicationProtocolNames.HTTP_1_1));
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
