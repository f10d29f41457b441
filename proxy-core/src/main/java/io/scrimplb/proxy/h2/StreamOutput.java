package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Sends heads, data and trailers on a stream, subject to flow control. Data that cannot be sent yet is buffered and
 * counted.
 */
final class StreamOutput {
    /**
     * Flow control does not cover heads, and an endpoint may send any number of interim ones. After so many bytes without
     * data, a stream therefore waits for the socket.
     */
    private static final int MAX_UNCONTROLLED_BYTES = 64 * 1024;

    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private boolean ended;
    private boolean blocked;
    private boolean closed;
    private int queuedBytes;

    /** The sizes of the queued buffers, oldest first. Null until a buffer is queued. */
    private @Nullable ArrayDeque<Integer> copies;

    /**
     * How many bytes of the oldest queued buffer have been sent. These bytes still occupy memory until the whole buffer
     * is sent.
     */
    private int sentOfOldest;

    private long bytesOut;
    private long writtenBytes;

    StreamOutput(H2Connection<?> connection, Http2Stream stream) {
        this.connection = connection;
        this.stream = stream;
    }

    /** Returns whether writing is no longer possible, because the message is complete or the stream is closed. */
    boolean closed() {
        return closed || ended;
    }

    /** Whether the last part was written. */
    boolean ended() {
        return ended;
    }

    /** Bytes written so far. */
    long bytesOut() {
        return bytesOut;
    }

    /** Writes a field section. */
    void writeFields(EncodedFields fields, boolean last) {
        if (closed()) {
            return;
        }
        ended = last;
        connection.codec().guard().forwarded();
        bytesOut += fields.length() + FrameInput.HEADER_BYTES;
        ChannelHandlerContext ctx = connection.context();
        connection.codec().encoder().writeHeaders(ctx, stream.id(), fields, 0, last, ctx.newPromise());
    }

    /** Writes data. Takes ownership of {@code part}. */
    void writeData(ByteBuf part, boolean last) {
        int size = part.readableBytes();
        if (closed() || (size == 0 && !last)) {
            part.release();
            return;
        }
        ended = last;
        bytesOut += size + FrameInput.HEADER_BYTES;
        H2Codec codec = connection.codec();
        codec.guard().forwarded();
        // Send the other streams' queued data first. Only then do we know how much of the window is left for this
        // stream.
        codec.sendPending();
        ByteBuf own = size > 0 && (queuedBytes > 0 || size > codec.room(stream)) ? copyToWait(part) : part;
        queuedBytes += size;
        connection.hold(size);
        ChannelHandlerContext ctx = connection.context();
        codec.encoder().writeData(ctx, stream.id(), own, 0, last, ctx.newPromise());
        codec.sendPending();
    }

    /**
     * Returns a copy of {@code part} for queueing, and releases the original. Queueing the original would tie up the
     * loop's shared read buffer.
     */
    private ByteBuf copyToWait(ByteBuf part) {
        int size = part.readableBytes();
        try {
            if (copies == null) {
                copies = new ArrayDeque<>(2);
            }
            ByteBuf copy = connection.context().alloc().directBuffer(size).writeBytes(part);
            copies.add(size);
            return copy;
        } finally {
            part.release();
        }
    }

    /** Returns whether all written data has been sent. */
    boolean isSent() {
        return queuedBytes == 0;
    }

    int queuedBytes() {
        return queuedBytes;
    }

    /** Returns the memory used by queued data. */
    int heldBytes() {
        return queuedBytes == 0 ? 0 : queuedBytes + sentOfOldest;
    }

    /** Records that queued data has been sent. */
    void written(int bytes) {
        queuedBytes -= bytes;
        writtenBytes += bytes;
        connection.hold(-bytes);
        ArrayDeque<Integer> sizes = copies;
        if (sizes != null && !sizes.isEmpty()) {
            sentOfOldest += bytes;
            while (!sizes.isEmpty() && sentOfOldest >= sizes.element()) {
                sentOfOldest -= sizes.remove();
            }
        }
    }

    /** Returns whether new data could be sent promptly. If not, {@link #unblocked} reports when writing can resume. */
    boolean isWritable() {
        boolean headsPileUp = writtenBytes == 0
                && bytesOut > MAX_UNCONTROLLED_BYTES
                && !connection.context().channel().isWritable();
        boolean writable = !closed && !headsPileUp && connection.codec().canSend(stream, queuedBytes);
        if (!writable && !blocked) {
            blocked = true;
            connection.blocked();
        }
        return writable;
    }

    /** Returns whether a blocked writer may resume. Called after the connection has flushed. */
    boolean unblocked() {
        if (!blocked) {
            return false;
        }
        blocked = false;
        return isWritable();
    }

    /**
     * Returns a progress counter for detecting a stalled stream. While the stream is only waiting its turn, data sent
     * for other streams counts as progress too.
     */
    long pendingMark() {
        boolean waitsForSocket = connection.codec().hasWindow(stream);
        return writtenBytes
                + (waitsForSocket
                        ? LingeringClose.pendingMark(connection.context().channel())
                        : 0);
    }

    /** Returns the number of data bytes sent. */
    long bytesTaken() {
        return writtenBytes;
    }

    void close() {
        closed = true;
        connection.hold(-queuedBytes);
        queuedBytes = 0;
        sentOfOldest = 0;
        copies = null;
    }
}
