package io.scrimplb.app.core.certificates;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.util.Optional;

/**
 * An entry in the {@link CertificateRegistry}, for a certificate that is either available or needed but missing.
 *
 * @param name the file path or host name shown in the status, metrics and log. It is unique within the certificate's
 *     source and has at most {@value #MAX_NAME_CHARACTERS} characters of visible ASCII
 * @param certificate the certificate presented to clients; empty if it is missing. If replacing it failed, this is the
 *     old certificate
 * @param problem what an operator should fix; must not contain secrets. Expiry need not be reported here, because the
 *     registry detects it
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
