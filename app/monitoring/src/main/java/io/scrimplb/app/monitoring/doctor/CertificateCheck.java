package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.certificates.CertificateStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** Says when the certificates for clients end, if nothing is wrong with them. Stateless. */
final class CertificateCheck {
    static final String NAME = "certificates";

    private CertificateCheck() {}

    static List<Diagnosis> run(List<CertificateStatus> certificates, Instant now) {
        if (certificates.isEmpty()) {
            return List.of(Diagnosis.ok(NAME, "there are none; all ports speak plain HTTP, TCP or UDP"));
        }
        if (certificates.stream()
                .anyMatch(one -> one.origin() == CertificateSource.SELF_SIGNED
                        || one.problem().isPresent())) {
            // The list of problems has all others.
            return certificates.stream()
                    .filter(one -> CertificateStatus.BEING_ORDERED.equals(one.sourceProblem()))
                    .map(one -> Diagnosis.unknown(NAME, one.name() + " " + CertificateStatus.BEING_ORDERED))
                    .toList();
        }
        return List.of(Diagnosis.ok(
                NAME,
                (certificates.size() == 1
                                ? "valid, and it covers all domains"
                                : "all " + certificates.size() + " are valid, and they cover all domains")
                        + daysLeft(certificates, now)));
    }

    /** When a person has to look again if nothing renews them. */
    private static String daysLeft(List<CertificateStatus> certificates, Instant now) {
        return certificates.stream()
                .filter(certificate -> certificate.notAfter() != null)
                .min(Comparator.comparing(CertificateStatus::notAfter))
                .map(first -> "; " + (certificates.size() == 1 ? "it" : first.name()) + " ends in "
                        + Duration.between(now, first.notAfter()).toDays() + " days")
                .orElse("");
    }
}
