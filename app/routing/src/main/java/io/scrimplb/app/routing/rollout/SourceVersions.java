package io.scrimplb.app.routing.rollout;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The versions of one application that a source defines, such as a file, a Compose service or a lease.
 *
 * @param source identifies the source across edits, restarts and re-created containers. It is not unique, because two
 *     backends may have the same machine name
 * @param process the handle of the member or lease that reports the source
 * @param addresses the addresses of the source's endpoints
 */
public record SourceVersions(String source, String process, List<String> versions, List<String> addresses) {
    public SourceVersions {
        versions = versions.stream().distinct().sorted().toList();
        addresses = addresses.stream().distinct().sorted().toList();
    }

    boolean isSameReporter(SourceVersions other) {
        return source.equals(other.source) && process.equals(other.process);
    }

    /** Orders the earlier reports of this source by how likely it is that this report continues them, best last. */
    Comparator<SourceVersions> resemblance() {
        return Comparator.comparing(this::isSameReporter)
                .thenComparing(earlier -> !Collections.disjoint(addresses, earlier.addresses))
                .thenComparing(earlier -> versions.equals(earlier.versions));
    }
}
