package io.scrimplb.app.core.certificates;

import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A certificate in the status.
 *
 * @param name as in {@link CertificateEntry#name}
 * @param hosts the names and addresses that it covers; empty if it is missing
 * @param notBefore null if it is missing
 * @param notAfter null if it is missing
 * @param sourceProblem what its source reported, such as a file that cannot be read
 * @param expiry that it has expired, expires soon or is not valid yet
 */
public record CertificateStatus(
        String name,
        CertificateSource origin,
        List<String> hosts,
        @Nullable Instant notBefore,
        @Nullable Instant notAfter,
        @Nullable Problem sourceProblem,
        @Nullable Problem expiry) {

    public CertificateStatus {
        hosts = List.copyOf(hosts);
    }

    /** Returns whether the first order is in progress and has not failed. */
    public boolean isBeingOrdered() {
        return sourceProblem != null && sourceProblem.is(CoreProblem.CERTIFICATE_BEING_ORDERED);
    }

    /** Returns what an operator has to fix. The problem of the source, if there is one, is its cause. */
    public Optional<Problem> fault() {
        if (sourceProblem == null || isBeingOrdered()) {
            return Optional.ofNullable(
                    expiry != null && origin == CertificateSource.FILE
                            ? expiry.withCause(CoreProblem.CERTIFICATE_FILE_OUTDATED.about(name))
                            : expiry);
        }
        CoreProblem effect = notAfter == null ? CoreProblem.CERTIFICATE_MISSING : CoreProblem.CERTIFICATE_NOT_REPLACED;
        return Optional.of((expiry == null ? effect.about(name) : expiry).withCause(sourceProblem));
    }

    /** Returns the {@link #fault}, or else a note that the first order is in progress. */
    public Optional<Problem> problem() {
        return isBeingOrdered() ? Optional.ofNullable(sourceProblem) : fault();
    }

    /** That it has expired, expires soon or is not valid yet. */
    public Optional<Problem> dateProblem() {
        return Optional.ofNullable(expiry);
    }
}
