package io.scrimplb.app.routing.lease;

/** An announcement is refused. The message is one line for the caller. */
public final class LeaseException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    LeaseException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /** Whether the same announcement may be accepted later. */
    public boolean isTemporary() {
        return temporary;
    }
}
