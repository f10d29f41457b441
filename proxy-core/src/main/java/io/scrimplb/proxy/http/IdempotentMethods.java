package io.scrimplb.proxy.http;

import java.util.Arrays;

/**
 * The HTTP methods that are safe to retry (RFC 9110, 9.2.2). These are all methods that the IANA registry lists as safe
 * or idempotent, including WebDAV methods.
 */
final class IdempotentMethods {
    /** The methods indexed by length, with the most common first in each group. */
    private static final String[][] BY_LENGTH = byLength(
            "GET",
            "PUT",
            "ACL",
            "HEAD",
            "BIND",
            "COPY",
            "LINK",
            "MOVE",
            "TRACE",
            "QUERY",
            "LABEL",
            "MERGE",
            "MKCOL",
            "DELETE",
            "REPORT",
            "SEARCH",
            "REBIND",
            "UNBIND",
            "UNLINK",
            "UNLOCK",
            "UPDATE",
            "OPTIONS",
            "CHECKIN",
            "PROPFIND",
            "CHECKOUT",
            "PROPPATCH",
            "MKACTIVITY",
            "MKCALENDAR",
            "ORDERPATCH",
            "UNCHECKOUT",
            "MKWORKSPACE",
            "MKREDIRECTREF",
            "VERSION-CONTROL",
            "BASELINE-CONTROL",
            "UPDATEREDIRECTREF");

    private IdempotentMethods() {}

    /** Returns whether the first {@code length} bytes are the name of an idempotent method. */
    static boolean has(byte[] b, int length) {
        if (length >= BY_LENGTH.length) {
            return false;
        }
        for (String method : BY_LENGTH[length]) {
            if (Ascii.equalsExactly(b, 0, length, method)) {
                return true;
            }
        }
        return false;
    }

    private static String[][] byLength(String... methods) {
        int longest = methods[methods.length - 1].length();
        String[][] all = new String[longest + 1][];
        for (int length = 0; length <= longest; length++) {
            int wanted = length;
            all[length] = Arrays.stream(methods)
                    .filter(method -> method.length() == wanted)
                    .toArray(String[]::new);
        }
        return all;
    }
}
