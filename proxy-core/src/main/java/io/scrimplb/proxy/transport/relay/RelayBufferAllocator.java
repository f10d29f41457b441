package io.scrimplb.proxy.transport.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.UncheckedBooleanSupplier;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the read buffers of an epoll channel whose data is relayed to another socket. It prefers the event loop's
 * shared buffer.
 *
 * <p>Netty calls the allocator just before each read, which makes it a place to intercept the data. When splicing is
 * on, the allocator first has a {@link SplicedDirection} move the data straight to the other socket with splice(2).
 */
final class RelayBufferAllocator implements RecvByteBufAllocator {
    /**
     * The buffer size for the ordinary read that follows splice(2). It can be small because the splice has found no
     * data, and the read is needed only to detect the end of input.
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
     * Creates an allocator and installs it in the source channel. Netty silently ignores this after the channel's first
     * read, so check {@link #used} before relying on the allocator.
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
                    throw SplicedDirection.SKIP_READ;
                }
                if (!direction.waiting()) {
                    return alloc.directBuffer(REST_BYTES);
                }
            }
            // Use the event loop's shared buffer only if the data can be forwarded immediately. The shared buffer
            // cannot be queued, so a delayed write would need a copy.
            return DirectSocket.canWrite(target) ? loop.sharedReadBuffer() : super.allocate(alloc);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreDataSupplier) {
            return delegate.continueReading(maybeMoreDataSupplier);
        }
    }
}
