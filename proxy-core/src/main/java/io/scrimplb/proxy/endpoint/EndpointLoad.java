package io.scrimplb.proxy.endpoint;

import java.util.concurrent.TimeUnit;

/**
 * Load of the host of an endpoint, as its member reported it.
 *
 * @param cpu share of all its cores that is in use, 0 to 1
 * @param cores at least 1
 * @param memory share of its memory that is in use, 0 to 1
 * @param memoryBytes size of its memory, at least 1
 * @param reportedNanos when it was reported, as {@link System#nanoTime()}
 */
public record EndpointLoad(double cpu, int cores, double memory, long memoryBytes, long reportedNanos) {
    /** Age at which a report is not used any more. Members repeat it every 25 s at least. */
    static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * Whether the report may still be used.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public boolean isCurrent(long nowNanos) {
        return nowNanos - reportedNanos < LIFE_NANOS;
    }
}
