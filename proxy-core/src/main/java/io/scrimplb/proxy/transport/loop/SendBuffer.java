package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import org.jspecify.annotations.Nullable;

/**
 * Combines small writes, such as response headers and a short body, into one system call.
 *
 * <p>Each event loop has one buffer for plaintext connections and one for TLS. A buffer holds data for only one
 * connection at a time. Use it only on its event loop, and flush it before the loop iteration ends.
 */
public final class SendBuffer {
    /** The buffer size. Under the default limits, any message head fits, with room left for a short body. */
    private static final int BYTES = 64 * 1024;

    /**
     * Data up to this size is copied into the send buffer. Copying is cheaper than a second system call. It also frees
     * the large source buffer at once, even if the receiver is slow.
     */
    private static final int COPIED_BYTES = 16 * 1024;

    /** The size of the buffer that {@link #borrowBatch} lends: 64 KiB, and one more HTTP/2 frame with its header. */
    public static final int BATCH_BYTES = 81 * 1024;

    private final boolean direct;
    private @Nullable DirectTls tls;
    private ByteBuf batch = Unpooled.EMPTY_BUFFER;

    private ByteBuf buffer = Unpooled.EMPTY_BUFFER;
    private @Nullable Channel owner;

    /** @param direct whether bytes may bypass the channels' pipelines; false for channels with TLS */
    SendBuffer(boolean direct) {
        this.direct = direct;
    }

    /** Adds a copy of some bytes. */
    public void put(Channel to, byte[] bytes, int from, int length) {
        assignTo(to, length);
        if (length <= buffer.writableBytes()) {
            buffer.writeBytes(bytes, from, length);
        } else {
            write(to, to.alloc().directBuffer(length).writeBytes(bytes, from, length));
        }
    }

    /**
     * Appends {@code bytes} to the channel's output and takes ownership of them. A small amount is copied into this
     * send buffer until the next flush. A large amount is sent at once, after anything already buffered.
     */
    public void put(Channel to, ByteBuf bytes) {
        int length = bytes.readableBytes();
        if (length <= COPIED_BYTES) {
            assignTo(to, length);
            buffer.writeBytes(bytes);
            bytes.release();
        } else {
            sendNow(to, bytes);
        }
    }

    /**
     * Lends a channel an empty buffer for collecting its output. Before the loop iteration ends, the caller must
     * release the buffer or pass it to {@link #sendNow}.
     *
     * <p>One buffer is kept for this purpose. If it is already in use, a new one is allocated.
     *
     * @param length the size of a newly allocated buffer
     */
    public ByteBuf borrowBatch(Channel to, int length) {
        if (batch.capacity() == 0) {
            batch = UnpooledByteBufAllocator.DEFAULT.directBuffer(BATCH_BYTES);
        }
        return batch.refCnt() == 1 ? batch.clear().retain() : to.alloc().directBuffer(length);
    }

    /** Sends {@code bytes} at once, after anything already buffered, and takes ownership of them. */
    public void sendNow(Channel to, ByteBuf bytes) {
        assignTo(to, 0);
        if (!direct) {
            owner = null;
            encrypt(to, bytes);
            return;
        }
        spill(to);
        owner = null;
        send(to, bytes);
        int left = bytes.readableBytes();
        if (left == 0) {
            bytes.release();
        } else if (bytes == batch
                || !TightAllocator.isTight(left, Math.max(ReceiveBuffer.BYTES, wholeCapacity(bytes)))) {
            // Copy the unsent bytes, so that the large buffer can be reused right away. Otherwise, a slow client could
            // tie up a whole buffer for just a few bytes.
            try {
                write(to, copy(to, bytes));
            } finally {
                bytes.release();
            }
            to.flush();
        } else {
            write(to, bytes);
            to.flush();
        }
    }

    /** Returns how much memory a buffer retains. For a slice, this is the capacity of the underlying buffer. */
    private static int wholeCapacity(ByteBuf bytes) {
        ByteBuf whole = bytes.unwrap();
        return whole == null ? bytes.capacity() : wholeCapacity(whole);
    }

