package io.scrimplb.app.platform.certificates;

import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.util.List;
import java.util.function.Supplier;

/**
 * The certificates and ACME challenges available to the proxy.
 *
 * @param certificates the certificates in order of preference; may be empty
 * @param hasDefault whether the first certificate is from the configuration file. No other is shown to a client that has
 *     not named its host, because it would reveal the name of a site
 * @param local the certificates of the local CA, which are never the default for other hosts
 * @param localRootPublished whether an operator has fetched the local CA's root, and thereby asked for local HTTPS
 * @param challenges the pending ACME challenges
 * @param fallback supplies the self-signed certificate that is the default otherwise. The first call
 *     generates it and is slow, so call it only when needed. Later calls return the same certificate
 */
public record TlsMaterial(
        List<CertificateSpec> certificates,
        boolean hasDefault,
        List<CertificateSpec> local,
        boolean localRootPublished,
        List<ChallengeSpec> challenges,
        Supplier<CertificateSpec> fallback) {
    public TlsMaterial {
        certificates = List.copyOf(certificates);
        local = List.copyOf(local);
        challenges = List.copyOf(challenges);
    }
}
