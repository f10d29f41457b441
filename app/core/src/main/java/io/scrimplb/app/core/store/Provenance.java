package io.scrimplb.app.core.store;

import java.util.List;

/**
 * Records how a revision was created. The embedded store needs this information to merge concurrent changes. The
 * database store does not save it.
 *
 * <p>For an edit, the record lists keys that were written but would not show up in a diff. For example, a key may have
 * been set to its existing value. That write must still override an earlier write on another load balancer.
 *
 * <p>For a conflict, the record lists the keys that were overridden by a concurrent change.
 *
 * @param keys JSON pointers (RFC 6901); the empty pointer means the whole document
 */
public record Provenance(Kind kind, List<String> keys) {
    /** An ordinary edit. Its changes can be found by comparing it with the previous revision. */
    public static final Provenance EDIT = new Provenance(Kind.EDIT, List.of());

    public static final Provenance MERGE = new Provenance(Kind.MERGE, List.of());

    /**
     * Maximum total length of the changed keys, so that a revision fits in a message. Beyond this length, the whole
     * document is recorded as changed.
     */
    static final int MAX_KEY_CHARS = 2_000;

    public enum Kind {
        /** A change made by a user or program. */
        EDIT,
        /** A merge of two concurrent revisions. */
        MERGE,
        /**
         * A backup of a revision whose values were overridden in a merge. The backup never becomes the current
         * revision.
         */
        CONFLICT
    }

    public Provenance {
        boolean fits = keys.stream().mapToInt(key -> key.length() + 1).sum() <= MAX_KEY_CHARS;
        keys = fits ? List.copyOf(keys) : List.of("");
    }
}
