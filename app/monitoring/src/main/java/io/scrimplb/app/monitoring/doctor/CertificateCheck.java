package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * A doctor check that reports the next expiry among the server certificates. The expiry is omitted if any certificate
 * has a known problem. Stateless.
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
            // Report only certificates that are still being ordered. Other certificate issues already appear in the
            // general problem list.
            return certificates.stream()
                    .filter(CertificateStatus::isBeingOrdered)
                    .flatMap(certificate -> certificate.problem().stream())
                    .toList();
        }

        return certificates.stream()
                .filter(certificate -> certificate.notAfter() != null)
                .min(Comparator.comparing(CertificateStatus::notAfter))
                .map(first -> DoctorFinding.CERTIFICATES_VALID.of(
                        first.name(), Duration.between(now, first.notAfter()).toDays()))
                .stream()
                .toList();
    }
}
