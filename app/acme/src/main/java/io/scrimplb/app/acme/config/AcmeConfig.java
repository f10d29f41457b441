package io.scrimplb.app.acme.config;

import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.core.dnsprovider.ChallengeDns;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Certificates from an ACME authority.
 *
 * @param email empty unless the file itself turns automatic certificates on
 * @param directory URL of the authority's directory; empty for Let's Encrypt
 * @param authorityRoots PEM file with the root certificates that the TLS certificate of the authority is checked with;
 *     empty for those of Java
 * @param dns where the records of DNS-01 are created
 * @param dnsHook program that creates them instead
 * @param check whether to check before an order that the name leads to this load balancer
 * @param httpPort port to which the authority connects for HTTP-01, 1 to 65535
 */
public record AcmeConfig(
        Optional<String> email,
        Optional<URI> directory,
        Optional<Path> authorityRoots,
        Optional<ChallengeDns.Settings> dns,
        Optional<Path> dnsHook,
        Challenge challenge,
        boolean check,
        int httpPort)
        implements RoutingHints {
    /** Returns the section {@code acme}, or its defaults, with which the document {@code defaults/acme} can order certificates. */
    public static AcmeConfig of(LoadBalancerConfig config) {
        return config.section(AcmeConfig.class)
                .orElse(new AcmeConfig(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Challenge.AUTO,
                        true,
                        80));
    }

    @Override
    public Optional<TlsConfig.Ordering> certificateOrdering() {
        return Optional.of(new TlsConfig.Ordering(email, directory.map(URI::getHost)));
    }

    /** How to prove control of a host name. */
    public enum Challenge {
        /** DNS-01 for wildcards. Otherwise HTTP-01, TLS-ALPN-01 and, with {@code dns}, DNS-01 in turn. */
        AUTO,
        /** A file below {@code http://HOST/.well-known/acme-challenge/} (RFC 8555, 8.3). */
        HTTP_01,
        /** A certificate for connections with {@code acme-tls/1} (RFC 8737). */
        TLS_ALPN_01,
        /** A DNS record, created through {@code dns} or {@code dnsHook} (RFC 8555, 8.4). */
        DNS_01
    }
}
