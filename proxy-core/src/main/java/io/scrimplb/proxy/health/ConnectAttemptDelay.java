package io.scrimplb.proxy.health;

/**
 * Estimates how long to wait for a connection before trying another endpoint in parallel, as in Happy Eyeballs (RFC
 * 8305, 5). Thread-safe.
 */
public final class ConnectAttemptDelay {
    /**
     * Minimum time to wait for a connection before trying another endpoint in parallel. It is well above the 50 ms or
     * so needed to connect within a continent. The actual wait can be up to 250 ms longer, because the event loop's
     * timer is coarse.
     */
    static final long MIN_NANOS = 150_000_000L;

    /**
     * Maximum delay before another endpoint is tried in parallel. A cap is needed because the delay is based on the
     * average connect time, which soars when packets are lost.
     */
    static final long MAX_NANOS = 750_000_000L;

    /** The delay as a multiple of the endpoint's typical connect time. */
    static final int FACTOR = 3;

    /**
     * Each new connect time has a weight of 1/8 in the moving average. TCP uses the same weight for round-trip times
     * (RFC 6298, 2).
     */
    private static final int MEMORY = 8;

    private volatile long usualNanos;

    /** Records the time taken to connect, including any TLS handshake. */
    public void connected(long nanos) {
        long usual = usualNanos;
        usualNanos = usual == 0 ? nanos : usual + (nanos - usual) / MEMORY;
    }

    public long nanos() {
        return Math.min(MAX_NANOS, Math.max(MIN_NANOS, FACTOR * usualNanos));
    }
}
