package io.scrimplb.app.core.certificates;

import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The certificates and ACME challenges available to the proxy.
 *
 * @param certificates the certificates in order of preference; may be empty
 * @param local the certificates of the local CA, which are never the default for other hosts; absent if there is no
 *     local CA
 * @param challenges the pending ACME challenges
 * @param fallback supplies the self-signed certificate for listeners that have no other certificate. The first call
 *     generates it and is slow, so call it only when needed. Later calls return the same certificate
 */
public record TlsMaterial(
        List<CertificateSpec> certificates,
        Optional<List<CertificateSpec>> local,
        List<ChallengeSpec> challenges,
        Supplier<CertificateSpec> fallback) {
    public TlsMaterial {
        certificates = List.copyOf(certificates);
        challenges = List.copyOf(challenges);
    }
}
