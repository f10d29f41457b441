package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.ResponseHead;
import org.jspecify.annotations.Nullable;

/** Turns response heads and trailers into the fields of HTTP/2 and HTTP/3 (RFC 9113, 8.3.2). One per event loop; not thread-safe. */
public final class ResponseFields {
    /** Receives the fields of a section in order. */
    public interface Sink {
        /** @param code three digits */
        void writeStatus(int code);

        /**
         * Receives one field, whose name and value are ranges of {@code from}. The name may contain upper-case letters.
         * The array is valid only during the call.
         */
        void writeField(byte[] from, int nameStart, int nameEnd, int valueStart, int valueEnd);

        void writeContentLength(long bytes);
    }

    private final ResponseHead local = new ResponseHead();
    private int localEnd;

    /**
     * Writes the head of an interim or final response to a sink.
     *
     * @param edits the edits to the application's headers, or null
     */
    public static void writeHead(ResponseHead head, @Nullable HeaderEdits edits, Sink out) {
        out.writeStatus(head.status);
        writeLines(head, edits, out);
        for (int i = 0; edits != null && i < edits.count(); i++) {
            HeaderEdit edit = edits.get(i);
            if (edit.line().length > 0) {
                HpackWriter.writeLine(edit.line(), 0, edit.nameLength(), out);
            }
        }
        if (head.lines.contentLength != HeaderLines.NO_LENGTH && head.status != 204 && head.status >= 200) {
            out.writeContentLength(head.lines.contentLength);
        }
    }

    static void writeLines(ResponseHead head, @Nullable HeaderEdits edits, Sink out) {
        HeaderLines lines = head.lines;
        byte[] b = head.bytes;
        for (int i = 0; i < lines.count; i++) {
            boolean accept = head.status == 101
                    && Ascii.equals(b, lines.nameStart[i], lines.nameEnd[i], WebSocketKey.ACCEPT_FIELD);
            if (!accept && head.passes(i, edits)) {
                out.writeField(b, lines.nameStart[i], lines.nameEnd[i], lines.valueStart[i], lines.valueEnd[i]);
            }
        }
    }

    /**
     * @param lines the CRLF-terminated trailer lines returned by {@link io.scrimplb.proxy.http.TrailerFields#allowed}
     */
    public static void writeTrailers(byte[] lines, Sink out) {
        int at = 0;
        while (at < lines.length) {
            at = HpackWriter.writeLine(lines, at, HpackWriter.until(lines, at, ':'), out);
        }
    }

    /**
     * Parses the head of a response that the proxy generated itself, such as an error page. The result is valid until
     * the next call.
     *
     * @param reply the response, as returned by {@link io.scrimplb.proxy.http.LocalReply#render}
     */
    public ResponseHead parseLocal(byte[] reply) {
        localEnd = 4;
        while (reply[localEnd - 1] != '\n'
                || reply[localEnd - 2] != '\r'
                || reply[localEnd - 3] != '\n'
                || reply[localEnd - 4] != '\r') {
            localEnd++;
        }
        String fault = local.parse(reply, localEnd);
        if (fault != null) {
            throw new IllegalStateException(fault);
        }
        return local;
    }

    /** Returns the offset of the body in the most recently parsed reply. */
    public int localEnd() {
        return localEnd;
    }
}
