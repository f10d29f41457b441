package io.scrimplb.seed.io;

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

    /** The ways in which a value can be wrong. */
    public enum Kind {
        /** A required field is absent or null. */
        MISSING,
        /** The value has the wrong JSON type, or is a number that is out of range. */
        WRONG_TYPE,
        /** The value was refused for another reason, for example by a record's constructor. */
        INVALID
    }

    private final String field;
    private final Kind kind;
    private final String detail;

    private JsonBindingException(String field, Kind kind, String detail, @Nullable Throwable cause) {
        super((field.isEmpty() ? "" : field + ": ") + describe(kind, detail), cause);
        this.field = field;
        this.kind = kind;
        this.detail = detail;
    }

    static JsonBindingException missing() {
        return new JsonBindingException("", Kind.MISSING, "", null);
    }

    static JsonBindingException wrongType(String expected) {
        return new JsonBindingException("", Kind.WRONG_TYPE, expected, null);
    }

    static JsonBindingException invalid(String reason, @Nullable Throwable cause) {
        return new JsonBindingException("", Kind.INVALID, reason, cause);
    }

    private static String describe(Kind kind, String detail) {
        return switch (kind) {
            case MISSING -> "is missing";
            case WRONG_TYPE -> "must be " + detail;
            case INVALID -> detail;
        };
    }

    /** Returns the path of the field, such as {@code entries[2].name}. It is empty if the whole document is wrong. */
    public String field() {
        return field;
    }

    public Kind kind() {
        return kind;
    }

    /**
     * Returns details that depend on the kind of error.
     *
     * <ul>
     * <li>{@link Kind#WRONG_TYPE}: the expected type, such as "a string".
     * <li>{@link Kind#INVALID}: the reason, such as "is not a known value".
     * <li>{@link Kind#MISSING}: an empty string.
     * </ul>
     */
    public String detail() {
        return detail;
    }

    /**
     * Returns a copy with {@code parent} prepended to the field's path, so that {@code name} becomes {@code
     * entry.name}, for example.
     */
    JsonBindingException withParent(String parent) {
        String separator = field.isEmpty() || field.startsWith("[") ? "" : ".";
        return new JsonBindingException(parent + separator + field, kind, detail, getCause());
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
