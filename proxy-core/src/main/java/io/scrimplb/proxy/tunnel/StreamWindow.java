package io.scrimplb.proxy.tunnel;

import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.concurrent.TimeUnit;

/**
 * The flow-control window of a tunnel stream. It starts small, because a full window is buffered in memory if the
 * reader stalls. It doubles whenever a whole window is read within two round trips, as in Chromium's QUIC auto-tuning
 * ("Flow control in QUIC", 2016). Confined to the tunnel thread.
 */
final class StreamWindow {
    static final int FIRST_BYTES = 64 * 1024;

    /** Maximum window size, enough for 300 Mbit/s at a 100 ms round trip. */
    static final int MAX_BYTES = 4 * 1024 * 1024;

    /**
     * Added to the measured round-trip time to allow for thread scheduling at both ends of the tunnel. On a fast link,
     * scheduling takes longer than the network does.
     */
    private static final long THREADS_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * Limits the combined growth of all streams' flow-control windows, and thus the extra memory needed if their
     * readers stall.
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
        // Double the window only if it is the bottleneck, and if the shared budget would still have room for another
        // window of the new size.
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
