package io.scrimplb.io;

import java.util.Optional;

/**
 * The two parts of a text such as {@code example.com:8080}, as they were written. Neither part is validated.
 *
 * @param host the text before the port, including any brackets
 * @param port the text after the colon, or empty if there is no such colon
 */
public record Authority(String host, Optional<String> port) {
    /** Splits {@code host}, {@code host:port}, {@code [v6]} or {@code [v6]:port}. A bare IPv6 address has no port. */
    public static Authority split(String text) {
        int colon = text.lastIndexOf(':');
        boolean hasPort =
                colon >= 0 && (text.startsWith("[") ? text.charAt(colon - 1) == ']' : colon == text.indexOf(':'));
        return hasPort
                ? new Authority(text.substring(0, colon), Optional.of(text.substring(colon + 1)))
                : new Authority(text, Optional.empty());
    }

    /** Returns the host without the brackets around an IPv6 address. */
    public String bareHost() {
        return IpLiteral.withoutBrackets(host);
    }
}
