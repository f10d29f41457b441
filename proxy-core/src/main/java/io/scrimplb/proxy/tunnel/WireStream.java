package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.scrimplb.proxy.transport.TunnelException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A stream as HTTP/2 sees it: its two windows, its two ends, and the bytes that wait for their turn. Used on the thread of the tunnels. */
final class WireStream {
    final int id;
    final TunnelConnection connection;
    final StreamWindow window;

    /** Null while a backend connects to the application, and after the stream is closed. */
    @Nullable
    TunnelStream owner;

    /** Whether it has a place among the turns of the {@link TunnelWriter}. */
    boolean scheduled;

    /** Whether the next frame of data gets the {@link TunnelWriter#REUSE_MARK}. */
    boolean marksNextFrame;

    /** Whether this side has asked for a mark since the last one arrived. A load balancer ignores other marks. */
    boolean expectsMark;

    private final ArrayDeque<ByteBuf> unsent = new ArrayDeque<>(2);
    private long unsentBytes;

    /** Buffers that are sent, which the owner does not know yet. */
    private int sentBuffers;

    /** What the other side has allowed beyond the first window, less what was sent. */
    private long credit;

    /** What the other side may still send. */
    private int allowedBytes = StreamWindow.FIRST_BYTES;

    /** Bytes that were read, which the other side does not know yet. */
    private int readBytes;

    private boolean outputEnds;
    private boolean outputEnded;
    private boolean inputEnded;
    private boolean closed;

    WireStream(int id, TunnelConnection connection, StreamWindow window) {
        this.id = id;
        this.connection = connection;
        this.window = window;
    }

    /** Takes ownership of the buffers. An empty one only asks when the others are sent. */
    void send(List<ByteBuf> buffers) {
        for (ByteBuf buffer : buffers) {
            unsentBytes += outputEnds ? 0 : buffer.readableBytes();
            unsent.add(outputEnds ? buffer.skipBytes(buffer.readableBytes()) : buffer);
        }
        proceed();
    }

    /** Ends the output behind the bytes that wait. */
    void endOutput() {
        outputEnds = true;
        proceed();
    }

    boolean hasUnsentBytes() {
        return unsentBytes > 0;
    }

    /** The other side allows so many more bytes. */
    void widen(int bytes) {
        credit += bytes;
        proceed();
    }

    /** Number of bytes that wait and fit the window. */
    long sendable(int firstWindow) {
        return Math.max(0, Math.min(unsentBytes, firstWindow + credit));
    }

    /** Moves bytes that are {@link #sendable} into a frame. Call {@link #proceed} after the last one of a turn. */
    void moveTo(ByteBuf frame, int bytes) {
        credit -= bytes;
        unsentBytes -= bytes;
        connection.count(bytes);
        for (int left = bytes; left > 0; dropSent()) {
            ByteBuf next = unsent.element();
            int length = Math.min(left, next.readableBytes());
            frame.writeBytes(next, length);
            left -= length;
        }
    }

    private void dropSent() {
        while (!unsent.isEmpty() && (closed || !unsent.element().isReadable())) {
            unsent.remove().release();
            sentBuffers++;
        }
    }

    /** Reports what is sent, and asks for a turn or ends the output. */
    void proceed() {
        dropSent();
        if (sentBuffers > 0 && owner != null) {
            owner.sent(sentBuffers);
            sentBuffers = 0;
        }
        if (unsentBytes > 0) {
            connection.writer.schedule(this);
        } else if (outputEnds && !outputEnded && !closed) {
            outputEnded = true;
            connection.writer.end(id);
            closeIfEnded();
        }
    }

    /** Checks that the other side may send so many bytes. */
    void receives(int bytes) throws Http2Exception {
        allowedBytes -= bytes;
        TunnelReader.require(allowedBytes >= 0 && !inputEnded, "more data than the stream's window allows");
    }

    void endInput() {
        inputEnded = true;
        closeIfEnded();
    }

    /** So many bytes have left the memory. The other side learns it when they are half a window, or when the window grows. */
    void read(int bytes) {
        if (closed) {
            return;
        }
        int more = window.read(bytes, connection.roundTripNanos(), System.nanoTime());
        readBytes += bytes + more;
        if (readBytes >= window.bytes() / 2) {
            connection.writer.windowUpdate(id, readBytes);
            allowedBytes += readBytes;
            readBytes = 0;
        }
    }

    /** Does nothing if the stream is closed. */
    void reset(Http2Error code) {
        if (!closed) {
            connection.writer.reset(id, code);
            close();
        }
    }

    private void closeIfEnded() {
        if (inputEnded && outputEnded) {
            close();
        }
    }

    /** Sends nothing, and drops what waits. */
    void close() {
        closed = true;
        unsentBytes = 0;
        connection.streams().remove(id);
        if (owner != null) {
            owner.ended(TunnelException.missing("its tunnel was lost"), false);
        }
        proceed();
        owner = null;
    }
}
