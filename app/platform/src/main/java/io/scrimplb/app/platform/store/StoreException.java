package io.scrimplb.app.platform.store;

/**
 * Thrown if the store rejects a change. Nothing has been changed, unless the kind is {@link Kind#UNKNOWN} or {@link Kind#UNSAVED}. The message
 * is meant for users and has one line per problem.
 */
public final class StoreException extends Exception {
    private static final long serialVersionUID = 1;

    /** The reason for the failure. */
    public enum Kind {
        /** The document is no longer at the expected revision. */
        CHANGED,
        /** The document or the whole configuration would not be valid. */
        INVALID,
        /** A limit on the number or size of documents would be exceeded. */
        LIMIT,

        /** The database cannot be used now. */
        UNAVAILABLE,
        /** The change is in effect, but no load balancer could write it to its disk. */
        UNSAVED,
        /** The store is closed. */
        CLOSED,
        /** The operation timed out, so the change may or may not have been saved. */
        UNKNOWN
    }

    private final Kind kind;

    public StoreException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /**
     * Creates the exception for an attempt to edit an outdated revision.
     *
     * @param by the current revision
     */
    public static StoreException changed(Revision by) {
        return new StoreException(
                Kind.CHANGED,
                by.key() + " was " + (by.content().isPresent() ? "changed" : "deleted") + " by " + by.author() + " at "
                        + by.time() + " (revision " + by.id() + "); read the document again, then repeat your change");
    }

    /** Creates the exception for a change that may or may not have been saved. */
    public static StoreException unknown(DocumentKey key, String why) {
        return new StoreException(
                Kind.UNKNOWN,
                "it is not known whether " + key + " was changed, because " + why
                        + "; read the document again to check");
    }

    /** Creates the exception for a closed store. */
    public static StoreException closed() {
        return new StoreException(Kind.CLOSED, "the load balancer is stopping; try another load balancer");
    }

    public Kind kind() {
        return kind;
    }
}
