package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.UncheckedBooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Controls how an epoll channel of a relay reads. Netty asks for a buffer before each read, and this class uses that
 * call to let a {@link SplicedDirection} move its bytes first. For an ordinary read, it returns the event loop's shared
 * buffer where possible.
 */
final class RelayBufferAllocator implements RecvByteBufAllocator {
    /**
     * The buffer size for the ordinary read that follows each splice. It is small because that read normally finds no
     * data, and serves only to detect the end of the input.
     */
    private static final int REST_BYTES = 512;

    private final EpollSocketChannel source;
    private final EpollSocketChannel target;
    private final Loop loop;
    private final RecvByteBufAllocator ordinary;
    private @Nullable SplicedDirection spliced;
    private boolean used;

    private RelayBufferAllocator(EpollSocketChannel source, EpollSocketChannel target, Loop loop) {
        this.source = source;
        this.target = target;
        this.loop = loop;
        this.ordinary = source.config().getRecvByteBufAllocator();
    }

    /**
     * Creates an allocator and installs it in the source channel. Netty ignores a new allocator after a channel's first
     * read, so check {@link #used} before relying on it.
     */
    static RelayBufferAllocator of(EpollSocketChannel source, EpollSocketChannel target, Loop loop) {
        RelayBufferAllocator reads = new RelayBufferAllocator(source, target, loop);
        source.config().setRecvByteBufAllocator(reads);
        return reads;
    }

    /** Whether the channel uses this allocator. */
    boolean used() {
        return used;
    }

    /** Makes each read start by splicing the available data through {@code direction}. Null turns splicing off. */
    void splice(@Nullable SplicedDirection direction) {
        spliced = direction;
    }

    @Override
    @SuppressWarnings("deprecation") // The interface's own return type.
    public Handle newHandle() {
        used = true;
        return new RelayHandle((ExtendedHandle) ordinary.newHandle());
    }

    private final class RelayHandle extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle delegate;

        RelayHandle(ExtendedHandle delegate) {
            super(delegate);
            this.delegate = delegate;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator alloc) {
            SplicedDirection direction = spliced;
            if (direction != null) {
                direction.move();
                if (!source.isOpen()) {
                    // The channel was closed during move(). Skip the read, because the file descriptor may already
                    // belong to another channel.
                    throw SplicedDirection.NOTHING_READ;
                }
                if (!direction.waiting()) {
                    return alloc.directBuffer(REST_BYTES);
                }
            }
            // Use the loop's shared buffer only if the target can be written to right away. Otherwise the data would
            // have to be copied out of that buffer to be queued.
            return DirectSocket.canWrite(target) ? loop.sharedReadBuffer() : super.allocate(alloc);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreDataSupplier) {
            SplicedDirection direction = spliced;
            return (direction == null || !direction.turnIsOver()) && delegate.continueReading(maybeMoreDataSupplier);
        }
    }
}
