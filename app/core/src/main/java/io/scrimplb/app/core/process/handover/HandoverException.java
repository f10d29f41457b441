package io.scrimplb.app.core.process.handover;

/** The other process did not do what was asked. The message is one line. */
public final class HandoverException extends Exception {
    private static final long serialVersionUID = 1;

    /** What is known about the other process. */
    public enum Kind {
        /** It has died. */
        GONE,
        /** It gave up or refused, and the message has its reason. */
        REFUSED,
        /** It did not answer in time, or not as expected. */
        SILENT
    }

    private final Kind kind;

    HandoverException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** One line, never null. */
    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    public Kind kind() {
        return kind;
    }
}
