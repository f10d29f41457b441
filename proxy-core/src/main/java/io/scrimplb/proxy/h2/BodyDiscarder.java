package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.transport.loop.LingeringClose;

/**
 * Discards the rest of a request body after the response has already been sent.
 *
 * <p>RFC 9113, 8.1 allows resetting the stream at once, but curl and other clients lose a response that arrives
 * together with a reset. The stream is therefore reset only if the client does not finish its request in time.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class BodyDiscarder {
    /**
     * If a response is sent before the request is complete, the rest of the request body is discarded. The stream is
     * reset after this many discarded bytes. Most clients see the response and stop sending much sooner.
     */
    static final int MAX_BYTES = 32 * 1024 * 1024;

    private boolean begun;
    private long begunNanos;
    private long receivedNanos;
    private long bytes;

    /** Starts discarding. Called when the response completes before the request. */
    public void begin(long nowNanos) {
        begun = true;
        begunNanos = nowNanos;
        receivedNanos = nowNanos;
    }

    public boolean begun() {
        return begun;
    }

    /** Counts discarded data. */
    public void add(int size, long nowNanos) {
        bytes += size;
        receivedNanos = nowNanos;
    }

    /**
     * Returns whether it is time to stop discarding and reset the stream, because the client has sent too much, gone
     * silent or taken too long.
     */
    public boolean over(long nowNanos) {
        return begun
                && (bytes > MAX_BYTES
                        || nowNanos - receivedNanos > LingeringClose.SILENCE_NANOS
                        || nowNanos - begunNanos > LingeringClose.SENDING_NANOS);
    }
}
