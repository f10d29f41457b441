package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.transport.LingeringClose;

/**
 * Discards the rest of a request that was answered before its end. The stream is reset only after a while (RFC 9113, 8.1),
 * because curl and others lose the response if the reset arrives together with it. A client that ends its request in time gets
 * no reset. Times are {@link System#nanoTime()}; not thread-safe.
 */
public final class BodyDiscarder {
    /**
     * Bytes to discard at most. A client that respects its windows has read the response long before it can send this much. The
     * limit is for clients that read nothing before they have sent everything.
     */
    static final long MAX_BYTES = 32L * 1024 * 1024;

    private boolean begun;
    private long begunNanos;
    private long receivedNanos;
    private long bytes;

    /** The response is complete and the request is not. */
    public void begin(long nowNanos) {
        begun = true;
        begunNanos = nowNanos;
        receivedNanos = nowNanos;
    }

    public boolean begun() {
        return begun;
    }

    /** Data came. */
    public void add(int size, long nowNanos) {
        bytes += size;
        receivedNanos = nowNanos;
    }

    /** Whether the stream may be reset now. */
    public boolean over(long nowNanos) {
        return begun
                && (bytes > MAX_BYTES
                        || nowNanos - receivedNanos > LingeringClose.SILENCE_NANOS
                        || nowNanos - begunNanos > LingeringClose.SENDING_NANOS);
    }
}
