package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/**
 * Allocates connection buffers with little waste. Netty's pools are used only for small buffers, and only while most
 * memory is free. Other buffers get exactly the requested size. Thread-safe.
 *
 * <p>The pools can nearly double a buffer's size, and they retain freed memory. {@link MemoryLedger} does not see this
 * overhead, so slow clients could otherwise exhaust direct memory unnoticed.
 */
public final class TightAllocator extends AbstractByteBufAllocator {
    /**
     * The shared instance. It uses Netty's buffer pools only while less than a quarter of the direct memory is in use.
     * The pools hold on to freed memory, so letting them grow further could leave too little for other buffers.
     */
    public static final ByteBufAllocator INSTANCE = new TightAllocator(MemoryBudget.DIRECT_BYTES / 4);

    /**
     * The size of the largest pooled buffer. Small buffers are pooled because that saves CPU time on small TLS
     * requests.
     */
    private static final int POOLED_BYTES = 1024;

    /** The largest read size that {@link #affordableReadBytes} returns. */
    private static final int LARGE_READ_BYTES = 512 * 1024;

    private static final int SMALL_READ_BYTES = 12 * 1024;

    /** Large reads are allowed only while unpooled buffers use less than direct memory divided by this number. */
    static final int LARGE_READS_PART = 8;

    private final long pooledBelow;

    /** @param pooledBelow the direct memory usage, in bytes, below which the pools are used */
    TightAllocator(long pooledBelow) {
        super(true);
        this.pooledBelow = pooledBelow;
    }

    /** Returns the total size of this process's live, unpooled direct buffers. */
    static long unpooledBytes() {
        return UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
    }

    /**
     * Returns how many bytes to read from a file at once. Large reads need less CPU time, but a slow client can tie up a
     * whole read, so the size decreases as direct memory fills up.
     */
    public static int affordableReadBytes() {
        long used = unpooledBytes();
        int least = used < MemoryBudget.DIRECT_BYTES / 4 ? ReceiveBuffer.BYTES : SMALL_READ_BYTES;
        // Give this read a sixth of the room that is left for large reads, so that some remains for other reads.
        long share = (MemoryBudget.DIRECT_BYTES / LARGE_READS_PART - used) / 6;
        return (int) Math.max(least, Math.min(share, LARGE_READ_BYTES));
    }

    /** Returns whether a buffer is at least three quarters full. Such a buffer is not worth shrinking. */
    static boolean isTight(int bytes, int capacity) {
        return bytes >= capacity / 4 * 3;
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        boolean pooled = initialCapacity <= POOLED_BYTES && PlatformDependent.usedDirectMemory() < pooledBelow;
        ByteBufAllocator from = pooled ? ByteBufAllocator.DEFAULT : UnpooledByteBufAllocator.DEFAULT;
        return from.directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return ByteBufAllocator.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
    }

    /**
     * Claims that all buffers are pooled. Otherwise, Netty bypasses this allocator when copying heap buffers to direct
     * memory.
     */
    @Override
    public boolean isDirectBufferPooled() {
        return true;
    }
}