    /** Sends what was added for this channel. */
    public void flush(Channel to) {
        if (owner == to) {
            owner = null;
            if (buffer.isReadable()) {
                if (!direct) {
                    encrypt(to, Unpooled.EMPTY_BUFFER);
                    return;
                }
                send(to, buffer);
                spill(to);
            }
        }
        if (pendingBytes(to) > 0) {
            to.flush();
        }
    }

    /**
     * Returns whether the channel has no queued output, either because the kernel has accepted it all or because the
     * channel is closed.
     */
    public static boolean isSent(Channel channel) {
        return pendingBytes(channel) <= 0;
    }

    /** Releases the shared buffers. Call this after the event loop has stopped. */
    void close() {
        if (tls != null) {
            tls.close();
        }
        batch.release();
        batch = Unpooled.EMPTY_BUFFER;
        buffer.release();
        buffer = Unpooled.EMPTY_BUFFER;
    }

    /** Assigns the buffer to a channel, and makes room for {@code length} bytes if possible. */
    private void assignTo(Channel to, int length) {
        // Flush any other channel's bytes out of the buffer. Repeat as needed, because a flush runs handlers that may
        // fill the buffer again.
        for (Channel before = owner; before != null && before != to; before = owner) {
            flush(before);
        }
        owner = to;
        if (buffer.capacity() == 0) {
            buffer = UnpooledByteBufAllocator.DEFAULT.directBuffer(BYTES, BYTES);
        }
        if (length > buffer.writableBytes()) {
            spill(to);
        }
    }

    /** Passes the content of the buffer to the channel, which sends it at its next flush. */
    private void spill(Channel to) {
        boolean open = pendingBytes(to) >= 0;
        ByteBuf copy = buffer.isReadable() && open ? copy(to, buffer) : null;
        // Clear the buffer before writing, because the write runs handlers that may put new bytes into it.
        buffer.clear();
        if (copy != null) {
            write(to, copy);
        }
    }

    /** Moves the readable bytes into an exactly sized buffer. Resets the channel if allocation fails. */
    private static ByteBuf copy(Channel to, ByteBuf bytes) {
        try {
            return to.alloc().directBuffer(bytes.readableBytes()).writeBytes(bytes);
        } catch (OutOfMemoryError e) {
            // Clear the shared buffer so that these bytes cannot leak to another connection. Then reset this channel,
            // because part of its output is lost.
            bytes.clear();
            LingeringClose.reset(to);
            throw e;
        }
    }

    /**
     * Writes the buffer to a TLS channel without copying. The buffer is reused only if the TLS handler has finished
     * with it.
     *
     * @param behind data to write after the buffer's content. Ownership passes to the channel
     */
    private void encrypt(Channel to, ByteBuf behind) {
        ByteBuf held = buffer;
        buffer = Unpooled.EMPTY_BUFFER;

        try {
            if (pendingBytes(to) < 0 || encryptDirectly(to, held, behind)) {
                return;
            }
            if (held.isReadable()) {
                // Pass a slice, so that the TLS handler cannot append other data to our buffer's unused space.
                to.write(held.retainedSlice(), to.voidPromise());
            }
            if (behind.isReadable()) {
                to.write(behind.retain(), to.voidPromise());
            }
            to.flush();

        } finally {
            behind.release();
            if (held.refCnt() == 1 && buffer.capacity() == 0) {
                buffer = held.clear();
            } else {
                held.release();
            }
        }
    }

    private boolean encryptDirectly(Channel to, ByteBuf first, ByteBuf second) {
        if (!(to instanceof EpollSocketChannel socket)) {
            return false;
        }
        if (tls == null) {
            tls = new DirectTls(UnpooledByteBufAllocator.DEFAULT);
        }
        return tls.send(socket, first, second);
    }

    private static void write(Channel to, ByteBuf bytes) {
        to.write(bytes, to.voidPromise());
    }

    private void send(Channel to, ByteBuf bytes) {
        if (direct
                && to instanceof EpollSocketChannel socket
                && bytes.hasMemoryAddress()
                && DirectSocket.canWrite(socket)) {
            DirectSocket.write(socket, bytes);
        }
    }

    /** Returns the number of bytes waiting to be written, or -1 if the channel is closed. */
    private static long pendingBytes(Channel channel) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? -1 : waiting.totalPendingWriteBytes();
    }
}
