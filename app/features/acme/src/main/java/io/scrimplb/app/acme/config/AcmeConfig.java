package io.scrimplb.app.acme.config;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.dnsprovider.ChallengeDns;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings for obtaining certificates from an ACME CA.
 *
 * @param agreesToTerms whether the configuration file enables automatic certificates
 * @param email the contact address, if any
 * @param directory the CA's directory URL; empty for Let's Encrypt
 * @param authorityRoots a PEM file with the roots used to verify the CA's TLS certificate; empty to use Java's trust
 *     store
 * @param privateAuthority whether the CA is private; empty to decide by the host of its directory
 * @param dns the provider at which DNS-01 records are created
 * @param dnsHook a program that creates the DNS-01 records instead
 * @param check whether to verify before ordering that the name points to this load balancer
 * @param httpPort the port to which the CA connects for HTTP-01, from 1 to 65535
 * @param externalAccount the credentials for a CA that requires external account binding
 * @param profile the certificate profile to order; empty for the CA's default
 * @param wildcards the wildcard certificates to order in place of the hosts that they cover
 * @param delegatedWildcards further wildcards, whose challenges are delegated to the built-in name server
 */
public record AcmeConfig(
        boolean agreesToTerms,
        Optional<String> email,
        Optional<URI> directory,
        Optional<PemTypes.Authorities> authorityRoots,
        Optional<Boolean> privateAuthority,
        Optional<ChallengeDns.Settings> dns,
        Optional<Path> dnsHook,
        Challenge challenge,
        boolean check,
        int httpPort,
        Optional<ExternalAccount> externalAccount,
        Optional<String> profile,
        List<String> wildcards,
        List<String> delegatedWildcards)
        implements RoutingHints {
    /**
     * Returns the {@code acme} section of the configuration file, or default settings if there is none. A missing
     * section does not mean that ACME is off, because it can also be enabled for the whole cluster in the shared {@code
     * defaults/acme} document.
     */
    public static AcmeConfig of(LoadBalancerConfig config) {
        return config.section(AcmeConfig.class)
                .orElse(new AcmeConfig(
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Challenge.AUTO,
                        true,
                        80,
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        List.of()));
    }

    /** Returns the resolvers for DNS challenges, or an empty list for those of the system. */
    public List<HostPort> resolvers() {
        return dns.map(ChallengeDns.Settings::resolvers).orElse(List.of());
    }

    @Override
    public Optional<TlsConfig.Ordering> certificateOrdering() {
        return Optional.of(new TlsConfig.Ordering(agreesToTerms, email, directory.map(URI::getHost)));
    }

    /**
     * The credentials that bind an ACME account to a customer account at the CA (RFC 8555, 7.3.4).
     *
     * @param hmacKey the secret key in base64url, which {@link #toString} omits
     */
    public record ExternalAccount(String keyId, String hmacKey) {
        @Override
        public String toString() {
            return "ExternalAccount[" + keyId + "]";
        }
    }

    /** How to prove control of a host name. */
    public enum Challenge {
        /**
         * Chooses the challenge type automatically. Wildcard names use DNS-01. Other names try HTTP-01, then
         * TLS-ALPN-01, and then DNS-01 if {@code dns} is configured.
         */
        AUTO,
        /** The CA fetches a file below {@code http://HOST/.well-known/acme-challenge/} (RFC 8555, 8.3). */
        HTTP_01,
        /** The CA connects with the ALPN protocol {@code acme-tls/1} and expects a special certificate (RFC 8737). */
        TLS_ALPN_01,
        /** The CA looks up a TXT record, which is created through {@code dns} or {@code dnsHook} (RFC 8555, 8.4). */
        DNS_01
    }
}
