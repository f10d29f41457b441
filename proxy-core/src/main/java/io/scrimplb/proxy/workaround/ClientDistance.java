package io.scrimplb.proxy.workaround;

/**
 * Decides whether an uploading client is so far away that it needs a larger flow-control window than the initial one.
 *
 * <p>The window is not simply made large for everybody because of a bug in libcurl 7.88, which ships with Debian 12: it
 * may send data twice if a write fills its socket buffer. That happens with a large window on a connection with low
 * latency, where send buffers stay small.
 *
 * <p>Remove this class when the long-term support of Debian 12 has ended, or when Debian 12 has a libcurl without this
 * bug.
 *
 * <p>Times are {@link System#nanoTime()}. Not thread-safe.
 */
public final class ClientDistance {
    /** With a shorter round trip, the first window allows more than 250 Mbit/s, and measurements show mostly scheduling. */
    private static final long NEAR_NANOS = 2_000_000;

    /**
     * A busy machine looks like distance, and the shorter the delay, the longer it may do so. A delay counts after (this / delay)
     * squared rounds: 3 of 50 ms, 19 of 20 ms, or 289 of 5 ms.
     */
    private static final double CERTAIN_NANOS = 85_000_000;

    private static final int MIN_ROUNDS = 3;

    private long shortestRoundNanos = Long.MAX_VALUE;
    private long rounds;
    private long roundBeganNanos;
    private long roundBytes;

    /** What the client could still send when the round began; negative before the first one. */
    private int creditBytes = -1;

    private boolean far;

    /**
     * Data came. A round ends with the first byte that needed a later WINDOW_UPDATE, so it takes at least a round trip.
     *
     * @param windowBytes what the client may send after this data
     * @param roundTripNanos of the connection; 0 if it is not known
     */
    public void received(int bytes, int windowBytes, long roundTripNanos, long nowNanos) {
        roundBytes += bytes;
        if (roundBytes <= creditBytes) {
            return;
        }
        if (creditBytes >= 0) {
            shortestRoundNanos = Math.min(shortestRoundNanos, nowNanos - roundBeganNanos);
            long delayNanos = Math.min(roundTripNanos, shortestRoundNanos);
            rounds++;
            far = delayNanos >= NEAR_NANOS && rounds >= Math.max(MIN_ROUNDS, Math.pow(CERTAIN_NANOS / delayNanos, 2));
        }
        roundBeganNanos = nowNanos;
        roundBytes = 0;
        creditBytes = windowBytes;
    }

    /** Whether the upload should get a larger window. */
    public boolean isFar() {
        return far;
    }
}
