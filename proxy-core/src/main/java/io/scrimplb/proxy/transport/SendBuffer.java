package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces an event loop's writes to a channel, so that a head and the start of its body are sent in one system call.
 * It holds data for one channel at a time, and callers must flush before the loop iteration ends.
 *
 * <p>With epoll, data is written directly to the socket. Any remainder, and all data with other socket APIs, goes
 * through the channel. TLS channels use a separate instance, from which the engine encrypts without an extra copy.
 * Confined to the event loop.
 */
public final class SendBuffer {
    /** Buffer size, enough for the largest head under the default limits plus a short body. */
    private static final int BYTES = 64 * 1024;

    /**
     * Data up to this size is copied, which is cheaper than a second write. Copying also stops a slow reader from
     * retaining the much larger read buffer.
     */
    private static final int COPIED_BYTES = 16 * 1024;

    private final boolean direct;

    private ByteBuf buffer = Unpooled.EMPTY_BUFFER;
    private @Nullable Channel owner;

    /** @param direct whether bytes may bypass the channels' pipelines; false for channels with TLS */
    SendBuffer(boolean direct) {
        this.direct = direct;
    }

    /** Adds a copy of some bytes. */
    public void put(Channel to, byte[] bytes, int from, int length) {
        own(to, length);
        if (length <= buffer.writableBytes()) {
            buffer.writeBytes(bytes, from, length);
        } else {
            write(to, to.alloc().directBuffer(length).writeBytes(bytes, from, length));
        }
    }

    /** Adds a buffer and takes ownership of it. Large data is sent immediately, after what was added before. */
    public void put(Channel to, ByteBuf bytes) {
        int length = bytes.readableBytes();
        if (length <= COPIED_BYTES) {
            own(to, length);
            buffer.writeBytes(bytes);
            bytes.release();
            return;
        }
        own(to, 0);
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
        } else if (!TightAllocator.isTight(left, Math.max(ReceiveBuffer.BYTES, wholeCapacity(bytes)))) {
            // Queue a copy of the unsent bytes. Queueing the original would keep a much larger buffer in memory, while
            // only the unsent bytes would count against the channel's write limit.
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

    /** Returns the capacity of the underlying buffer, all of which a slice retains. */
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

    /** Releases the shared buffer. Call this after the event loop has stopped. */
    void close() {
        buffer.release();
        buffer = Unpooled.EMPTY_BUFFER;
    }

    /** Assigns the buffer to a channel, and makes room for {@code length} bytes if possible. */
    private void own(Channel to, int length) {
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
            // Clear the bytes, so that they are not sent to the next channel that uses the shared buffer. Reset this
            // channel, because its data would now have a gap.
            bytes.clear();
            LingeringClose.reset(to);
            throw e;
        }
    }

    /**
     * Writes the buffer's content to a TLS channel, followed by the data in {@code behind}.
     *
     * <p>Encryption normally finishes during this call, so the buffer can be reused. The buffer is replaced if the TLS
     * handler still needs it, or if other handlers have started a new one in the meantime.
     *
     * @param behind additional data, of which the channel takes ownership
     */
    private void encrypt(Channel to, ByteBuf behind) {
        ByteBuf held = buffer;
        buffer = Unpooled.EMPTY_BUFFER;

        try {
            if (pendingBytes(to) < 0) {
                behind.release();
                return;
            }
            if (held.isReadable()) {
                // Pass a slice, so that the TLS handler cannot append other data to our buffer's unused space.
                to.write(held.retainedSlice(), to.voidPromise());
            }
            if (behind.isReadable()) {
                to.write(behind, to.voidPromise());
            }
            to.flush();

        } finally {
            if (held.refCnt() == 1 && buffer.capacity() == 0) {
                buffer = held.clear();
            } else {
                held.release();
            }
        }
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

    /** Returns the number of bytes in the channel's write queue, or -1 if it is closed. */
    private static long pendingBytes(Channel channel) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? -1 : waiting.totalPendingWriteBytes();
    }
}
