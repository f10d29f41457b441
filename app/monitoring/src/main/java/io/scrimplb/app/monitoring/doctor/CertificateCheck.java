package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** Says when the certificates for clients end, if nothing is wrong with them. Stateless. */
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
            // The list of problems has all others.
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
