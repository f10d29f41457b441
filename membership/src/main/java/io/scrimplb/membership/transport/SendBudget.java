package io.scrimplb.membership.transport;

import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the bytes that all connections together hold for members that do not read. Each connection may hold a few MiB,
 * and there may be hundreds. Above the limit, a connection accepts a message only if it holds nothing. Thread-safe.
 */
final class SendBudget {
    /** For all connections, bytes: 32 MiB, or an eighth of the direct memory if that is less. */
    static final long TOTAL_BYTES = Math.min(32L << 20, PlatformDependent.maxDirectMemory() / 8);

    private final AtomicLong total = new AtomicLong();

    /**
     * Reserves room for a message until {@link #leave}. Returns false if there is none.
     *
     * @param own bytes that the connection holds; changed together with the total
     */
    boolean enter(AtomicInteger own, int bytes) {
        if (own.get() > 0 && total.get() + bytes > TOTAL_BYTES) {
            return false;
        }
        own.addAndGet(bytes);
        total.addAndGet(bytes);
        return true;
    }

    /** Frees room after bytes were sent or dropped. */
    void leave(AtomicInteger own, int bytes) {
        own.addAndGet(-bytes);
        total.addAndGet(-bytes);
    }

    long total() {
        return total.get();
    }
}
