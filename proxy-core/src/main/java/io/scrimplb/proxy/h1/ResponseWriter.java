package io.scrimplb.proxy.h1;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.ResponseHead;
import org.jspecify.annotations.Nullable;

/** Writes response heads for clients. One for each event loop; not thread-safe. */
final class ResponseWriter {
    /**
     * The {@code Upgrade} header is hop-by-hop and is normally stripped. A response with this status keeps it, to tell
     * the client which protocol is required (RFC 9110, 15.5.22).
     */
    private static final int UPGRADE_REQUIRED = 426;

    private static final byte[] VERSION = "HTTP/1.1 ".getBytes(US_ASCII);
    private static final byte[] CLOSE = "Connection: close\r\n".getBytes(US_ASCII);
    private static final byte[] KEEP_ALIVE = "Connection: keep-alive\r\n".getBytes(US_ASCII);
    private static final byte[] CHUNKED = "Transfer-Encoding: chunked\r\n".getBytes(US_ASCII);
    private static final byte[] CONTENT_LENGTH = "Content-Length: ".getBytes(US_ASCII);
    private static final byte[] UPGRADE = "Connection: Upgrade\r\nUpgrade: ".getBytes(US_ASCII);

    private static final byte[] SPACE = {' '};
    private static final int STATUS_DIGITS = 3;

    private final HeadBuffer out = new HeadBuffer();

    enum Persistence {
        /** Keep the connection open. This is the default in HTTP/1.1, so no {@code Connection} header is sent. */
        KEEP,
        /** Keep the connection open and send {@code Connection: keep-alive}, which HTTP/1.0 clients need. */
        KEEP_EXPLICIT,
        CLOSE
    }

    /**
     * Writes the head of a final response. The result is valid until the next call.
     *
     * @param edits changes to the application's header; null for none
     */
    HeadBuffer write(ResponseHead head, Persistence persistence, boolean chunked, @Nullable HeaderEdits edits) {
        start(head, edits);
        if (edits != null) {
            edits.write(out);
        }
        HeaderLines lines = head.lines;
        if (head.status == UPGRADE_REQUIRED) {
            upgrade(head);
        }
        if (lines.contentLength != HeaderLines.NO_LENGTH && head.status != 204) {
            out.put(CONTENT_LENGTH);
            out.putNumber(lines.contentLength);
            out.putCrlf();
        }
        if (chunked) {
            out.put(CHUNKED);
        }
        switch (persistence) {
            case CLOSE -> out.put(CLOSE);
            case KEEP_EXPLICIT -> out.put(KEEP_ALIVE);
            case KEEP -> {}
        }
        out.putCrlf();
        return out;
    }

    /** Writes the head of an interim response (1xx), 101 included. The result is valid until the next call. */
    HeadBuffer writeInterim(ResponseHead head) {
        start(head, null);
        if (head.status == 101) {
            upgrade(head);
        }
        out.putCrlf();
        return out;
    }

    private void upgrade(ResponseHead head) {
        if (head.upgradeLine >= 0) {
            out.put(UPGRADE);
            out.put(head.bytes, head.lines.valueStart[head.upgradeLine], head.lines.valueEnd[head.upgradeLine]);
            out.putCrlf();
        }
    }

    private void start(ResponseHead head, @Nullable HeaderEdits edits) {
        out.clear();
        out.put(VERSION);
        out.put(head.bytes, head.statusStart, head.statusEnd);
        if (head.statusEnd - head.statusStart == STATUS_DIGITS) {
            // A space must follow the status code even if there is no reason phrase (RFC 9112, 4).
            out.put(SPACE);
        }
        out.putCrlf();
        HeaderLines lines = head.lines;
        int runStart = -1;
        int runEnd = -1;
        for (int i = 0; i < lines.count; i++) {
            if (head.passes(i, edits)) {
                if (runStart < 0) {
                    runStart = lines.nameStart[i];
                }
                runEnd = lines.lineEnd(i);
            } else if (runStart >= 0) {
                out.put(head.bytes, runStart, runEnd);
                runStart = -1;
            }
        }
        if (runStart >= 0) {
            out.put(head.bytes, runStart, runEnd);
        }
    }
}
