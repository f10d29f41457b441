package io.scrimplb.seed.io;

import org.jspecify.annotations.Nullable;

/**
 * A JSON value does not fit the type that {@link JsonBinding} was asked to read. The message names the field, as in {@code
 * entries[2].name: must be a string}. It quotes nothing from the document unless a record's constructor does so.
 */
public final class JsonBindingException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String field;
    private final String reason;

    JsonBindingException(String field, String reason, @Nullable Throwable cause) {
        super(field.isEmpty() ? reason : field + ": " + reason, cause);
        this.field = field;
        this.reason = reason;
    }

    /** Returns the path of the field, such as {@code entries[2].name}. It is empty if the whole document is wrong. */
    public String field() {
        return field;
    }

    /** Returns what is wrong, such as {@code must be a string}. */
    public String reason() {
        return reason;
    }

    /** Returns the same error as seen from the enclosing object or array. */
    JsonBindingException withParent(String parent) {
        String separator = field.isEmpty() || field.startsWith("[") ? "" : ".";
        return new JsonBindingException(parent + separator + field, reason, getCause());
    }

    /** Strangers can cause this exception, so it does not pay for a stack trace. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
