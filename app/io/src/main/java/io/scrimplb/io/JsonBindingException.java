package io.scrimplb.io;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when {@link JsonBinding} cannot convert a JSON value to the requested type. A typical message is {@code
 * entries[2].name: must be a string}.
 *
 * <p>The message normally omits the offending value. However, if a record's constructor rejected the value, the
 * constructor's own message is included and may reveal it.
 */
public final class JsonBindingException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String field;
    private final String detail;

    private JsonBindingException(String field, String detail, @Nullable Throwable cause) {
        super((field.isEmpty() ? "" : field + ": ") + detail, cause);
        this.field = field;
        this.detail = detail;
    }

    static JsonBindingException missing() {
        return new JsonBindingException("", "is missing", null);
    }

    static JsonBindingException wrongType(String expected) {
        return new JsonBindingException("", "must be " + expected, null);
    }

    static JsonBindingException invalid(String reason, @Nullable Throwable cause) {
        return new JsonBindingException("", reason, cause);
    }

    /**
     * Returns a copy with {@code parent} prepended to the field's path, so that {@code name} becomes {@code
     * entry.name}, for example.
     */
    JsonBindingException withParent(String parent) {
        String separator = field.isEmpty() || field.startsWith("[") ? "" : ".";
        return new JsonBindingException(parent + separator + field, detail, getCause());
    }

    /**
     * Does not record a stack trace. Recording one is expensive, and an attacker could trigger this exception
     * repeatedly by sending invalid JSON.
     */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
