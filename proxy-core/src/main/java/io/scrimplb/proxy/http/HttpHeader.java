package io.scrimplb.proxy.http;

import java.util.List;
import java.util.Optional;

/**
 * One header of a request or response.
 *
 * @param name a token (RFC 9110, 5.6.2), in upper or lower case
 * @param value a Latin-1 string with no control characters except tabs; may be empty
 */
public record HttpHeader(String name, String value) {
    private static final char MAX_LATIN_1 = 0xff;

    /** @throws IllegalArgumentException if the name or the value is not valid, for example because of a line break */
    public HttpHeader {
        boolean token = !name.isEmpty();
        for (int i = 0; i < name.length(); i++) {
            token &= name.charAt(i) <= MAX_LATIN_1 && Ascii.isToken((byte) name.charAt(i));
        }
        if (!token) {
            throw new IllegalArgumentException("invalid header name: " + name);
        }
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) > MAX_LATIN_1) {
                throw new IllegalArgumentException("the value of " + name + " is not Latin-1");
            }
            if (!Ascii.isValue((byte) value.charAt(i))) {
                throw new IllegalArgumentException("the value of " + name + " has a control character");
            }
        }
    }

    /** Returns the value of the first header with the given name, ignoring case. */
    public static Optional<String> first(List<HttpHeader> headers, String name) {
        int index = HeaderList.find(headers, name, 0);
        return index < 0 ? Optional.empty() : Optional.of(headers.get(index).value);
    }

    /** Returns whether this header has the given name, ignoring case. */
    public boolean is(String otherName) {
        return name.equalsIgnoreCase(otherName);
    }

    /** The line without its CRLF. */
    @Override
    public String toString() {
        return name + ": " + value;
    }
}
