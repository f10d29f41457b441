package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * The certificate check of {@code scrimp doctor}. If all server certificates are fine, it reports which will expire
 * first. Stateless.
 */
final class CertificateCheck {
    static final String NAME = "certificates";

    private CertificateCheck() {}

    static List<Problem> run(List<CertificateStatus> certificates, Instant now) {
        if (certificates.isEmpty()) {
            return List.of(DoctorFinding.NO_CERTIFICATES.of());
        }
        if (certificates.stream()
                .anyMatch(one -> one.origin() == CertificateSource.SELF_SIGNED
                        || one.problem().isPresent())) {
            // Report only the certificates that are still being ordered. Other certificate problems are already shown
            // elsewhere.
            return certificates.stream()
                    .filter(CertificateStatus::isBeingOrdered)
                    .flatMap(certificate -> certificate.problem().stream())
                    .toList();
        }

        return certificates.stream()
                .filter(certificate -> certificate.notAfter() != null)
                .min(Comparator.comparing(CertificateStatus::notAfter))
                .map(first -> DoctorFinding.CERTIFICATES_VALID.of(
                        arg("certificate", first.name()),
                        arg("days", Duration.between(now, first.notAfter()).toDays())))
                .stream()
                .toList();
    }
}
