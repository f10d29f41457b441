package io.scrimplb.app.model.schema;

/**
 * Thrown if a string is not a valid value of the expected type. The message is a single line that says what is
 * expected.
 */
public final class BadValueException extends Exception {
    private static final long serialVersionUID = 1;
    private final String reason;

    public BadValueException(String reason) {
        super(reason, null, false, false);
        this.reason = reason;
    }

    /** Returns the message, which is never null. */
    public String reason() {
        return reason;
    }
}
