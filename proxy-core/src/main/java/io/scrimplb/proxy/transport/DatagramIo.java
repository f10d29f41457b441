package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollDatagramChannelConfig;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.UncheckedBooleanSupplier;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Reads and sends the datagrams of one event loop, without a buffer for each. What was read is valid only until its handler returns. Runs on
 * the loop's thread.
 */
public final class DatagramIo {
    /** Room for the largest datagram. With io_uring, each socket holds so much while it waits. */
    public static final int MAX_BYTES = 65_536;

    /** Datagrams that epoll reads with one system call. If it gets fewer, no further call has to find out that the socket is empty. */
    private static final int BATCH = 4;

    /** Datagrams of one socket before the others have their turn. */
    private static final int MAX_PER_TURN = 32;

    private final RecvByteBufAllocator reads;
    private final ByteBuf memory;

    /** @param readsAtOnce see {@link SocketApi#readsAtOnce} */
    DatagramIo(boolean readsAtOnce) {
        memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(readsAtOnce ? BATCH * MAX_BYTES : 0);
        reads = readsAtOnce
                ? new SharedReads(Unpooled.unreleasableBuffer(memory))
                : new FixedRecvByteBufAllocator(MAX_BYTES);
    }

    /** Sets how a socket is read. To be called before its first read. */
    public void prepare(DatagramChannel socket) {
        socket.config().setRecvByteBufAllocator(reads).setAllocator(TightAllocator.INSTANCE);
        // One datagram that cannot be sent says nothing about the next.
        socket.config().setAutoClose(false);
        if (socket.config() instanceof EpollDatagramChannelConfig epoll) {
            epoll.setMaxDatagramPayloadSize(MAX_BYTES);
        }
    }

    /**
     * Sends a datagram now or never. It still belongs to the caller.
     *
     * @param to null for a connected socket
     * @return false if the socket takes no more at the moment
     * @throws IOException as the kernel reports it. With NIO, the socket's handlers get the exception instead
     */
    public static boolean send(Channel socket, ByteBuf datagram, @Nullable InetSocketAddress to) throws IOException {
        if (!socket.isOpen()) {
            return false;
        }
        int from = datagram.readerIndex();
        int end = datagram.writerIndex();
        if (socket instanceof UnixChannel unix && unix.fd() instanceof Socket direct && datagram.hasMemoryAddress()) {
            int sent = to == null
                    ? direct.sendAddress(datagram.memoryAddress(), from, end)
                    : direct.sendToAddress(datagram.memoryAddress(), from, end, to.getAddress(), to.getPort());
            return sent == end - from;
        }
        ChannelOutboundBuffer waiting = socket.unsafe().outboundBuffer();
        if (waiting == null || !waiting.isEmpty()) {
            return false;
        }
        ByteBuf copy = socket.alloc().directBuffer(end - from).writeBytes(datagram, from, end - from);
        socket.writeAndFlush(to == null ? copy : new DatagramPacket(copy, to), socket.voidPromise());
        return true;
    }

    /** To be called after the loop has ended. */
    void close() {
        memory.release();
    }

    private static final class SharedReads extends DefaultMaxMessagesRecvByteBufAllocator {
        private final ByteBuf buffer;

        SharedReads(ByteBuf buffer) {
            super(MAX_PER_TURN);
            this.buffer = buffer;
        }

        @Override
        @SuppressWarnings("deprecation") // The only way to say what a channel reads into.
        public Handle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public ByteBuf allocate(ByteBufAllocator allocator) {
                    return buffer.clear();
                }

                @Override
                public int guess() {
                    return buffer.capacity();
                }

                /** Only after a full batch. So never with NIO, which would read again before the handlers have seen a datagram. */
                @Override
                public boolean continueReading(UncheckedBooleanSupplier maybeMore) {
                    return lastBytesRead() == buffer.capacity() && super.continueReading(maybeMore);
                }
            };
        }
    }
}
