package io.scrimplb.app.core.store;

import java.util.List;

/**
 * Records how a revision was created. The embedded store needs this to merge concurrent changes key by key. The
 * database store does not save it.
 *
 * <p>For an edit, {@code keys} lists the keys that were explicitly set to the value they already had. A merge must
 * treat them as written, but cannot detect them by comparing revisions.
 *
 * <p>For a conflict, {@code keys} lists the keys that a concurrent change overrode.
 *
 * @param keys JSON pointers (RFC 6901); the empty pointer means the whole document
 */
public record Provenance(Kind kind, List<String> keys) {
    /** An edit that is fully described by its diff against the parent. */
    public static final Provenance EDIT = new Provenance(Kind.EDIT, List.of());

    public static final Provenance MERGE = new Provenance(Kind.MERGE, List.of());

    /**
     * Maximum total length of the keys, so that a revision fits in a message. A longer list is replaced by the pointer
     * to the whole document.
     */
    static final int MAX_KEY_CHARS = 2_000;

    public enum Kind {
        /** A change made by a user or program. */
        EDIT,
        /** A merge of two concurrent revisions. */
        MERGE,
        /**
         * A copy of a revision that lost to a concurrent change in a merge. The copy preserves the overridden values.
         * It never becomes the current revision.
         */
        CONFLICT
    }

    public Provenance {
        boolean fits = keys.stream().mapToInt(key -> key.length() + 1).sum() <= MAX_KEY_CHARS;
        keys = fits ? List.copyOf(keys) : List.of("");
    }
}
