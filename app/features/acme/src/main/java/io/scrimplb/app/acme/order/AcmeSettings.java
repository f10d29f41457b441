package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.dnsprovider.ChallengeDns;
import io.scrimplb.app.platform.dnsprovider.Delegation;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Sha256;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The configuration of automatic certificates.
 *
 * @param email the contact address given to the CA, if any
 * @param directory the CA's directory URL (RFC 8555, 7.1.1)
 * @param authorityRoots a PEM file with the root certificates for the CA's HTTPS endpoint; empty for Java's roots
 * @param privateAuthority whether the CA may receive local names and private addresses
 * @param dns returns the solver that creates and removes the DNS records for a host
 * @param challenge how to prove control of a host
 * @param check whether to verify before ordering that the host points to this cluster and responds
 * @param httpPort the port on which the CA fetches HTTP-01 challenges; always 80 for public CAs
 * @param externalAccount the credentials for a CA that requires external account binding
 * @param profile the certificate profile to order; empty for the CA's default
 * @param state the directory for the account, the certificates and the ledger
 */
public record AcmeSettings(
        Optional<String> email,
        URI directory,
        Optional<PemTypes.Authorities> authorityRoots,
        boolean privateAuthority,
        Function<String, Optional<DnsSolver>> dns,
        AcmeConfig.Challenge challenge,
        boolean check,
        int httpPort,
        Optional<AcmeConfig.ExternalAccount> externalAccount,
        Optional<String> profile,
        Path state) {
    /** The directory URL of Let's Encrypt. */
    public static final URI DEFAULT_DIRECTORY = URI.create("https://acme-v02.api.letsencrypt.org/directory");

    /**
     * @param tls the current TLS settings, which must enable automatic certificates
     * @param ownServers supplies this cluster's name servers. It is not called until the first certificate is ordered
     * @param ownProviders returns the provider of a wildcard that does not use {@code acme.dns}; must not block
     * @param isDelegated whether a wildcard's challenges are delegated to {@code ownServers}; must not block
     */
    public static AcmeSettings of(
            AcmeConfig acme,
            TlsConfig tls,
            Supplier<TxtStore> ownServers,
            Function<String, Optional<DnsProvider>> ownProviders,
            Predicate<String> isDelegated) {
        Function<ChallengeDns.Settings, DnsSolver> solver = dns -> new ProviderSolver(ChallengeDns.of(dns, ownServers));
        Optional<DnsSolver> configured =
                acme.dns().map(solver).or(() -> acme.dnsHook().map(DnsHook::new));
        List<HostPort> resolvers = acme.resolvers();
        return new AcmeSettings(
                tls.ordering().email(),
                acme.directory().orElse(DEFAULT_DIRECTORY),
                acme.authorityRoots(),
                isPrivate(acme),
                host -> ownProviders
                        .apply(host)
                        .map(provider -> new ChallengeDns.Settings(Optional.of(provider), Optional.empty(), resolvers))
                        // A solver has an HTTP client with threads, so create it only for an order.
                        .<DnsSolver>map(dns ->
                                (name, value, permitted) -> solver.apply(dns).prepare(name, value, permitted))
                        .or(() -> Optional.of(host)
                                .filter(isDelegated)
                                .map(wildcard -> new DelegationSolver(wildcard, Delegation.of(resolvers, ownServers))))
                        .or(() -> configured),
                acme.challenge(),
                acme.check(),
                acme.httpPort(),
                acme.externalAccount(),
                acme.profile(),
                tls.statePath());
    }

    /**
     * Returns whether challenge records are created through a DNS provider ({@code acme.dns}). A provider supports
     * several TXT values per name, whereas a {@code dns-hook} program might not.
     */
    boolean hasDnsProvider(String host) {
        return dns.apply(host).filter(solver -> !(solver instanceof DnsHook)).isPresent();
    }

    /** Returns whether the configured CA can issue a certificate for a local name. */
    public static boolean canOrderLocal(AcmeConfig acme, String host) {
        boolean dns = acme.dns().isPresent() || acme.dnsHook().isPresent();
        return isPrivate(acme) && WantedCertificates.refusal(host, dns, true).isEmpty();
    }

    /**
     * Returns whether the CA is private. Unless the operator has said so, this requires a host that cannot exist on the
     * internet. Custom roots prove nothing, because a public CA also needs them if Java's trust store is outdated or a
     * firewall intercepts TLS.
     */
    private static boolean isPrivate(AcmeConfig acme) {
        return acme.privateAuthority()
                .orElse(acme.directory()
                        .map(URI::getHost)
                        .filter(AcmeSettings::isPrivateHost)
                        .isPresent());
    }

    private static boolean isPrivateHost(String host) {
        String name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        boolean singleLabel = name.matches("[a-z][a-z0-9-]*");
        return singleLabel
                || CertificateNames.isLocal(name)
                || IpLiteral.parse(name).filter(PrivateAddresses::isPrivate).isPresent();
    }

    /**
     * Returns a unique name for the CA that is safe for file names. It consists of the host and a hash of the directory
     * URL.
     */
    String authorityName() {
        String host = directory.getHost() == null ? "authority" : directory.getHost();
        return host.replaceAll("[^A-Za-z0-9.-]", "_") + "-"
                + Sha256.hex(directory.toString()).substring(0, 8);
    }
}
