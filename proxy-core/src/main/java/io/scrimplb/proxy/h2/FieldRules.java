package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderField;
import org.jspecify.annotations.Nullable;

/**
 * Validates HTTP/2 fields (RFC 9113, 8.2). A valid field cannot inject line breaks when it is converted to HTTP/1.1
 * (VU#357312, CVE-2021-31405 and similar).
 */
final class FieldRules {
    private FieldRules() {}

    /** Validates a field that is not a pseudo-header. Returns an error message, or null if it is valid. */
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

    /** Validates the name of a regular field. Returns a constant error message, or null if it is valid. */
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

    /** Validates a field value. Returns a constant error message, or null if it is valid. */
    static @Nullable String value(byte[] b, int start, int end) {
        for (int i = start; i < end; i++) {
            if (!Ascii.isValue(b[i])) {
                return "a field value with a forbidden character";
            }
        }
        return null;
    }

    /**
     * Checks that a value has no white space around it (RFC 9113, 8.2.1). Responses and trailers are exempt, because
     * gRPC servers send error messages such as {@code "no such user: "} unchanged. The white space is harmless there,
     * since it is not part of the value once the field is in HTTP/1.1 form.
     *
     * @return a constant error message, or null if the value is valid
     */
    static @Nullable String unpadded(byte[] b, int start, int end) {
        if (end > start && (Ascii.isBlank(b[start]) || Ascii.isBlank(b[end - 1]))) {
            return "a field value that begins or ends with white space";
        }
        return null;
    }

    /** Returns whether a field is connection-specific, and therefore forbidden in HTTP/2 (RFC 9113, 8.2.2). */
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
