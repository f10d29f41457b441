package io.scrimplb.app.core.certificates;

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
        @Nullable String sourceProblem,
        @Nullable String expiry) {
    /** What the source says while the first order is on its way, and has not failed. */
    public static final String BEING_ORDERED = "is being ordered";

    public CertificateStatus {
        hosts = List.copyOf(hosts);
    }

    /** What an operator should fix, or that the first order is on its way. */
    public Optional<String> problem() {
        if (sourceProblem != null && expiry != null) {
            return Optional.of(sourceProblem + "; the one in use " + expiry);
        }
        return Optional.ofNullable(sourceProblem == null ? expiry : sourceProblem);
    }

    /** What an operator should fix. */
    public Optional<String> fault() {
        return problem().filter(problem -> !problem.equals(BEING_ORDERED));
    }

    /** That it has expired, expires soon or is not valid yet. */
    public Optional<String> dateProblem() {
        return Optional.ofNullable(expiry);
    }
}
