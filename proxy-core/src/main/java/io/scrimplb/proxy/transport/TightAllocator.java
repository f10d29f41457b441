package io.scrimplb.proxy.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;

/**
 * Allocates the buffers of connections so that they take little more direct memory than {@link HeldMemory} counts. Netty's pools
 * round a buffer up, to nearly twice its size, and keep memory for each size. Pieces of 8,800 bytes for slow clients would use
 * up all memory before any connection is closed. So only small buffers come from the pools. Thread-safe.
 */
public final class TightAllocator extends AbstractByteBufAllocator {
    public static final ByteBufAllocator INSTANCE = new TightAllocator();

    /**
     * Up to this size, the 96 bytes that a channel counts for each waiting buffer make up for enough of the rounding. With no
     * pools at all, a small request over TLS takes about 15 % more processor time.
     */
    static final int POOLED_BYTES = 1024;

    private TightAllocator() {
        super(true);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        ByteBufAllocator from =
                initialCapacity <= POOLED_BYTES ? ByteBufAllocator.DEFAULT : UnpooledByteBufAllocator.DEFAULT;
        return from.directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return ByteBufAllocator.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
    }

    /** Otherwise Netty would copy heap buffers into direct ones of its own. */
    @Override
    public boolean isDirectBufferPooled() {
        return true;
    }
}
