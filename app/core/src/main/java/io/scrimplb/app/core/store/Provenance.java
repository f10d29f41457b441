package io.scrimplb.app.core.store;

import java.util.List;

/**
 * Records how a revision was created, for example by an edit or a merge. Only the embedded store saves this
 * information, which it needs for merging concurrent changes.
 *
 * <p>For an edit, {@code keys} lists the settings that the user set to their existing value, since a diff misses those.
 * For a revision that lost a conflict, {@code keys} lists the settings that were overwritten.
 *
 * @param keys JSON pointers (RFC 6901); the empty pointer means the whole document
 */
public record Provenance(Kind kind, List<String> keys) {
    /** An ordinary edit. Its changes can be found by comparing it with the previous revision. */
    public static final Provenance EDIT = new Provenance(Kind.EDIT, List.of());

    public static final Provenance MERGE = new Provenance(Kind.MERGE, List.of());

    /**
     * Maximum total length of the key names listed in {@code keys}, so that a revision fits in a cluster message. A
     * longer list is replaced with a single entry that stands for the whole document.
     */
    static final int MAX_KEY_CHARS = 2_000;

    public enum Kind {
        /** A change made by a user or program. */
        EDIT,
        /** A merge of two concurrent revisions. */
        MERGE,
        /**
         * A copy of a revision that lost to a concurrent change in a merge. It exists only to preserve the overridden
         * values, and never becomes the current revision itself.
         */
        CONFLICT
    }

    public Provenance {
        boolean fits = keys.stream().mapToInt(key -> key.length() + 1).sum() <= MAX_KEY_CHARS;
        keys = fits ? List.copyOf(keys) : List.of("");
    }
}
