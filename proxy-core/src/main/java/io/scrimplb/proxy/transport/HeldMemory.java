package io.scrimplb.proxy.transport;

import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the direct memory that is held because a client or an endpoint is slow, over all event loops, and limits it.
 * Netty's own count is no measure for that, because its pools keep the memory that was used once. Thread-safe.
 */
public final class HeldMemory {
    /**
     * So many eighths of the direct memory may wait, also for clients that read slowly but steadily. The rest is for new
     * requests, for bytes that arrive between two counts, and for the gaps in the pools of {@link TightAllocator}.
     */
    private static final int MEMORY_EIGHTHS = 5;

    private final long limitBytes;
    private final int loops;
    private final AtomicLong heldBytes = new AtomicLong();
    private final LongAdder closed = new LongAdder();

    /** @param loops number of event loops that share the memory */
    HeldMemory(int loops) {
        this(loops, PlatformDependent.maxDirectMemory() / 8 * MEMORY_EIGHTHS);
    }

    HeldMemory(int loops, long limitBytes) {
        this.loops = loops;
        this.limitBytes = limitBytes;
    }

    /** Bytes that wait. Each event loop counts its own a few times a second. */
    public long bytes() {
        return heldBytes.get();
    }

    /** Direct memory that Netty has taken, in bytes. Its pools keep most of what was used once. */
    public long takenBytes() {
        return Math.max(0, PlatformDependent.usedDirectMemory());
    }

    /** Number of connections that were closed because too many bytes waited. */
    public long closed() {
        return closed.sum();
    }

    /** An equal part of the limit for each event loop, in bytes. A loop may use more while others use less. */
    long share() {
        return limitBytes / loops;
    }

    /** Counts a change of the waiting bytes. Returns their new number. */
    long add(long bytes) {
        return heldBytes.addAndGet(bytes);
    }

    long limitBytes() {
        return limitBytes;
    }

    void connectionClosed() {
        closed.increment();
    }
}
