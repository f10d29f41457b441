package io.scrimplb.app.routing.lease;

/** Thrown when an announcement is rejected. The message is a single line intended for the API client. */
public final class LeaseException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    LeaseException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /** Returns whether a retry of the same announcement may succeed. */
    public boolean isTemporary() {
        return temporary;
    }
}
