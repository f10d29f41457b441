package io.scrimplb.proxy.http;

import java.util.List;
import java.util.Optional;

/**
 * One header line of a request or response.
 *
 * @param name a token (RFC 9110, 5.6.2), in any case
 * @param value one character for each byte (Latin-1), without control characters but tabs; may be empty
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

    /** The value of the first line with this name, whatever its case. */
    public static Optional<String> first(List<HttpHeader> headers, String name) {
        for (HttpHeader header : headers) {
            if (header.is(name)) {
                return Optional.of(header.value);
            }
        }
        return Optional.empty();
    }

    /** Whether it has this name, whatever its case. */
    public boolean is(String otherName) {
        return name.equalsIgnoreCase(otherName);
    }

    /** The line without its CRLF. */
    @Override
    public String toString() {
        return name + ": " + value;
    }
}
