package io.scrimplb.app.core.certificates;

import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.util.List;
import java.util.function.Supplier;

/**
 * The certificates and challenges that the proxy can use.
 *
 * @param certificates in order of preference; may be empty
 * @param challenges that ACME authorities want to see
 * @param fallback gives a self-signed certificate for a listener without any other, always the same one. The first call
 *     takes some time, so it should only be called if needed
 *
 */
public record TlsMaterial(
        List<CertificateSpec> certificates, List<ChallengeSpec> challenges, Supplier<CertificateSpec> fallback) {
    public TlsMaterial {
        certificates = List.copyOf(certificates);
        challenges = List.copyOf(challenges);
    }
}
