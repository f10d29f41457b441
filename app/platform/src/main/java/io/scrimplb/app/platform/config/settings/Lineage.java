package io.scrimplb.app.platform.config.settings;

import java.util.Optional;
import java.util.Set;

/**
 * When a shared document was last written or deleted, and on which revisions that change was based. Revisions are
 * identified by their stamps, in milliseconds since 1970. Immutable.
 *
 * @param stampMillis the stamp of the current revision, or 0 if the store has no record of the document
 * @param ancestors the stamps of the ancestors that the store retains. Absent if the history cannot branch, so that
 *     every earlier revision is an ancestor
 */
public record Lineage(long stampMillis, Optional<Set<Long>> ancestors) {
    /** The lineage of a document of which the store has no record. */
    public static final Lineage NONE = linear(0);

    public Lineage {
        ancestors = ancestors.map(Set::copyOf);
    }

    /** Returns the lineage of a revision in a history that cannot branch, such as that of a database. */
    public static Lineage linear(long stampMillis) {
        return new Lineage(stampMillis, Optional.empty());
    }

    /** Returns whether the revision with the given stamp is known to be an ancestor of the current revision. */
    public boolean descendsFrom(long earlierMillis) {
        return earlierMillis < stampMillis
                && ancestors.map(stamps -> stamps.contains(earlierMillis)).orElse(true);
    }
}
