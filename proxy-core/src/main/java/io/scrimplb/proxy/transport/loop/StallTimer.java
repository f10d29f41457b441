package io.scrimplb.proxy.transport.loop;

/**
 * Measures the time since a transfer last made progress. Times are {@link System#nanoTime()} values. Not thread-safe.
 */
public final class StallTimer {
    private long mark;
    private long sinceNanos;

    /** Records progress, or starts the measurement. */
    public void restart(long nowNanos) {
        sinceNanos = nowNanos;
    }

    /**
     * Checks for progress.
     *
     * @param seen a number that changes with progress, such as {@link LingeringClose#pendingMark}
     * @return nanoseconds since the last progress
     */
    public long measureStall(long seen, long nowNanos) {
        return measureStall(seen, 1, nowNanos);
    }

    /**
     * Returns the nanoseconds since the last progress. Progress means that the counter {@code seen} has changed by at
     * least {@code step}.
     */
    long measureStall(long seen, long step, long nowNanos) {
        if (Math.abs(seen - mark) >= step) {
            mark = seen;
            sinceNanos = nowNanos;
        }
        return nowNanos - sinceNanos;
    }
}
