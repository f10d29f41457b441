package io.scrimplb.app.files.server;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Recognises requests that are repeated soon enough to profit from a stored response. It keeps only hash codes, so an
 * answer is occasionally wrong. Thread-safe.
 */
final class RepeatedRequests {
    /** At 8 bytes each, the slots take 32 KiB. */
    private static final int SLOTS = 4096;

    /** Each slot has a hash code in its upper half, and a time in milliseconds in its lower half. */
    private final AtomicLongArray slots = new AtomicLongArray(SLOTS);

    /** Records a request, and returns whether an equal one was recorded less than {@code withinNanos} ago. */
    boolean add(Object request, long nowNanos, long withinNanos) {
        int hash = request.hashCode();
        int millis = (int) TimeUnit.NANOSECONDS.toMillis(nowNanos);
        long previous =
                slots.getAndSet(Math.floorMod(hash, SLOTS), ((long) hash << 32) | Integer.toUnsignedLong(millis));
        return (int) (previous >> 32) == hash
                && Math.abs(millis - (int) previous) < TimeUnit.NANOSECONDS.toMillis(withinNanos);
    }
}
