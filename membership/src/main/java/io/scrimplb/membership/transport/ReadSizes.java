package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;

/** How much is read from one connection at a time. A channel keeps the allocator of its first read, so this one can change. */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
    /** Bytes of one read: least, first, most. */
    private static final int MIN_BYTES = 256;

    private static final int FIRST_BYTES = 2_048;
    private static final int MAX_BYTES = 16 * 1024;

    /** A tunnel reads so many times as much, so many times in a row. */
    private static final int BULK_FACTOR = 4;

    private int factor = 1;

    /** One small read at a time: a member that floods must not keep the loop from the heartbeats of the others. */
    ReadSizes() {
        super(MIN_BYTES, FIRST_BYTES, MAX_BYTES);
        maxMessagesPerRead(1);
    }

    /** For a connection that leaves the cluster's event loop as a tunnel. */
    void forBulk() {
        factor = BULK_FACTOR;
        maxMessagesPerRead(BULK_FACTOR);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has no other way to wrap a handle.
    public Handle newHandle() {
        return new DelegatingHandle(super.newHandle()) {
            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                return allocator.ioBuffer(factor * guess());
            }
        };
    }
}
