package io.scrimplb.app.core.store;

import java.util.List;

/**
 * How a revision came about, as far as the embedded store needs that to merge by key. The database does not keep it.
 *
 * @param keys JSON pointers (RFC 6901), where the empty one means the whole document. Of an edit: the values that it sets although they
 *     were so before, which no comparison with its parent can show. Of a conflict: the values that have lost
 */
public record Provenance(Kind kind, List<String> keys) {
    /** An edit that says no more than what it changes. */
    public static final Provenance EDIT = new Provenance(Kind.EDIT, List.of());

    public static final Provenance MERGE = new Provenance(Kind.MERGE, List.of());

    /** Characters of all keys together, so that a revision fits into a message. With more, the whole document is meant. */
    static final int MAX_KEY_CHARS = 2_000;

    public enum Kind {
        /** Somebody has changed the document. */
        EDIT,
        /** It joins two revisions that were made without knowledge of each other. */
        MERGE,
        /** A copy of its parent that stands for the values which have lost in a merge. It is never the current revision. */
        CONFLICT
    }

    public Provenance {
        boolean fits = keys.stream().mapToInt(key -> key.length() + 1).sum() <= MAX_KEY_CHARS;
        keys = fits ? List.copyOf(keys) : List.of("");
    }
}
