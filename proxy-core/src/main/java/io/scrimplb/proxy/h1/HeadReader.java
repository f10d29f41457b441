package io.scrimplb.proxy.h1;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.LimitSpec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads request heads from the input of one connection, and enforces their limits. */
final class HeadReader {
    /** Maximum number of empty lines ignored before a request line (RFC 9112, 2.2). */
    private static final int MAX_EMPTY_LINES = 4;

    private static final LocalReply NO_REQUEST_LINE = LocalReply.badRequest("invalid data instead of a request line");

    private static final byte[] HTTP2_HEAD = "PRI * HTTP/2.0\r\n\r\n".getBytes(US_ASCII);

    private @Nullable LocalReply refusal;
    private int scanned;
    private int emptyLines;
    private long beginNanos;

    /**
     * Tries to parse a request head from {@code in} into {@code head}. If the head is incomplete, call this again when
     * more input has arrived.
     *
     * @param in the input; after a complete head, it is positioned at the first byte that follows
     * @return whether {@code head} is complete and valid; if not, see {@link #refusal()}
     */
    boolean read(ByteBuf in, H1Resources h1, RequestHead head, LimitSpec limits) {
        refusal = null;
        head.begin();
        if (scanned == 0 && in.isReadable()) {
            beginNanos = h1.loop.now();
        }
        if (!skipEmptyLines(in)) {
            return false;
        }
        int length = Math.min(in.readableBytes(), limits.headerBytes());
        int end = h1.findHead(in, scanned, length);
        byte[] bytes = h1.exchanges.headBytes(length);
        if (end < 0) {
            scanned = length;
            if (length == limits.headerBytes()) {
                refusal = noLineEnd(bytes, length) ? LocalReply.TARGET_TOO_LONG : LocalReply.HEAD_TOO_LARGE;
            }
            return false;
        }
        scanned = 0;
        emptyLines = 0;
        refusal = head.parse(bytes, end, limits);
        in.skipBytes(end);
        return refusal == null;
    }

    /** Returns the error reply if the head was rejected, or null if it is merely incomplete. */
    @Nullable
    LocalReply refusal() {
        return refusal;
    }

    /**
     * Returns whether {@code head}, which the HTTP/1.x parser rejected, is the start of the HTTP/2 connection preface
     * (RFC 9113, 3.4).
     */
    static boolean isHttp2(RequestHead head) {
        byte[] bytes = head.bytes;
        return head.methodIs("PRI")
                && bytes.length >= HTTP2_HEAD.length
                && Arrays.equals(bytes, 0, HTTP2_HEAD.length, HTTP2_HEAD, 0, HTTP2_HEAD.length);
    }

    /** Returns the {@link System#nanoTime()} at which the first byte of the most recent head arrived. */
    long beginNanos() {
        return beginNanos;
    }

    /** Returns true if reading of the next request head has not begun yet. */
    boolean atStart() {
        return scanned == 0;
    }

    /** Skips empty lines before a request line, and returns whether there is input to parse after them. */
    private boolean skipEmptyLines(ByteBuf in) {
        while (scanned == 0 && in.isReadable()) {
            int at = in.readerIndex();
            if (in.getByte(at) != '\r') {
                return true;
            }
            if (in.readableBytes() == 1) {
                return false;
            }
            if (in.getByte(at + 1) != '\n' || ++emptyLines > MAX_EMPTY_LINES) {
                refusal = NO_REQUEST_LINE;
                return false;
            }
            in.skipBytes(2);
        }
        return in.isReadable();
    }

    private static boolean noLineEnd(byte[] bytes, int length) {
        for (int i = 0; i < length; i++) {
            if (bytes[i] == '\n') {
                return false;
            }
        }
        return true;
    }
}
