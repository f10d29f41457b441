package io.scrimplb.proxy.http;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** A change to one header field of a message that passes the proxy: sets, adds or removes it. Immutable. */
public final class HeaderEdit {
    private final String name;
    private final boolean replaces;

    /** The new line with its CRLF; empty if there is none. */
    private final byte[] line;

    private HeaderEdit(String name, boolean replaces, byte[] line) {
        this.name = name.toLowerCase(Locale.ROOT);
        this.replaces = replaces;
        this.line = line;
    }

    /**
     * Replaces all lines of a field by one.
     *
     * @throws IllegalArgumentException if the name or the value is not valid, or the proxy writes the field itself
     */
    public static HeaderEdit set(String name, String value) {
        return new HeaderEdit(name, true, line(name, value));
    }

    /** Adds a line to those that there are. See {@link #set}. */
    public static HeaderEdit add(String name, String value) {
        return new HeaderEdit(name, false, line(name, value));
    }

    /** Removes all lines of a field. See {@link #set}. */
    public static HeaderEdit remove(String name) {
        checkName(name);
        return new HeaderEdit(name, true, new byte[0]);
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
                    name + " would be taken literally; write the full name of each header in set, add or remove");
        }
        if (!HeaderField.isEditable(kind(name))) {
            throw new IllegalArgumentException(
                    "the proxy writes the header " + name + " itself where it is needed; leave it out");
        }
    }

    /** The {@link HeaderField} of a name. */
    public static int kind(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        return HeaderField.kind(bytes, 0, bytes.length);
    }

    /** The field's name in lower case. */
    public String name() {
        return name;
    }

    /** Whether it removes the message's own lines with this name. */
    boolean replaces(byte[] b, int nameStart, int nameEnd, boolean anySpelling) {
        return replaces
                && (anySpelling
                        ? HeaderField.isSpellingOf(b, nameStart, nameEnd, name)
                        : Ascii.equals(b, nameStart, nameEnd, name));
    }

    /** Whether it has no effect if {@code later} is applied after it. */
    boolean isUndoneBy(HeaderEdit later) {
        return later.replaces && later.name.equals(name);
    }

    /** Makes the change in a list. */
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

    /** The new line with its CRLF; empty if there is none. Don't change it. */
    public byte[] line() {
        return line;
    }

    /** Index of the colon in {@link #line}. */
    public int nameLength() {
        return name.length();
    }
}
