package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An immutable instruction to set, add or remove one header of a forwarded message. */
public final class HeaderEdit {
    private final String name;
    private final boolean replaces;

    /** The header line that this edit adds, including its CRLF. Empty if the edit only removes a header. */
    private final byte[] line;

    /** The response statuses to which this edit is limited, or null if it always applies. */
    private final @Nullable BitSet statuses;

    private HeaderEdit(String name, boolean replaces, byte[] line, @Nullable BitSet statuses) {
        this.name = name.toLowerCase(Locale.ROOT);
        this.replaces = replaces;
        this.line = line;
        this.statuses = statuses;
    }

    /**
     * Returns an edit that replaces all values of a header with one value.
     *
     * @throws IllegalArgumentException if the name or value is invalid, or the header is managed by the proxy
     */
    public static HeaderEdit set(String name, String value) {
        return new HeaderEdit(name, true, line(name, value), null);
    }

    /** Returns an edit that adds a value and keeps any existing values. See {@link #set} for restrictions. */
    public static HeaderEdit add(String name, String value) {
        return new HeaderEdit(name, false, line(name, value), null);
    }

    /** Returns an edit that removes all values of a header. See {@link #set} for restrictions. */
    public static HeaderEdit remove(String name) {
        checkName(name);
        return new HeaderEdit(name, true, new byte[0], null);
    }

    /** Returns a copy that removes the same headers but adds none; see {@link HeaderEdits#replace}. */
    public HeaderEdit withoutValue() {
        return new HeaderEdit(name, replaces, new byte[0], statuses);
    }

    /** Returns a copy that applies only to responses with the given statuses. The set must not be modified afterwards. */
    public HeaderEdit withStatuses(BitSet wanted) {
        return new HeaderEdit(name, replaces, line, wanted);
    }

    boolean dependsOnStatus() {
        return statuses != null;
    }

    public boolean appliesTo(int status) {
        return statuses == null || statuses.get(status);
    }

    private static byte[] line(String name, String value) {
        checkName(name);
        return (new HttpHeader(name, value) + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
    }

    private static void checkName(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        boolean token = bytes.length > 0;
        for (byte b : bytes) {
            token &= Ascii.isToken(b);
        }
        if (!token) {
            throw new IllegalArgumentException("invalid header name: " + name);
        }
        if (name.indexOf('*') >= 0 || "-+^~$%".indexOf(name.charAt(0)) >= 0 || name.indexOf('|') >= 0) {
            throw new IllegalArgumentException(
                    name
                            + " would be taken literally, because patterns and operators are not supported; write the full name of each header in 'set', 'add' or 'remove'");
        }
        if (!HeaderField.isEditable(kind(name))) {
            throw new IllegalArgumentException("the proxy writes the header " + name
                    + " automatically; remove this header from the configuration");
        }
    }

    /** Returns the {@link HeaderField} kind of a header name. */
    public static int kind(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        return HeaderField.kind(bytes, 0, bytes.length);
    }

    /** The field's name in lower case. */
    public String name() {
        return name;
    }

    /** Returns whether this edit removes existing headers with the given name. */
    boolean replaces(byte[] b, int nameStart, int nameEnd, boolean anySpelling) {
        return replaces
                && (anySpelling
                        ? HeaderField.isSpellingOf(b, nameStart, nameEnd, name)
                        : Ascii.equals(b, nameStart, nameEnd, name));
    }

    /** Returns whether the given later edit would undo this edit. */
    boolean isUndoneBy(HeaderEdit later) {
        return later.replaces && later.name.equals(name);
    }

    /** Applies this edit to a list of headers. */
    void applyTo(List<HttpHeader> headers) {
        if (replaces) {
            headers.removeIf(header -> header.is(name));
        }
        if (line.length > 0) {
            String text = new String(line, StandardCharsets.ISO_8859_1);
            headers.add(new HttpHeader(
                    text.substring(0, name.length()),
                    text.substring(name.length() + 1).strip()));
        }
    }

    /**
     * Returns the header line that this edit adds, including its CRLF, or an empty array if the edit only removes a
     * header. The array must not be modified.
     */
    public byte[] line() {
        return line;
    }

    /** Returns the value that this edit adds, or an empty string if it only removes a header. */
    public String value() {
        return line.length == 0
                ? ""
                : new String(line, StandardCharsets.ISO_8859_1)
                        .substring(name.length() + 1)
                        .strip();
    }

    /** Index of the colon in {@link #line}. */
    public int nameLength() {
        return name.length();
    }
}
