package io.scrimplb.proxy.endpoint;

import java.util.concurrent.TimeUnit;

/**
 * The load of an endpoint's host, as reported by its member.
 *
 * @param cpu the CPU utilization across all cores, from 0 to 1
 * @param cores the number of cores, more than 0
 * @param memory the memory utilization, from 0 to 1
 * @param memoryBytes the total memory, at least 1
 * @param reportedNanos the {@link System#nanoTime()} of the report
 */
public record EndpointLoad(double cpu, double cores, double memory, long memoryBytes, long reportedNanos) {
    /** Age at which a report expires. Members send a report at least every 25 seconds. */
    static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The time of a load that stands for an idle server of a declared size. It never expires. */
    static final long DECLARED = Long.MIN_VALUE;

    /**
     * Returns whether the report is recent enough to use.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public boolean isCurrent(long nowNanos) {
        return reportedNanos == DECLARED || nowNanos - reportedNanos < LIFE_NANOS;
    }
}
