package io.scrimplb.app.platform.certificates;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes a certificate in the status output.
 *
 * @param name see {@link CertificateEntry#name}
 * @param hosts the covered names and addresses; empty if the certificate is missing
 * @param notBefore the start of validity; null if the certificate is missing
 * @param notAfter the end of validity; null if the certificate is missing
 * @param sourceProblem the problem reported by the source, such as an unreadable file
 * @param expiry a warning that the certificate has expired, expires soon or is not yet valid
 * @param onlyBehindCloudflare whether this is a Cloudflare origin certificate that is a last resort, or a missing
 *     automatic certificate for whose host such a certificate is served
 */
public record CertificateStatus(
        String name,
        CertificateSource origin,
        List<String> hosts,
        @Nullable Instant notBefore,
        @Nullable Instant notAfter,
        @Nullable Problem sourceProblem,
        @Nullable Problem expiry,
        boolean onlyBehindCloudflare) {
    public CertificateStatus {
        hosts = List.copyOf(hosts);
    }

    /** Describes a certificate that has nothing to do with Cloudflare. */
    public CertificateStatus(
            String name,
            CertificateSource origin,
            List<String> hosts,
            @Nullable Instant notBefore,
            @Nullable Instant notAfter,
            @Nullable Problem sourceProblem,
            @Nullable Problem expiry) {
        this(name, origin, hosts, notBefore, notAfter, sourceProblem, expiry, false);
    }

    /** Returns whether this is a missing automatic certificate for which a Cloudflare origin certificate stands in. */
    public boolean fallsBackToLastResort() {
        return onlyBehindCloudflare && notAfter == null;
    }

    /** Returns whether this certificate is being ordered from a CA for the first time, with no failure so far. */
    public boolean isBeingOrdered() {
        return sourceProblem != null && sourceProblem.is(PlatformProblem.CERTIFICATE_BEING_ORDERED);
    }

    /**
     * Returns the problem that an operator has to fix, such as a missing or expired certificate. An error from the
     * certificate's source, such as an unreadable file, is attached as the cause.
     */
    public Optional<Problem> fault() {
        if (sourceProblem == null || isBeingOrdered() || fallsBackToLastResort()) {
            return dateProblem().map(problem -> switch (origin) {
                case FILE -> problem.withCause(PlatformProblem.CERTIFICATE_FILE_OUTDATED.about(name));
                case UPLOADED -> problem.withCause(PlatformProblem.CERTIFICATE_UPLOAD_OUTDATED.about(name));
                default -> problem;
            });
        }
        if (notAfter == null && sourceProblem.is(PlatformProblem.CERTIFICATE_FILE_DENIED)) {
            return Optional.of(sourceProblem);
        }
        PlatformProblem effect =
                notAfter == null ? PlatformProblem.CERTIFICATE_MISSING : PlatformProblem.CERTIFICATE_NOT_REPLACED;
        return Optional.of((expiry == null ? effect.about(name) : expiry).withCause(sourceProblem));
    }

    /**
     * Returns the problem to display for this certificate. A certificate that is being ordered for the first time is
     * expected to be missing, so it gets only an informational notice. Otherwise the result is that of {@link #fault}.
     */
    public Optional<Problem> problem() {
        return isBeingOrdered() ? Optional.ofNullable(sourceProblem) : fault();
    }

    /** Returns a warning if the certificate has expired, expires soon or is not yet valid. */
    public Optional<Problem> dateProblem() {
        return Optional.ofNullable(expiry);
    }
}
