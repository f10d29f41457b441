package io.scrimplb.proxy.h2;

import static io.scrimplb.proxy.h2.HpackWriter.until;

import io.scrimplb.proxy.exchange.OutgoingRequest;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderField;

/**
 * Encodes request heads for endpoints as field sections (RFC 9113, 8.3.1), from their HTTP/1.1 form. One per event loop; not
 * thread-safe.
 */
final class RequestEncoder {
    // Entries of the static table (RFC 7541, appendix A).
    private static final int AUTHORITY = 1;
    private static final int METHOD_GET = 2;
    private static final int METHOD_POST = 3;
    private static final int PATH_SLASH = 4;
    private static final int SCHEME_HTTP = 6;
    private static final int SCHEME_HTTPS = 7;

    private final HpackWriter out = new HpackWriter();

    /**
     * Encodes a request head. The result is valid until the next call.
     *
     * @param secure whether the connection to the endpoint uses TLS
     */
    EncodedFields head(OutgoingRequest request, boolean secure) {
        byte[] b = request.first().array();
        out.begin();
        int methodEnd = until(b, 0, ' ');
        writeMethod(b, methodEnd);
        out.writeIndexed(secure ? SCHEME_HTTPS : SCHEME_HTTP);
        int target = methodEnd + 1;
        int targetEnd = until(b, target, ' ');
        if (targetEnd - target == 1 && b[target] == '/') {
            out.writeIndexed(PATH_SLASH);
        } else {
            out.writeField(PATH_SLASH, b, target, targetEnd);
        }
        int lines = until(b, targetEnd, '\n') + 1;
        writeAuthority(b, lines);
        writeFields(b, lines);
        return new EncodedFields(out.bytes(), out.length(), false);
    }

    private void writeMethod(byte[] b, int end) {
        if (Ascii.equalsExactly(b, 0, end, "GET")) {
            out.writeIndexed(METHOD_GET);
        } else if (Ascii.equalsExactly(b, 0, end, "POST")) {
            out.writeIndexed(METHOD_POST);
        } else {
            out.writeField(METHOD_GET, b, 0, end);
        }
    }

    /**
     * Finds the Host header and writes it as {@code :authority}. This needs a separate pass, because pseudo-headers
     * must precede all other fields.
     */
    private void writeAuthority(byte[] b, int lines) {
        for (int at = lines; b[at] != '\r'; at = until(b, at, '\n') + 1) {
            int colon = until(b, at, ':');
            if (HeaderField.kind(b, at, colon - at) == HeaderField.HOST) {
                out.writeLine(AUTHORITY, b, colon);
                return;
            }
        }
    }

    private void writeFields(byte[] b, int lines) {
        int at = lines;
        while (b[at] != '\r') {
            int colon = until(b, at, ':');
            boolean passes = switch (HeaderField.kind(b, at, colon - at)) {
                // Skip connection-specific fields, which HTTP/2 forbids (RFC 9113, 8.2.2). Host has already been
                // written as :authority.
                case HeaderField.HOST,
                        HeaderField.CONNECTION,
                        HeaderField.TRANSFER_ENCODING,
                        HeaderField.UPGRADE,
                        HeaderField.HOP_BY_HOP -> false;
                default -> true;
            };
            at = passes ? out.writeLine(b, at, colon) : until(b, colon, '\n') + 1;
        }
    }
}
