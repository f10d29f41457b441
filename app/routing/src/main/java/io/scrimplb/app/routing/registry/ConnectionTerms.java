package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.CertificateChains;
import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings for connecting to an application's endpoints. If several backends announce the application, the settings
 * of one backend apply to all endpoints.
 *
 * @param authorities the trusted CAs, or empty to use the JDK's trust store
 * @param serverName the name that the endpoint's certificate must match, or empty to use the first exact domain
 * @param insecure whether any certificate is accepted
 * @param hsts the HSTS header to send, if any
 */
record ConnectionTerms(
        List<X509Certificate> authorities,
        Optional<String> serverName,
        boolean insecure,
        ProxyProtocol proxyProtocol,
        Optional<HstsSpec> hsts) {
    static final ConnectionTerms DEFAULT =
            new ConnectionTerms(List.of(), Optional.empty(), false, ProxyProtocol.NONE, Optional.empty());

    ConnectionTerms {
        authorities = List.copyOf(authorities);
    }

    /**
     * Parses the options of an announced application.
     *
     * @throws PemException if the CA certificates cannot be parsed. The endpoint must not be used in that case, because
     *     its certificate could not be verified against them
     */
    static ConnectionTerms of(ApplicationOptions options) throws PemException {
        if (options.equals(ApplicationOptions.NONE)) {
            return DEFAULT;
        }
        ApplicationOptions.BackendTls tls = options.backendTls();
        String ca = tls == null ? null : tls.ca();
        ApplicationOptions.Hsts hsts = options.hsts();
        return new ConnectionTerms(
                ca == null ? List.of() : CertificateChains.authorities(ca),
                Optional.ofNullable(tls == null ? null : tls.serverName()),
                tls != null && tls.insecure(),
                proxyProtocol(options.proxyProtocol()),
                Optional.ofNullable(
                        hsts == null
                                ? null
                                : new HstsSpec(Duration.ofSeconds(hsts.maxAgeSeconds()), hsts.includeSubdomains())));
    }

    private static ProxyProtocol proxyProtocol(ApplicationOptions.@Nullable ProxyProtocol version) {
        return version == null
                ? ProxyProtocol.NONE
                : version == ApplicationOptions.ProxyProtocol.V1 ? ProxyProtocol.V1 : ProxyProtocol.V2;
    }

    /** Returns a copy whose HSTS header omits {@code includeSubDomains}. */
    ConnectionTerms withoutSubdomains() {
        return new ConnectionTerms(
                authorities,
                serverName,
                insecure,
                proxyProtocol,
                hsts.map(header -> new HstsSpec(header.maxAge(), false)));
    }

    /** @param domain the default server name, or empty to use the endpoint's address */
    ConnectionSpec toSpec(ApplicationProtocol protocol, Optional<String> domain) {
        EndpointTlsSpec tls = protocol == ApplicationProtocol.HTTPS
                ? new EndpointTlsSpec(authorities, serverName.or(() -> domain), insecure)
                : EndpointTlsSpec.DEFAULT;
        return new ConnectionSpec(
                switch (protocol) {
                    case HTTP -> EndpointProtocol.HTTP;
                    case HTTPS -> EndpointProtocol.HTTPS;
                    case H2C -> EndpointProtocol.H2C;
                    case TCP, TLS, UDP -> EndpointProtocol.RAW;
                },
                tls,
                proxyProtocol);
    }
}
