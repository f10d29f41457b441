package io.scrimplb.proxy.compress;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the CPU time and memory used for compression on one event loop. Times are in
 * nanoseconds on the caller's clock. Not thread-safe.
 */
final class CompressionBudget {

    /** Limits compression to half of a loop's time on average, leaving the rest for forwarding requests. */
    private static final int TIME_PART = 2;

    /**
     * Maximum amount of unused CPU time that an event loop can save up for a later burst of compression.
     */
    static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** With more than this saved, the work is timed by the wall clock, which needs no system call. */
    private static final long PLENTY_NANOS = BURST_NANOS / 2;

    /** The most that one wall-clock measurement can cost. It is too little to use up {@code PLENTY_NANOS}. */
    private static final long MAX_ESTIMATE_NANOS = PLENTY_NANOS / 2;

    private final LongSupplier memoryLimit;
    private long savedNanos = BURST_NANOS;
    private long updatedNanos;
    private long heldBytes;

    /** @param memoryLimit supplies the current limit, in bytes, for all compressors together */
    CompressionBudget(LongSupplier memoryLimit, long nowNanos) {
        this.memoryLimit = memoryLimit;
        this.updatedNanos = nowNanos;
    }

    boolean hasTime(long nowNanos) {
        refill(nowNanos);
        return savedNanos > 0;
    }

    /**
     * Runs an encoder call and charges its cost. The wall clock also counts garbage collection and the time of other
     * processes, so only the thread's CPU time can exhaust the budget.
     */
    void charge(Runnable work) {
        charge(work, System::nanoTime, CompressionBudget::threadCpuNanos);
    }

    void charge(Runnable work, LongSupplier wallClock, LongSupplier cpuClock) {
        boolean estimated = savedNanos > PLENTY_NANOS;
        long start = (estimated ? wallClock : cpuClock).getAsLong();
        work.run();
        long now = wallClock.getAsLong();
        spend(estimated ? Math.min(now - start, MAX_ESTIMATE_NANOS) : cpuClock.getAsLong() - start, now);
    }

    private static long threadCpuNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : -1;
        return nanos < 0 ? System.nanoTime() : nanos;
    }

    void spend(long nanos, long nowNanos) {
        refill(nowNanos);
        savedNanos -= nanos;
    }

    private void refill(long nowNanos) {
        savedNanos = Math.min(BURST_NANOS, savedNanos + (nowNanos - updatedNanos) / TIME_PART);
        updatedNanos = nowNanos;
    }

    /** Tries to reserve memory for a compressor. One compressor is always allowed, however small the limit. */
    boolean reserve(long bytes) {
        boolean fits = heldBytes == 0 || heldBytes + bytes <= memoryLimit.getAsLong();
        if (fits) {
            heldBytes += bytes;
        }
        return fits;
    }

    void release(long bytes) {
        heldBytes -= bytes;
    }
}
