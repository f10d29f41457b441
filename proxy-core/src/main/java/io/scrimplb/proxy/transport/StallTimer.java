package io.scrimplb.proxy.transport;

/** Measures how long something has made no progress. Times are {@link System#nanoTime()}; not thread-safe. */
public final class StallTimer {
    private long mark;
    private long sinceNanos;

    /** There was progress, or the measurement begins. */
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
        if (seen != mark) {
            mark = seen;
            sinceNanos = nowNanos;
        }
        return nowNanos - sinceNanos;
    }
}
