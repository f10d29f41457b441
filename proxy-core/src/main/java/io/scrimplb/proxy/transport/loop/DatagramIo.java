package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollDatagramChannelConfig;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.UncheckedBooleanSupplier;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and sends an event loop's datagrams using a shared buffer. A received datagram is valid only until its handler
 * returns. Confined to the event loop.
 */
public final class DatagramIo {
    /** Buffer size that fits the largest possible datagram. */
    public static final int MAX_BYTES = 65_536;

    /**
     * Number of datagrams read per system call with epoll. If fewer arrive, the socket is known to be empty without a
     * further call.
     */
    private static final int BATCH = 4;

    /** Maximum number of datagrams read from one socket before other sockets are served. */
    private static final int MAX_PER_TURN = 32;

    private final RecvByteBufAllocator reads;
    private final RecvByteBufAllocator nioReads;
    private final ByteBuf memory;
    private final DatagramBurst burst = new DatagramBurst();

    DatagramIo() {
        memory = UnpooledByteBufAllocator.DEFAULT.directBuffer(BATCH * MAX_BYTES);
        reads = new SharedReads(Unpooled.unreleasableBuffer(memory), false);
        nioReads = new SharedReads(Unpooled.unreleasableBuffer(memory), true);
    }

    /** Configures a socket to read into the shared buffer. Must be called before the first read. */
    public void prepare(DatagramChannel socket) {
        socket.config()
                .setRecvByteBufAllocator(socket instanceof UnixChannel ? reads : nioReads)
                .setAllocator(TightAllocator.INSTANCE);

        if (socket.config() instanceof EpollDatagramChannelConfig epoll) {
            epoll.setMaxDatagramPayloadSize(MAX_BYTES);
        }
    }

    /** Returns the sender for datagrams that are forwarded as they are read. */
    public DatagramBurst burst() {
        return burst;
    }

    /**
     * Sends a datagram immediately, without queueing. The caller retains ownership of the buffer.
     *
     * @param datagram a contiguous direct buffer
     * @param to the recipient, or null for a connected socket
     * @return false if the datagram was dropped because the socket is full
     * @throws IOException if the kernel reports an error
     */
    public static boolean send(Channel socket, ByteBuf datagram, @Nullable InetSocketAddress to) throws IOException {
        if (!socket.isOpen()) {
            return false;
        }
        int length = datagram.readableBytes();
        ByteBuffer bytes = datagram.internalNioBuffer(datagram.readerIndex(), length);
        if (socket instanceof UnixChannel unix) {
            Socket direct = (Socket) unix.fd();
            return length
                    == (to == null
                            ? direct.send(bytes, bytes.position(), bytes.limit())
                            : direct.sendTo(bytes, bytes.position(), bytes.limit(), to.getAddress(), to.getPort()));
        }
        var jdk = (java.nio.channels.DatagramChannel) ((AbstractNioChannel.NioUnsafe) socket.unsafe()).ch();
        if (to == null && length == 0) {
            sendEmpty(jdk);
            return true;
        }
        return length == (to == null ? jdk.write(bytes) : jdk.send(bytes, to));
    }

    /**
     * Sends an empty datagram to the socket's peer. The JDK cannot do this on a connected socket, so we use a temporary
     * socket with the same address and port.
     */
    private static void sendEmpty(java.nio.channels.DatagramChannel connected) throws IOException {
        connected.setOption(StandardSocketOptions.SO_REUSEADDR, true);
        try (var other = java.nio.channels.DatagramChannel.open()) {
            other.setOption(StandardSocketOptions.SO_REUSEADDR, true)
                    .bind(connected.getLocalAddress())
                    .configureBlocking(false);
            other.send(ByteBuffer.allocate(0), connected.getRemoteAddress());
        } finally {
            connected.setOption(StandardSocketOptions.SO_REUSEADDR, false);
        }
    }

    /** Releases the shared buffer. Call this after the event loop has stopped. */
    void close() {
        memory.release();
        burst.close();
    }

    private final class SharedReads extends DefaultMaxMessagesRecvByteBufAllocator {
        private final ByteBuf buffer;
        private final boolean singly;

        /**
         * Creates an allocator that hands out the shared buffer.
         *
         * @param singly whether each datagram needs its own slice of the buffer. NIO requires this, because it reads
         *     several datagrams before it passes any to the handlers
         */
        SharedReads(ByteBuf buffer, boolean singly) {
            super(MAX_PER_TURN);
            this.singly = singly;
            this.buffer = buffer;
        }

        @Override
        @SuppressWarnings("deprecation") // The only way to say what a channel reads into.
        public Handle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public ByteBuf allocate(ByteBufAllocator allocator) {
                    burst.beginRead();
                    return singly ? buffer.slice(totalBytesRead(), MAX_BYTES).clear() : buffer.clear();
                }

                @Override
                public void readComplete() {
                    burst.endRead();
                }

                @Override
                public int guess() {
                    return buffer.capacity();
                }

                @Override
                public boolean continueReading(UncheckedBooleanSupplier maybeMore) {
                    boolean worthIt = singly
                            ? totalBytesRead() + MAX_BYTES <= buffer.capacity()
                            : lastBytesRead() == buffer.capacity();
                    return worthIt && super.continueReading(maybeMore);
                }
            };
        }
    }
}
