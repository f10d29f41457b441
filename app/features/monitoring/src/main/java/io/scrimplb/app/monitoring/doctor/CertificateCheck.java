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
import java.util.ArrayList;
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

    /** Maximum number of domains listed in one message. */
    private static final int MAX_LISTED = 10;

    private CertificateCheck() {}

    static List<Problem> run(List<CertificateStatus> certificates, Instant now) {
        if (certificates.isEmpty()) {
            return List.of(DoctorFinding.NO_CERTIFICATES.of());
        }
        if (certificates.stream()
                .anyMatch(certificate -> certificate.origin() == CertificateSource.SELF_SIGNED
                        || certificate.fallsBackToLastResort()
                        || certificate.problem().isPresent())) {
            // Report only what is not a problem, because problems are already shown elsewhere.
            List<Problem> findings = new ArrayList<>();
            certificates.stream()
                    .filter(CertificateStatus::isBeingOrdered)
                    .forEach(certificate -> certificate.problem().ifPresent(findings::add));
            List<String> proxied = certificates.stream()
                    .filter(CertificateStatus::fallsBackToLastResort)
                    .map(CertificateStatus::name)
                    .toList();
            if (!proxied.isEmpty()) {
                findings.add(onlyBehindCloudflare(proxied));
            }
            return findings;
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
        if (matching.stream().anyMatch(certificate -> isValid(certificate) && !certificate.onlyBehindCloudflare())) {
            return Optional.empty();
        }
        if (matching.stream()
                .anyMatch(certificate -> certificate.fallsBackToLastResort() && !certificate.isBeingOrdered())) {
            return Optional.of(onlyBehindCloudflare(List.of(host)));
        }
        Problem missing = acme || CertificateNames.isLocal(host)
                ? PlatformProblem.CERTIFICATE_BEING_ORDERED.about(host)
                : PlatformProblem.DOMAIN_WITHOUT_CERTIFICATE.of(arg("domains", host));
        return Optional.of(matching.stream()
                .flatMap(certificate -> certificate.problem().stream())
                .findFirst()
                .orElse(missing));
    }

    private static Problem onlyBehindCloudflare(List<String> domains) {
        return DoctorFinding.ONLY_BEHIND_CLOUDFLARE.of(arg("domains", Problem.listed(domains, MAX_LISTED)));
    }

    private static boolean isValid(CertificateStatus certificate) {
        return certificate.notAfter() != null
                && certificate.dateProblem().stream()
                        .allMatch(problem -> problem.is(PlatformProblem.CERTIFICATE_EXPIRING));
    }
}
