package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.transport.LingeringClose;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Sends heads, data and trailers on a stream, within the peer's windows. Data that has to wait is held and counted. */
final class StreamOutput {
    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private boolean ended;
    private boolean blocked;
    private boolean closed;
    private int queuedBytes;

    /** Sizes of the buffers that wait, the oldest first; null until one has to wait. */
    private @Nullable ArrayDeque<Integer> copies;

    /** Bytes of the oldest of them that have left. Their memory is free only when the whole buffer has left. */
    private int sentOfOldest;

    private long bytesOut;
    private long writtenBytes;

    StreamOutput(H2Connection<?> connection, Http2Stream stream) {
        this.connection = connection;
        this.stream = stream;
    }

    /** Whether nothing more can be written: the last part was, or the stream is closed. */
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
    void fields(EncodedFields fields, boolean last) {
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
    void data(ByteBuf part, boolean last) {
        int size = part.readableBytes();
        if (closed() || (size == 0 && !last)) {
            part.release();
            return;
        }
        ended = last;
        bytesOut += size + FrameInput.HEADER_BYTES;
        H2Codec codec = connection.codec();
        codec.guard().forwarded();
        // Other streams may have data that can be sent by now. It goes first and leaves less room.
        codec.sendPending();
        ByteBuf own = size > 0 && (queuedBytes > 0 || size > codec.room(stream)) ? copyToWait(part) : part;
        queuedBytes += size;
        connection.hold(size);
        ChannelHandlerContext ctx = connection.context();
        codec.encoder().writeData(ctx, stream.id(), own, 0, last, ctx.newPromise());
        codec.sendPending();
    }

    /** Waiting data must not hold the read buffer that all connections of the loop share. Releases {@code part}. */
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

    /** Whether all written data has left. */
    boolean isSent() {
        return queuedBytes == 0;
    }

    /** Number of bytes of data that wait. */
    int queuedBytes() {
        return queuedBytes;
    }

    /** Bytes of memory that the waiting data takes. */
    int heldBytes() {
        return queuedBytes == 0 ? 0 : queuedBytes + sentOfOldest;
    }

    /** Data has left. */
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

    /** Whether data that is written now leaves soon. If not, {@link #unblocked} tells when that has changed. */
    boolean isWritable() {
        boolean writable = !closed && connection.codec().canSend(stream, queuedBytes);
        if (!writable && !blocked) {
            blocked = true;
            connection.blocked();
        }
        return writable;
    }

    /** Called after the connection has sent what it could. Returns whether a writer that had to wait may go on. */
    boolean unblocked() {
        if (!blocked) {
            return false;
        }
        blocked = false;
        return isWritable();
    }

    /** A number that changes whenever waiting bytes have left. Those of other streams count only while this one's window is open. */
    long pendingMark() {
        boolean waitsForSocket = connection.codec().hasWindow(stream);
        return writtenBytes
                + (waitsForSocket
                        ? LingeringClose.pendingMark(connection.context().channel())
                        : 0);
    }

    /** Number of bytes of data that have left. */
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
