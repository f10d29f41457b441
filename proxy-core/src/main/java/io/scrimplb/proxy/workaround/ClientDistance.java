package io.scrimplb.proxy.workaround;

/**
 * Decides whether an old libcurl is so far away that it needs a larger upload window.
 *
 * <p>Debian 12's libcurl 7.88 may send data twice when its socket buffer fills up. Low-latency clients have small socket
 * buffers, so a large window would trigger the bug. Other clients get large windows at any distance.
 *
 * <p>Remove this class when Debian 12 fixes the bug or reaches the end of its long-term support.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class ClientDistance {
    /**
     * Clients with a round-trip time below 2 ms never get a larger flow-control window. The initial window already lets
     * them upload at over 250 Mbit/s. Besides, such short times cannot be measured reliably.
     */
    private static final long NEAR_NANOS = 2_000_000;

    /**
     * Controls how many measurements must agree before a client counts as high-latency. Short delays need more
     * evidence, because a busy machine can cause them too.
     *
     * <p>The number is {@code (CERTAIN_NANOS / roundTripTime)^2}. For example, a 50 ms round trip needs 3 measurements,
     * and a 5 ms round trip needs 289.
     */
    private static final double CERTAIN_NANOS = 85_000_000;

    /** The stream window that libcurl 7.88 announces in its SETTINGS. */
    private static final int OLD_CURL_WINDOW_BYTES = 32 * 1024 * 1024;

    private static final long FAR_NANOS = 5_000_000;
    private static final int MIN_ROUNDS = 3;

    private long shortestRoundNanos = Long.MAX_VALUE;
    private long rounds;
    private long roundBeganNanos;
    private long roundBytes;

    /**
     * The client's remaining flow-control window at the start of the current round-trip measurement. Negative before
     * the first measurement.
     */
    private int creditBytes = -1;

    private boolean far;
    private final boolean certain;

    /**
     * @param tcpRoundTripNanos the shortest round trip that the kernel has measured, or 0 if unknown. A busy client does
     *     not distort this value, so a long one needs no further evidence. A short one may only reach as far as a relay
     */
    public ClientDistance(long tcpRoundTripNanos) {
        certain = tcpRoundTripNanos >= FAR_NANOS;
    }

    /**
     * Returns whether a client may be libcurl 7.88. The user agent would not tell, because most programs that use the
     * library set their own.
     *
     * @param announcedWindowBytes the client's SETTINGS_INITIAL_WINDOW_SIZE
     */
    public static boolean matters(int announcedWindowBytes) {
        return announcedWindowBytes == OLD_CURL_WINDOW_BYTES;
    }

    /**
     * Records received data and updates the latency estimate. A client can send at most one flow-control window per
     * round trip, so its upload speed hints at its distance.
     *
     * @param windowBytes the client's remaining window after this data
     * @param roundTripNanos the connection's measured round-trip time, or 0 if unknown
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

    /** Returns whether the client is so far away that its upload should get a larger flow-control window. */
    public boolean isFar() {
        return certain || far;
    }
}
