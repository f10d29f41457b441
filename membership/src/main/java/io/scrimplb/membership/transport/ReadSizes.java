package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * Controls how many bytes are read from a connection at a time. The sizes are changed in place, because Netty ignores a
 * replacement allocator once a channel has started reading.
 */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
    /** The smallest buffer that is allocated for a read. */
    private static final int MIN_BYTES = 256;

    private static final int FIRST_BYTES = 2_048;
    private static final int MAX_BYTES = 16 * 1024;

    /** For a tunnel, both the read size and the number of consecutive reads are multiplied by this factor. */
    private static final int BULK_FACTOR = 4;

    private int factor = 1;

    /** Allows one small read at a time, so that a flooding member cannot delay the heartbeats of other members. */
    ReadSizes() {
        super(MIN_BYTES, FIRST_BYTES, MAX_BYTES);
        maxMessagesPerRead(1);
    }

    /**
     * Switches to larger reads when a connection becomes a tunnel. Tunnels move to other event loops, so large reads
     * cannot delay heartbeats.
     */
    void enlarge() {
        factor = BULK_FACTOR;
        maxMessagesPerRead(BULK_FACTOR);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has no other way to wrap a handle.
    public Handle newHandle() {
        return new ScaledHandle((ExtendedHandle) super.newHandle());
    }

    private final class ScaledHandle extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle adaptive;

        ScaledHandle(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(factor * guess());
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMore) {
            return adaptive.continueReading(maybeMore);
        }
    }
}
