package io.scrimplb.proxy.tunnel;

import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.concurrent.TimeUnit;

/**
 * The flow-control window of a tunnel stream. Confined to the tunnel thread.
 *
 * <p>The window starts small, to limit how much data is buffered for a stalled reader. The size doubles whenever the
 * reader consumes a full window within two round trips. Chromium tunes QUIC the same way ("Flow control in QUIC",
 * 2016).
 */
final class StreamWindow {
    static final int FIRST_BYTES = 64 * 1024;

    /** Maximum window size, enough for 300 Mbit/s at a 100 ms round trip. */
    static final int MAX_BYTES = 4 * 1024 * 1024;

    /**
     * An allowance for thread scheduling delays, added to the measured round-trip time. On a fast link, these delays
     * exceed the network latency.
     */
    private static final long THREADS_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * A memory budget for window growth, shared by all streams. It bounds the extra data that can pile up if readers
     * stall.
     */
    static final class Budget {
        private static final int PART_OF_MEMORY = 8;

        private long leftBytes;

        Budget() {
            this(MemoryBudget.DIRECT_BYTES / PART_OF_MEMORY);
        }

        Budget(long bytes) {
            leftBytes = bytes;
        }
    }

    private final Budget budget;
    private int bytes = FIRST_BYTES;
    private int readBytes;
    private long sinceNanos;
    private boolean closed;

    StreamWindow(Budget budget, long nowNanos) {
        this.budget = budget;
        this.sinceNanos = nowNanos;
    }

    /** Returns the current window size. */
    int bytes() {
        return bytes;
    }

    /**
     * Records that the reader has consumed {@code count} bytes, and doubles the window if it is limiting throughput.
     *
     * @return the number of bytes added to the window, usually 0
     */
    int read(int count, long roundTripNanos, long nowNanos) {
        readBytes += count;
        if (readBytes < bytes || closed) {
            return 0;
        }
        boolean limits = nowNanos - sinceNanos < 2 * (roundTripNanos + THREADS_NANOS);
        readBytes = 0;
        sinceNanos = nowNanos;
        // Double the window only if it limits throughput. Doubling takes "bytes" from the budget that streams share.
        // Require three times that amount, so that enough is left for another stream to grow just as large.
        if (!limits || bytes >= MAX_BYTES || 3L * bytes > budget.leftBytes) {
            return 0;
        }
        int more = bytes;
        budget.leftBytes -= more;
        bytes += more;
        return more;
    }

    /**
     * Shrinks the window to its initial size, and gives the difference back to the shared budget for other streams to
     * use. Call this once the stream has no buffered data. May be called repeatedly.
     */
    void close() {
        closed = true;
        budget.leftBytes += bytes - FIRST_BYTES;
        bytes = FIRST_BYTES;
    }
}
