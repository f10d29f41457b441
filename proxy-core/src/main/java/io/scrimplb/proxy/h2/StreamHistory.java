package io.scrimplb.proxy.h2;

import java.util.BitSet;

/**
 * Remembers which recent streams the peer opened and which streams we reset. Not thread-safe.
 *
 * <p>A HEADERS frame on a closed stream is normally a connection error (RFC 9113, 5.1 and 5.1.1). It must be tolerated
 * if we reset the stream, because the peer may not have received our RST_STREAM yet.
 */
final class StreamHistory {
    /** Number of streams tracked. This is a power of two that exceeds the concurrent stream limit. */
    private static final int REMEMBERED = 256;

    private final BitSet used = new BitSet(REMEMBERED);
    private final BitSet reset = new BitSet(REMEMBERED);
    private int last = -1;

    /** Records that a stream was opened. Stream IDs increase in steps of two. */
    void opened(int streamId) {
        int number = streamId >>> 1;
        for (int skipped = Math.max(last + 1, number - REMEMBERED + 1); skipped < number; skipped++) {
            used.clear(skipped % REMEMBERED);
            reset.clear(skipped % REMEMBERED);
        }
        used.set(number % REMEMBERED);
        reset.clear(number % REMEMBERED);
        last = number;
    }

    /** Records that a stream was reset locally. */
    void reset(int streamId) {
        if (remembers(streamId)) {
            reset.set((streamId >>> 1) % REMEMBERED);
        }
    }

    /**
     * Returns whether a stream with this ID was ever opened. Only recent IDs are tracked; older ones are assumed to
     * have been opened.
     */
    boolean wasUsed(int streamId) {
        return !remembers(streamId) || used.get((streamId >>> 1) % REMEMBERED);
    }

    /** Returns true if the stream was reset locally, or is too old to be tracked. */
    boolean wasReset(int streamId) {
        return !remembers(streamId) || reset.get((streamId >>> 1) % REMEMBERED);
    }

    private boolean remembers(int streamId) {
        return last - (streamId >>> 1) < REMEMBERED;
    }
}
