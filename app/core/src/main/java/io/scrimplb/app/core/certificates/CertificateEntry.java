package io.scrimplb.app.core.certificates;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.util.Optional;

/**
 * A certificate on the {@link CertificateRegistry}, or one that is missing there.
 *
 * @param name for status, metrics and log: the path of its file, or its host. Unique within its source, at most
 *     {@value #MAX_NAME_CHARACTERS} characters of visible ASCII
 * @param certificate what clients get; empty if missing. If a replacement fails, the old certificate stays
 * @param problem what an operator should fix, without secrets. The registry itself warns of certificates that
 *     expire
 */
public record CertificateEntry(String name, Optional<CertificateSpec> certificate, Optional<Problem> problem) {
    static final int MAX_NAME_CHARACTERS = 512;

    /** A certificate without problems. */
    public static CertificateEntry of(CertificateSpec certificate) {
        return new CertificateEntry(certificate.name(), Optional.of(certificate), Optional.empty());
    }

    /** @param problem why it is missing */
    public static CertificateEntry missing(String name, Problem problem) {
        return new CertificateEntry(name, Optional.empty(), Optional.of(problem));
    }
}
