package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.core.dnsprovider.ChallengeDns;
import io.scrimplb.app.core.dnsprovider.TxtStore;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The configuration of automatic certificates.
 *
 * @param email contact address for the authority
 * @param directory URL of the authority's directory (RFC 8555, 7.1.1)
 * @param authorityRoots PEM file with the root certificates of the authority's own HTTPS address; empty for a public
 *     authority
 * @param dns creates and removes DNS records
 * @param challenge how to prove that a host is ours
 * @param check whether to check before an order that the host leads to this cluster and answers
 * @param httpPort port on which the authority fetches HTTP-01 challenges; always 80 for public authorities
 * @param state directory for the account, the certificates and the ledger
 */
public record AcmeSettings(
        String email,
        URI directory,
        Optional<Path> authorityRoots,
        Optional<DnsSolver> dns,
        AcmeConfig.Challenge challenge,
        boolean check,
        int httpPort,
        Path state) {
    /** Let's Encrypt. */
    public static final URI DEFAULT_DIRECTORY = URI.create("https://acme-v02.api.letsencrypt.org/directory");

    /**
     * @param tls the settings in force, which must order certificates
     * @param ownServers the name servers of this cluster; not called before the first order
     */
    public static AcmeSettings of(AcmeConfig acme, TlsConfig tls, Supplier<TxtStore> ownServers) {
        return new AcmeSettings(
                tls.ordering().email().orElseThrow(),
                acme.directory().orElse(DEFAULT_DIRECTORY),
                acme.authorityRoots(),
                acme.dns()
                        .<DnsSolver>map(dns -> new ProviderSolver(ChallengeDns.of(dns, ownServers)))
                        .or(() -> acme.dnsHook().map(DnsHook::new)),
                acme.challenge(),
                acme.check(),
                acme.httpPort(),
                tls.statePath());
    }

    /** Whether {@code acme.dns} is set. Unlike a hook, it is known to keep other values of a record. */
    boolean hasDnsProvider() {
        return dns.filter(ProviderSolver.class::isInstance).isPresent();
    }

    /** Whether the authority is the operator's own. Such an authority also signs for names of private networks. */
    boolean hasPrivateAuthority() {
        return authorityRoots.isPresent();
    }

    /**
     * A name for the authority that is unique and can be used in file names: its host and a digest of the whole URL.
     */
    String authorityName() {
        String host = directory.getHost() == null ? "authority" : directory.getHost();
        byte[] digest = JdkCrypto.sha256(directory.toString().getBytes(StandardCharsets.UTF_8));
        return host.replaceAll("[^A-Za-z0-9.-]", "_") + "-"
                + JdkCrypto.hex(digest).substring(0, 8);
    }
}
