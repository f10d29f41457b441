package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings for connecting to an application's endpoints. All endpoints of an application share these settings, even
 * if their backends announced different ones.
 *
 * @param tls how to verify an endpoint's certificate. The server name to expect defaults to the rewritten host, or
 *     else to the application's first non-wildcard domain
 * @param hsts the HSTS header to send to clients, if any
 */
record ConnectionTerms(EndpointTlsSpec tls, ProxyProtocol proxyProtocol, Optional<HstsSpec> hsts) {
    static final ConnectionTerms DEFAULT =
            new ConnectionTerms(EndpointTlsSpec.DEFAULT, ProxyProtocol.NONE, Optional.empty());

    /**
     * Parses the options of an announced application.
     *
     * @throws PemException if the CA certificates cannot be parsed. The endpoint then cannot be verified, and must not
     *     be used
     */
    static ConnectionTerms of(ApplicationOptions options) throws PemException {
        if (options.equals(ApplicationOptions.NONE)) {
            return DEFAULT;
        }
        ApplicationOptions.BackendTls tls = options.backendTls();
        EndpointTlsSpec verification = EndpointTlsSpec.DEFAULT;
        if (tls != null) {
            List<X509Certificate> authorities = tls.ca() == null ? List.of() : CertificateChains.authorities(tls.ca());
            verification = new EndpointTlsSpec(authorities, Optional.ofNullable(tls.serverName()), tls.insecure());
        }
        ApplicationOptions.Hsts hsts = options.hsts();
        return new ConnectionTerms(
                verification,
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
        return new ConnectionTerms(tls, proxyProtocol, hsts.map(header -> new HstsSpec(header.maxAge(), false)));
    }

    /**
     * Returns the host name that the filters give to every request, without its port. Conditional rewrites do not count,
     * because all requests share the connections. Neither does an IP address, which SNI cannot carry (RFC 6066, 3).
     */
    private static Optional<String> rewrittenHost(List<FilterSpec> filters) {
        for (FilterSpec filter : filters) {
            if (filter instanceof RewriteSpec rewrite && !rewrite.host().isEmpty()) {
                String host = rewrite.hostWithoutPort();
                return host.matches("[0-9.]+|\\[.*") ? Optional.empty() : Optional.of(host);
            }
        }
        return Optional.empty();
    }

    /** @param domain the server name if the filters rewrite no host, or empty to use the endpoint's address */
    ConnectionSpec toSpec(ApplicationProtocol protocol, Optional<String> domain, List<FilterSpec> filters) {
        EndpointTlsSpec verification = protocol == ApplicationProtocol.HTTPS
                ? new EndpointTlsSpec(
                        tls.authorities(),
                        tls.serverName().or(() -> rewrittenHost(filters)).or(() -> domain),
                        tls.insecure())
                : EndpointTlsSpec.DEFAULT;
        return new ConnectionSpec(
                switch (protocol) {
                    case HTTP -> EndpointProtocol.HTTP;
                    case HTTPS -> EndpointProtocol.HTTPS;
                    case H2C -> EndpointProtocol.H2C;
                    case TCP, TLS, UDP -> EndpointProtocol.RAW;
                },
                verification,
                proxyProtocol);
    }
}
