package io.scrimplb.app.model.schema;

/** A text is not a value of the expected type. The message is one line that says what is expected. */
public final class BadValueException extends Exception {
    private static final long serialVersionUID = 1;
    private final String reason;

    public BadValueException(String reason) {
        super(reason, null, false, false);
        this.reason = reason;
    }

    /** The message, which is never null. */
    public String reason() {
        return reason;
    }
}
