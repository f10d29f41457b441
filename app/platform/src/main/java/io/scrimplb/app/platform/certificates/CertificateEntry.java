package io.scrimplb.app.platform.certificates;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.util.Optional;

/**
 * An entry in the {@link CertificateRegistry}. An entry can also represent a missing certificate.
 *
 * @param name a file path or host name, for display. Must be unique within its source, and at most {@value
 *     #MAX_NAME_CHARACTERS} visible ASCII characters
 * @param certificate the certificate presented to clients, or empty if there is none. If an attempt to replace a
 *     certificate fails, the old one stays here
 * @param problem what an operator should fix; must not contain secrets. There is no need to report an expired
 *     certificate here, because the registry checks for that
 */
public record CertificateEntry(String name, Optional<CertificateSpec> certificate, Optional<Problem> problem) {
    static final int MAX_NAME_CHARACTERS = 512;

    /** Creates an entry for a certificate that has no problems. */
    public static CertificateEntry of(CertificateSpec certificate) {
        return new CertificateEntry(certificate.name(), Optional.of(certificate), Optional.empty());
    }

    /**
     * Creates an entry for a missing certificate.
     *
     * @param problem the reason why the certificate is missing
     */
    public static CertificateEntry missing(String name, Problem problem) {
        return new CertificateEntry(name, Optional.empty(), Optional.of(problem));
    }
}
