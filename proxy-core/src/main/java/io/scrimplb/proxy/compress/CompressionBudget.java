package io.scrimplb.proxy.compress;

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
