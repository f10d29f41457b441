package io.scrimplb.proxy.transport;

/** Measures how long something has made no progress. Times are {@link System#nanoTime()}; not thread-safe. */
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
    public long still(long seen, long nowNanos) {
        return still(seen, 1, nowNanos);
    }

    /** Like {@link #still(long, long)}, but only a change of at least {@code step} counts as progress. */
    long still(long seen, long step, long nowNanos) {
        if (Math.abs(seen - mark) >= step) {
            mark = seen;
            sinceNanos = nowNanos;
        }
        return nowNanos - sinceNanos;
    }
}
