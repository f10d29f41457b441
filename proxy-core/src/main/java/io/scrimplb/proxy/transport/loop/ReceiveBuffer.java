package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * The buffer that an event loop reuses for all socket reads, to avoid allocation. It works only with synchronous reads
 * (epoll, NIO), and only on the loop's thread.
 *
 * <p>A handler that needs to keep a small amount of data should copy it. Retaining the buffer forces the loop to
 * allocate a new one.
 */
public final class ReceiveBuffer extends DefaultMaxMessagesRecvByteBufAllocator {
    /** Maximum buffer size. Large reads are more efficient, but the buffer should fit in the CPU's L2 cache. */
    private static final int MAX_BYTES = 64 * 1024;

    /** Minimum buffer size, which is roughly one TLS record. */
    private static final int MIN_BYTES = 16 * 1024;

    /**
     * The assumed number of slow clients. The read size is chosen so that one buffer per slow client fits in direct
     * memory.
     */
    private static final int SLOW_READERS = 1024;

    /**
     * Maximum size of one read once buffers start to accumulate. It is reduced if the JVM has little direct memory,
     * because up to one read of data may have to be buffered for each slow client.
     */
    public static final int BYTES = size(MemoryBudget.DIRECT_BYTES);

    private final ByteBufAllocator memory;
    private @Nullable ByteBuf buffer;
    private boolean small;

    ReceiveBuffer() {
        this(UnpooledByteBufAllocator.DEFAULT);
    }

    ReceiveBuffer(ByteBufAllocator memory) {
        this.memory = memory;
    }

    /**
     * Returns the read size that suits the available memory.
     *
     * @param memory the process's direct memory limit in bytes
     */
    static int size(long memory) {
        return (int) Math.max(MIN_BYTES, Math.min(MAX_BYTES, memory / SLOW_READERS));
    }

    /**
     * Returns the size of the next read. While memory is plentiful, reads have the maximum size, which saves system
     * calls on large responses.
     *
     * @param memory the process's direct memory limit in bytes
     * @param used the bytes that buffers currently occupy
     */
    static int currentSize(long memory, long used) {
        return used < memory / TightAllocator.LARGE_READS_PART ? MAX_BYTES : size(memory);
    }

    @Override
    @SuppressWarnings("deprecation") // The only way to say what a channel reads into.
    public Handle newHandle() {
        return new SharedHandle();
    }

    /** Sets whether sockets read only a quarter of {@link #BYTES} at once. */
    void readSmallPieces(boolean on) {
        small = on;
    }

    /** Releases the shared buffer. Call this after the event loop has stopped. */
    void close() {
        ByteBuf last = buffer;
        buffer = null;
        if (last != null) {
            last.release();
        }
    }

    /** Returns an empty buffer to read into. */
    ByteBuf next() {
        ByteBuf present = buffer;
        int bytes = currentSize(MemoryBudget.DIRECT_BYTES, TightAllocator.unpooledBytes());
        if (present != null && present.refCnt() == 1 && present.capacity() == bytes) {
            return present.clear().retain();
        }
        if (present != null) {
            // Clear the field first. If the allocation below fails, a later read must not find the released buffer.
            buffer = null;
            present.release();
        }
        ByteBuf fresh = memory.directBuffer(bytes, bytes);
        buffer = fresh;
        return fresh.retain();
    }

    private final class SharedHandle extends MaxMessageHandle {
        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return small ? next().slice(0, BYTES / 4).clear() : next();
        }

        @Override
        public int guess() {
            return BYTES;
        }
    }
}
