package io.scrimplb.app.core.store;

/** A change was refused, and nothing was changed, except for {@link Kind#UNKNOWN}. The message is one line for people, or one for each problem. */
public final class StoreException extends Exception {
    private static final long serialVersionUID = 1;

    /** Why. */
    public enum Kind {
        /** The document is no longer at the expected revision. */
        CHANGED,
        /** The document or the whole configuration would not be valid. */
        INVALID,
        /** A limit on the number or the size of documents. */
        LIMIT,
        /** The disk is full or cannot be written. */
        DISK,
        /** The database cannot be used now. */
        UNAVAILABLE,
        /** The store is closed. */
        CLOSED,
        /** There was no answer in time, so the change may be saved or not. */
        UNKNOWN
    }

    private final Kind kind;

    public StoreException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** The change is based on another revision than this one, which is the current one. */
    public static StoreException changed(Revision by) {
        return new StoreException(
                Kind.CHANGED,
                by.key() + " was " + (by.content().isPresent() ? "changed" : "deleted") + " by " + by.author() + " at "
                        + by.time() + " (revision " + by.id() + "); read it again, then repeat your change");
    }

    /** A change may be saved or not. */
    public static StoreException unknown(DocumentKey key, String why) {
        return new StoreException(
                Kind.UNKNOWN,
                "it is not known whether " + key + " was changed, because " + why + "; read it again to check");
    }

    /** The store is closed. */
    public static StoreException closed() {
        return new StoreException(Kind.CLOSED, "the load balancer is stopping; try another load balancer");
    }

    public Kind kind() {
        return kind;
    }
}
