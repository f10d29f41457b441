package io.scrimplb.proxy.endpoint;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Estimates an endpoint's CPU and memory use between load reports. Thread-safe.
 *
 * <p>The estimate starts from the last report and is adjusted as requests start and finish. It never drops below the
 * total cost of the requests in flight. That floor is needed because reports miss requests that are queued inside the
 * application.
 */
public final class ExpectedUse {
    private static final double MICROS = 1e6;

    private final AtomicLong microCores = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private volatile long reportedMicroCores;
    private volatile long reportedBytes;

    /** Adds the cost of a new request. Call {@link #end} with the same values when it finishes. */
    public void begin(double cores, long memoryBytes) {
        microCores.addAndGet((long) (cores * MICROS));
        bytes.addAndGet(memoryBytes);
    }

    public void end(double cores, long memoryBytes) {
        microCores.addAndGet(-(long) (cores * MICROS));
        bytes.addAndGet(-memoryBytes);
    }

    /**
     * Called when the machine reports its measured load. The measurement already includes the running requests, so we
     * note their estimated cost to avoid counting them twice.
     */
    void reported() {
        reportedMicroCores = microCores.get();
        reportedBytes = bytes.get();
    }

    /**
     * Returns the estimated CPU utilization.
     *
     * @param reported the utilization in the latest report
     * @param cores the machine's number of cores
     */
    public double cpu(double reported, double cores) {
        long now = microCores.get();
        return Math.max(reported + (now - reportedMicroCores) / MICROS / cores, now / MICROS / cores);
    }

    /**
     * Returns the estimated memory utilization.
     *
     * @param reported the utilization in the latest report
     * @param size the total memory in bytes
     */
    public double memory(double reported, long size) {
        long now = bytes.get();
        return Math.max(reported + (double) (now - reportedBytes) / size, (double) now / size);
    }
}
