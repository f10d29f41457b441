package io.scrimplb.app.routing.status;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A certificate as the API lists it. The times are null while the certificate has not been obtained.
 *
 * @param note a limit of its use that is no problem
 */
public record CertificateEntry(
        String name,
        String source,
        List<String> hosts,
        @Nullable Instant notBefore,
        @Nullable Instant notAfter,
        Optional<String> problem,
        Optional<String> note) {
    public static CertificateEntry of(CertificateStatus certificate, Optional<Problem> problem) {
        return new CertificateEntry(
                certificate.name(),
                certificate.origin().label(),
                certificate.hosts(),
                certificate.notBefore(),
                certificate.notAfter(),
                problem.map(Problem::details),
                note(certificate));
    }

    private static Optional<String> note(CertificateStatus certificate) {
        if (!certificate.onlyBehindCloudflare()) {
            return Optional.empty();
        }
        Problem order = certificate.fallsBackToLastResort() ? certificate.sourceProblem() : null;
        return Optional.of("Only behind Cloudflare" + (order == null ? "" : ". " + order.details()));
    }
}
