package io.scrimplb.app.core.store;

import java.util.List;

/**
 * Records how a revision was created. The embedded store needs this to merge concurrent changes key by key. The
 * database store does not save it.
 *
 * <p>For an edit, {@code keys} lists the writes that a diff would miss. For example, setting a weight to 5 when it is
 * already 5 changes nothing, but must still override an earlier write on another load balancer.
 *
 * <p>For a conflict, {@code keys} lists the keys whose values lost to a concurrent change.
 *
 * @param keys JSON pointers (RFC 6901); the empty pointer means the whole document
 */
public record Provenance(Kind kind, List<String> keys) {
    /** An ordinary edit, which wrote exactly the keys that differ from the previous revision. */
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
