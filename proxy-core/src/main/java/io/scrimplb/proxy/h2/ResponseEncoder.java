package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.ResponseHead;
import org.jspecify.annotations.Nullable;

/** Encodes {@link ResponseFields} with HPACK. One per event loop; not thread-safe. */
final class ResponseEncoder {
    private final HpackWriter out = new HpackWriter();

    /**
     * Encodes the head of an interim or final response. The result is valid until the next call.
     *
     * @param edits changes to the application's header; null for none
     */
    EncodedFields head(ResponseHead head, @Nullable HeaderEdits edits) {
        out.begin();
        ResponseFields.writeHead(head, edits, out);
        return new EncodedFields(out.bytes(), out.length(), head.status < 200);
    }

    /**
     * Encodes the response to an extended CONNECT after the endpoint has accepted the upgrade (RFC 8441, 5). The result
     * is valid until the next call.
     */
    EncodedFields upgrade(ResponseHead head) {
        out.begin();
        out.writeStatus(200);
        ResponseFields.writeLines(head, null, out);
        return new EncodedFields(out.bytes(), out.length(), false);
    }

    /**
     * Encodes trailers.
     *
     * @param lines the trailer lines in HTTP/1.1 form, each ending in CRLF
     */
    EncodedFields trailer(byte[] lines) {
        out.begin();
        ResponseFields.writeTrailers(lines, out);
        // The trailers may have to wait behind body data. Copy them, because the shared buffer could be overwritten in
        // the meantime.
        byte[] own = out.toBytes();
        return new EncodedFields(own, own.length, false);
    }
}
