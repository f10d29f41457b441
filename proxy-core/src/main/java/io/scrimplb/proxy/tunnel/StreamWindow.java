package io.scrimplb.proxy.tunnel;

import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.concurrent.TimeUnit;

/**
 * How many bytes of a stream may be on their way. They end up in memory if the reader stalls, so the window begins small. It doubles
 * while it is what limits the stream: when a whole window is read within two round trips, as in Chromium's QUIC ("Flow control in QUIC",
 * 2016, auto-tuning). Used on the thread of the tunnels.
 */
final class StreamWindow {
    static final int FIRST_BYTES = 64 * 1024;

    /** Enough for 300 Mbit/s at 100 ms. */
    static final int MAX_BYTES = 4 * 1024 * 1024;

    /** On a short line, the threads on both sides take longer than the line. */
    private static final long THREADS_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** What all windows of a process may grow by, together. */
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

    /** Its present size. */
    int bytes() {
        return bytes;
    }

    /** Some bytes were read. Returns by how many the window grows. */
    int read(int count, long roundTripNanos, long nowNanos) {
        readBytes += count;
        if (readBytes < bytes || closed) {
            return 0;
        }
        boolean limits = nowNanos - sinceNanos < 2 * (roundTripNanos + THREADS_NANOS);
        readBytes = 0;
        sinceNanos = nowNanos;
        // No stream takes more than it leaves to the others.
        if (!limits || bytes >= MAX_BYTES || 3L * bytes > budget.leftBytes) {
            return 0;
        }
        int more = bytes;
        budget.leftBytes -= more;
        bytes += more;
        return more;
    }

    /** Nothing of the stream is in memory any more. May be called repeatedly. */
    void close() {
        closed = true;
        budget.leftBytes += bytes - FIRST_BYTES;
        bytes = FIRST_BYTES;
    }
}
