package io.scrimplb.proxy.h2;

/**
 * Remembers which recent streams the peer opened and which streams we reset. Not thread-safe.
 *
 * <p>A HEADERS frame on a closed stream is normally a connection error (RFC 9113, 5.1 and 5.1.1). It must be tolerated
 * if we reset the stream, because the peer may not have received our RST_STREAM yet.
 */
final class StreamHistory {
    /** Number of streams tracked. This is a power of two that exceeds the concurrent stream limit. */
    private static final int REMEMBERED = 256;

    private static final int WORD_BITS = 64;

    private final long[] used = new long[REMEMBERED / WORD_BITS];
    private final long[] reset = new long[REMEMBERED / WORD_BITS];
    private int last = -1;

    /** Records that a stream was opened. Stream IDs increase in steps of two. */
    void opened(int streamId) {
        int number = streamId >>> 1;
        for (int skipped = Math.max(last + 1, number - REMEMBERED + 1); skipped < number; skipped++) {
            set(used, skipped, false);
            set(reset, skipped, false);
        }
        set(used, number, true);
        set(reset, number, false);
        last = number;
    }

    /** Records that a stream was reset locally. */
    void reset(int streamId) {
        if (remembers(streamId)) {
            set(reset, streamId >>> 1, true);
        }
    }

    /**
     * Returns whether a stream with this ID was ever opened. Only recent IDs are tracked; older ones are assumed to
     * have been opened.
     */
    boolean wasUsed(int streamId) {
        return !remembers(streamId) || get(used, streamId >>> 1);
    }

    /** Returns true if the stream was reset locally, or is too old to be tracked. */
    boolean wasReset(int streamId) {
        return !remembers(streamId) || get(reset, streamId >>> 1);
    }

    private boolean remembers(int streamId) {
        return last - (streamId >>> 1) < REMEMBERED;
    }

    private static void set(long[] bits, int number, boolean to) {
        int at = number % REMEMBERED;
        long mask = 1L << (at % WORD_BITS);
        if (to) {
            bits[at / WORD_BITS] |= mask;
        } else {
            bits[at / WORD_BITS] &= ~mask;
        }
    }

    private static boolean get(long[] bits, int number) {
        int at = number % REMEMBERED;
        return (bits[at / WORD_BITS] >>> (at % WORD_BITS) & 1) != 0;
    }
}
