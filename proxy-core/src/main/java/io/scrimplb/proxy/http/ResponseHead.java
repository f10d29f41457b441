package io.scrimplb.proxy.http;

import io.scrimplb.proxy.transport.MessageExcerpt;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses a response head (RFC 9112, 4 and 5). Syntax errors are repaired if the meaning is unambiguous, and rejected
 * otherwise.
 *
 * <p>Each event loop reuses one instance for all responses. The fields are offsets into {@link #bytes}, and are valid
 * until the next call to {@link #parse}.
 */
public final class ResponseHead {
    /**
     * Maximum number of header lines in a response. This allows hundreds of cookies, while bounding the quadratic cost
     * of removing hop-by-hop headers.
     */
    public static final int MAX_LINES = 1000;

    private static final byte[] CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    public final HeaderLines lines = new HeaderLines();
    public byte[] bytes = new byte[0];
    private int end;
    public int status;
    public int minorVersion;

    /** Start index of the status code and reason phrase, such as {@code 200 OK}. */
    public int statusStart;

    public int statusEnd;
    public int upgradeLine;

    /** Whether the response requests connection-based authentication; see {@link HeaderField#logsConnectionIn}. */
    public boolean connectionLogin;

    public boolean setsCookie;

    /**
     * Whether the head needed repair or used Transfer-Encoding where it is not allowed. It is then uncertain where the
     * response ends, so the connection must not be reused.
     */
    private boolean ambiguousFraming;

    /**
     * Whether the response arrived over HTTP/2, where the end of the stream marks the end of the body. Set after {@link
     * #parse}.
     */
    public boolean http2;

    /** Whether the HTTP/2 stream ended with the head, so that no body follows. Set after {@link #parse}. */
    public boolean endsStream;

    /**
     * Parses a response head, repairing harmless syntax errors.
     *
     * @return null if the head is valid, otherwise a constant error message
     */
    @Nullable
    public String parse(byte[] head, int length) {
        ambiguousFraming = false;
        String fault = parseStrictly(head, length);
        if (fault == null) {
            return fault;
        }
        byte[] repaired = ResponseRepair.repair(head, length);
        if (repaired == null || parseStrictly(repaired, repaired.length) != null) {
            // The repair failed, and parsing the repaired copy may have overwritten this object's fields. Parse the
            // original again, so that faultyLine() shows what the endpoint really sent.
            return parseStrictly(head, length);
        }
        ambiguousFraming = true;
        return null;
    }

    /** The line that {@link #parse} refused, for the log. */
    public String faultyLine() {
        return MessageExcerpt.ofLine(bytes, lines.faultAt, end);
    }

    private @Nullable String parseStrictly(byte[] head, int length) {
        bytes = head;
        end = length;
        lines.faultAt = 0;
        http2 = false;
        endsStream = false;
        // The protocol name is case-sensitive (RFC 9112, 2.3).
        if (length < 14
                || !Ascii.equalsExactly(head, 0, 7, "HTTP/1.")
                || (head[7] != '0' && head[7] != '1')
                || head[8] != ' ') {
            return "not an HTTP/1.x status line";
        }
        minorVersion = head[7] - '0';
        if (!Ascii.isDigit(head[9]) || !Ascii.isDigit(head[10]) || !Ascii.isDigit(head[11])) {
            return "the status is not three digits";
        }
        status = (head[9] - '0') * 100 + (head[10] - '0') * 10 + (head[11] - '0');
        if (status < 100) {
            return "the status is out of range";
        }
        statusStart = 9;
        int at = 12;
        if (head[at] == ' ') {
            while (Ascii.isValue(head[at])) {
                at++;
            }
        }
        if (head[at] != '\r' || head[at + 1] != '\n') {
            return "the reason phrase contains a control character or a bare CR or LF";
        }
        statusEnd = at;
        String fault = lines.parse(head, at + 2, length, MAX_LINES);
        if (fault != null) {
            return fault;
        }
        if (lines.transferEncodings > 0 && (lines.contentLength != HeaderLines.NO_LENGTH || minorVersion == 0)) {
            // The endpoint has violated the protocol by sending Transfer-Encoding together with Content-Length, or in
            // HTTP/1.0. Read the body according to Transfer-Encoding. We cannot be sure where the endpoint meant the
            // response to end, so do not reuse the connection (RFC 9112, 6.1 and 6.3).
            lines.contentLength = HeaderLines.NO_LENGTH;
            ambiguousFraming = true;
        }
        upgradeLine = -1;
        connectionLogin = false;
        setsCookie = false;
        for (int i = 0; i < lines.count; i++) {
            if (lines.kind[i] == HeaderField.UPGRADE) {
                upgradeLine = i;
            } else if (lines.kind[i] == HeaderField.AUTHENTICATE) {
                connectionLogin |= HeaderField.offersConnectionLogin(head, lines.valueStart[i], lines.valueEnd[i]);
            } else {
                setsCookie |= Ascii.equals(head, lines.nameStart[i], lines.nameEnd[i], "set-cookie");
            }
        }
        return null;
    }

    /** Returns the status code and its reason phrase. */
    public String statusLine() {
        return new String(bytes, statusStart, statusEnd - statusStart, StandardCharsets.ISO_8859_1);
    }

    public String value(int line) {
        int from = lines.valueStart[line];
        return new String(bytes, from, lines.valueEnd[line] - from, StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns whether the header at index {@code line} is copied to the client. Hop-by-hop headers (RFC 9110, 7.6.1)
     * are not copied, and neither are headers that the proxy writes itself, such as {@code Content-Length}.
     *
     * @param edits the header edits, which may remove further headers; null if there are none
     */
    public boolean passes(int line, @Nullable HeaderEdits edits) {
        boolean passes = switch (lines.kind[line]) {
            case HeaderField.HOP_BY_HOP,
                    HeaderField.CONNECTION,
                    HeaderField.CONTENT_LENGTH,
                    HeaderField.TRANSFER_ENCODING,
                    HeaderField.UPGRADE -> false;
            case HeaderField.TRAILER -> lines.chunked || http2;
            default -> true;
        };
        return passes && (edits == null || !edits.drops(bytes, lines.nameStart[line], lines.nameEnd[line]));
    }

    /** Whether the body consists of server-sent events. */
    public boolean isEventStream() {
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(bytes, lines.nameStart[i], lines.nameEnd[i], "content-type")) {
                return Ascii.startsWith(bytes, lines.valueStart[i], lines.valueEnd[i], "text/event-stream");
            }
        }
        return false;
    }

    /** Returns whether the response has a {@code Last-Modified} header, as static files do. */
    public boolean hasLastModified() {
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(bytes, lines.nameStart[i], lines.nameEnd[i], "last-modified")) {
                return true;
            }
        }
        return false;
    }

    /** Whether the response has no body, whatever its header says (RFC 9112, 6.3). */
    public boolean bodiless(boolean answersHead) {
        return answersHead || status == 204 || status == 304 || status < 200;
    }

    /**
     * Marks the body's length as unknown. Call this when changing the body, for example by compressing it. Any trailers
     * are preserved.
     */
    public void dropFraming() {
        http2 |= lines.chunked;
        endsStream = false;
        lines.chunked = false;
        lines.contentLength = HeaderLines.NO_LENGTH;
    }

    /** Makes this the head of {@code 100 Continue}. */
    public void setContinue() {
        parse(CONTINUE, CONTINUE.length);
    }

    /**
     * Initializes this head for a final response that the proxy generates itself.
     *
     * @throws IllegalArgumentException if the head has too many lines
     */
    public void set(EncodedHead encoded) {
        byte[] head = encoded.toBytes();
        String fault = parse(head, head.length);
        if (fault != null) {
            throw new IllegalArgumentException(fault);
        }
    }

    /** Whether the connection can be used for another request. */
    public boolean keepAlive() {
        if (status == 204 && (lines.chunked || lines.contentLength > 0)) {
            // A 204 must not have a body (RFC 9110, 8.6; RFC 9112, 6.1), but these headers announce one. Do not reuse
            // the connection, because that body may still arrive.
            return false;
        }
        if (ambiguousFraming) {
            return false;
        }
        return minorVersion == 1 ? !lines.close : lines.keepAlive && !lines.close;
    }
}
