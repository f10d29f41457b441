package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.process.PlatformProblem;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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
                .anyMatch(certificate -> certificate.origin() == CertificateSource.SELF_SIGNED
                        || certificate.problem().isPresent())) {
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

    /**
     * Returns why a host has no valid certificate, or empty if it has one.
     *
     * @param acme whether certificates are ordered automatically
     */
    static Optional<Problem> ofHost(String host, List<CertificateStatus> certificates, boolean acme) {
        List<CertificateStatus> matching = certificates.stream()
                .filter(certificate -> certificate.origin() != CertificateSource.SELF_SIGNED)
                .filter(certificate -> CertificateNames.covers(
                        certificate.notAfter() == null ? Set.of(certificate.name()) : Set.copyOf(certificate.hosts()),
                        host))
                .toList();
        if (matching.stream().anyMatch(CertificateCheck::isValid)) {
            return Optional.empty();
        }
        Problem missing = acme || CertificateNames.isLocal(host)
                ? PlatformProblem.CERTIFICATE_BEING_ORDERED.about(host)
                : PlatformProblem.DOMAIN_WITHOUT_CERTIFICATE.of(arg("domains", host));
        return Optional.of(matching.stream()
                .flatMap(certificate -> certificate.problem().stream())
                .findFirst()
                .orElse(missing));
    }

    private static boolean isValid(CertificateStatus certificate) {
        return certificate.notAfter() != null
                && certificate.dateProblem().stream()
                        .allMatch(problem -> problem.is(PlatformProblem.CERTIFICATE_EXPIRING));
    }
}
