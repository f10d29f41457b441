package io.scrimplb.proxy.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/**
 * Allocates the buffers of connections with the size that is asked for. Netty's pools round a buffer up, to nearly twice its
 * size, and keep memory for each size. Pieces for slow clients would use up all direct memory before {@link MemoryLedger} counts
 * enough to close a connection. So the pools are used only for small buffers, and only while most memory is free. Thread-safe.
 */
public final class TightAllocator extends AbstractByteBufAllocator {
    /** The pools stop growing at a quarter of the direct memory, so that five eighths stay free for waiting bytes. */
    public static final ByteBufAllocator INSTANCE = new TightAllocator(MemoryBudget.DIRECT_BYTES / 4);

    /** Largest pooled buffer. Without any pools, small requests over TLS take more processor time. */
    private static final int POOLED_BYTES = 1024;

    private final long pooledBelow;

    /** @param pooledBelow the pools are used while fewer bytes of direct memory are taken */
    TightAllocator(long pooledBelow) {
        super(true);
        this.pooledBelow = pooledBelow;
    }

    /** Bytes of all direct buffers of this process that are in use and belong to no pool. */
    static long unpooledBytes() {
        return UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
    }

    /** Whether bytes fill three quarters of their buffer. Then they may wait in it: a copy would save too little. */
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

    /** Makes Netty take the direct copy of a heap buffer from this allocator. */
    @Override
    public boolean isDirectBufferPooled() {
        return true;
    }
}
