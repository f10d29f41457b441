package io.scrimplb.proxy.telemetry;

/**
 * The time window for recent statistics. Time is divided into equal periods. The window consists of the previous period
 * and the elapsed part of the current one, so its length varies between one and two periods.
 */
public enum RecentPeriod {
    /** For rates: the last 4 to 9 seconds. */
    RATE(32),
    /** For percentiles, which need more requests: the last 34 to 69 seconds. */
    PERCENTILE(35);

    private static final long ORIGIN_NANOS = System.nanoTime();
    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * Base-2 logarithm of the period length in nanoseconds. It lets event loops find the current period with a cheap
     * shift instead of a division.
     */
    private final int shift;

    RecentPeriod(int shift) {
        this.shift = shift;
    }

    /** Returns the sequence number of the period that contains {@code nowNanos}. Periods are numbered from 1. */
    long at(long nowNanos) {
        return ((nowNanos - ORIGIN_NANOS) >> shift) + 1;
    }

    /**
     * Returns the current length of the window in seconds, for computing rates.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public double seconds(long nowNanos) {
        long elapsed = Math.max(1, nowNanos - ORIGIN_NANOS);
        long length = 1L << shift;
        return (elapsed < length ? elapsed : length + elapsed % length) / NANOS_PER_SECOND;
    }
}
