package io.scrimplb.membership.transport;

import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total unsent data across all connections, which may number in the hundreds. A connection with an empty
 * buffer may always send, so stalled peers cannot block healthy ones. Thread-safe.
 */
final class SendBudget {
    /** The total limit: 32 MiB, or an eighth of the direct memory if that is less. */
    static final long TOTAL_BYTES = Math.min(32L << 20, PlatformDependent.maxDirectMemory() / 8);

    private final AtomicLong total = new AtomicLong();

    /**
     * Reserves space for a message until {@link #leave} is called. Returns false if the budget is exhausted.
     *
     * @param own the connection's count of buffered bytes, which is updated along with the total
     */
    boolean enter(AtomicInteger own, int bytes) {
        if (own.get() > 0 && total.get() + bytes > TOTAL_BYTES) {
            return false;
        }
        own.addAndGet(bytes);
        total.addAndGet(bytes);
        return true;
    }

    /** Releases the reservation for bytes that were sent or dropped. */
    void leave(AtomicInteger own, int bytes) {
        own.addAndGet(-bytes);
        total.addAndGet(-bytes);
    }

    long total() {
        return total.get();
    }
}
