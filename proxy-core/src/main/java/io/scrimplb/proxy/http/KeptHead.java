package io.scrimplb.proxy.http;

import io.scrimplb.proxy.spec.LimitSpec;
import java.util.Arrays;

/** A copy of a request head that is parsed again only on demand. Instances are reused, and are not thread-safe. */
public final class KeptHead {
    /** A larger buffer is not reused. The heads of browsers are seldom longer. */
    private static final int REUSED_BYTES = 1536;

    private static final byte[] EMPTY = {};

    private byte[] bytes = EMPTY;
    private int length;
    private int lines;
    private int targetStart;
    private int pathStart;

    /** Copies a valid head. */
    public void take(RequestHead head) {
        length = head.length;
        if (bytes.length < length) {
            bytes = new byte[length];
        }
        System.arraycopy(head.bytes, 0, bytes, 0, length);
        lines = head.lines.count;
        targetStart = head.targetStart;
        pathStart = head.pathStart;
    }

    /** Returns a new head with the request line and the headers that were copied last. */
    public RequestHead parse() {
        RequestHead head = new RequestHead();
        LocalReply refusal = head.parse(Arrays.copyOf(bytes, length), length, new LimitSpec(length, lines, 1));
        if (refusal != null) {
            throw new IllegalStateException(refusal.message());
        }
        // Normalising a path moves its start, which the parser cannot know.
        head.targetStart = targetStart;
        head.pathStart = pathStart;
        return head;
    }

    public int heapBytes() {
        return bytes.length;
    }

    public void clear() {
        if (bytes.length > REUSED_BYTES) {
            bytes = EMPTY;
        }
    }
}
