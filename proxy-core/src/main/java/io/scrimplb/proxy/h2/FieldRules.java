package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderField;
import org.jspecify.annotations.Nullable;

/**
 * Checks the fields of an HTTP/2 message (RFC 9113, 8.2). A field that passes cannot end a line or begin another one when it is
 * written in HTTP/1.1 form (VU#357312, CVE-2021-31405 and similar).
 */
final class FieldRules {
    private FieldRules() {}

    /** Checks a regular field, which is any but a pseudo-header field. Returns null if it is valid, else the fault. */
    static @Nullable String regular(FieldSection in, int field) {
        int nameStart = in.nameStart[field];
        int nameEnd = in.valueStart[field];
        String fault = name(in.bytes, nameStart, nameEnd);
        if (fault != null) {
            return fault;
        }
        return connectionSpecific(in.bytes, nameStart, nameEnd)
                ? "a connection-specific HTTP/1.x header field"
                : value(in.bytes, nameEnd, in.valueEnd[field]);
    }

    /** Checks the name of a regular field. Returns null if it is valid, else the fault as a constant text. */
    static @Nullable String name(byte[] b, int start, int end) {
        if (start == end) {
            return "a field without a name";
        }
        for (int i = start; i < end; i++) {
            if (b[i] >= 'A' && b[i] <= 'Z') {
                return "a field name in upper case";
            }
            if (!Ascii.isToken(b[i])) {
                return "a field name with a forbidden character";
            }
        }
        return null;
    }

    /** Checks a value. Returns null if it is valid, else the fault as a constant text. */
    static @Nullable String value(byte[] b, int start, int end) {
        for (int i = start; i < end; i++) {
            if (!Ascii.isValue(b[i])) {
                return "a field value with a forbidden character";
            }
        }
        if (end > start && (Ascii.isBlank(b[start]) || Ascii.isBlank(b[end - 1]))) {
            return "a field value that begins or ends with white space";
        }
        return null;
    }

    /** Whether a field belongs to an HTTP/1.x connection, which is forbidden in HTTP/2 (RFC 9113, 8.2.2). */
    private static boolean connectionSpecific(byte[] b, int nameStart, int nameEnd) {
        return switch (nameEnd - nameStart) {
            case 7 -> HeaderField.is(b, nameStart, "upgrade");
            case 10 -> HeaderField.is(b, nameStart, "connection") || HeaderField.is(b, nameStart, "keep-alive");
            case 16 -> HeaderField.is(b, nameStart, "proxy-connection");
            case 17 -> HeaderField.is(b, nameStart, "transfer-encoding");
            default -> false;
        };
    }
}
