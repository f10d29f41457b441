package io.scrimplb.app.platform.process.handover;

/** Thrown if the other process fails to complete a step of the handover. The message is a single line. */
public final class HandoverException extends Exception {
    private static final long serialVersionUID = 1;

    /** The way in which the other process failed. */
    public enum Kind {
        /** The other process has died. */
        GONE,
        /** The other process aborted or refused the handover. The message contains its reason. */
        REFUSED,
        /** The other process timed out or sent an unexpected response. */
        SILENT
    }

    private final Kind kind;

    HandoverException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** Returns the one-line message, which is never null. */
    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    public Kind kind() {
        return kind;
    }
}
