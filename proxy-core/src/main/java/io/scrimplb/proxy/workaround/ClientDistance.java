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
    /**
     * A client with a shorter round-trip time than this never gets a larger flow-control window. The initial window
     * already lets it upload at more than 250 Mbit/s, and such short measurements mostly reflect thread scheduling.
     */
    private static final long NEAR_NANOS = 2_000_000;

    /**
     * Controls how many round trips must be measured before a client counts as distant. A short delay needs more
     * measurements, because its cause may be a busy machine rather than distance. The number needed is (this value /
     * round-trip time) squared: 3 at 50 ms, 19 at 20 ms, and 289 at 5 ms.
     */
    private static final double CERTAIN_NANOS = 85_000_000;

    private static final int MIN_ROUNDS = 3;

    private long shortestRoundNanos = Long.MAX_VALUE;
    private long rounds;
    private long roundBeganNanos;
    private long roundBytes;

    /**
     * How many bytes flow control still allowed the client to send when the current round-trip measurement began.
     * Negative before the first measurement.
     */
    private int creditBytes = -1;

    private boolean far;

    /**
     * Records received data, and uses it to measure the client's round-trip time. Each measurement starts by noting the
     * client's remaining flow-control window, and ends when the first byte beyond that window arrives. The client could
     * send that byte only after receiving a WINDOW_UPDATE, so the elapsed time is at least one round trip.
     *
     * @param windowBytes the client's remaining window after this data
     * @param roundTripNanos the connection's round-trip time, or 0 if unknown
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
        return far;
    }
}
