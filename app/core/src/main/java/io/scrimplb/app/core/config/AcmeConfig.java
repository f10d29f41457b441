package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.HostPort;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Certificates from an ACME authority.
 *
 * @param email empty while no certificates are ordered
 * @param directory URL of the authority's directory; empty for Let's Encrypt
 * @param agreeToTerms whether the user agrees to the terms of the authority
 * @param authorityRoots PEM file with the root certificates that the TLS certificate of the authority is checked with;
 *     empty for those of Java
 * @param dns where the records of DNS-01 are created
 * @param dnsHook program that creates them instead
 * @param check whether to check before an order that the name leads to this load balancer
 * @param httpPort port to which the authority connects for HTTP-01, 1 to 65535
 */
public record AcmeConfig(
        String email,
        Optional<URI> directory,
        boolean agreeToTerms,
        Optional<Path> authorityRoots,
        Optional<Dns> dns,
        Optional<Path> dnsHook,
        Challenge challenge,
        boolean check,
        int httpPort) {
    /** The same for somebody who agrees to the terms. */
    AcmeConfig orderedBy(String address) {
        return new AcmeConfig(address, directory, true, authorityRoots, dns, dnsHook, challenge, check, httpPort);
    }

    /**
     * Where the records of DNS-01 are created.
     *
     * @param provider empty for the name servers of this cluster
     * @param zone the zone of the records below this name; the zones of others are looked up
     * @param resolvers empty for those of the system
     */
    public record Dns(Optional<DnsProvider> provider, Optional<String> zone, List<HostPort> resolvers) {}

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
