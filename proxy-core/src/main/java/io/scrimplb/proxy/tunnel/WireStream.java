package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.transport.TunnelException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/2 state of a tunnel stream: its send and receive windows, whether each direction has ended, and the data
 * queued for sending. Confined to the tunnel thread.
 */
final class WireStream {
    final int id;
    final TunnelConnection connection;
    final StreamWindow window;

    /**
     * The receiver of this stream's data and events. It is null while a backend is still connecting to the application,
     * and after the stream has closed.
     */
    @Nullable
    TunnelStream owner;

    /** On a backend, the Unix socket that this stream leads to; otherwise null. */
    @Nullable
    LocalEndpoint socket;

    /** Whether this stream is in the round-robin queue of the {@link TunnelWriter}. */
    boolean scheduled;

    /** Whether to set the {@link TunnelWriter#REUSE_MARK} on the next DATA frame. */
    boolean marksNextFrame;

    /**
     * Whether the load balancer is waiting for the backend to echo the {@code REUSE_MARK} flag. The load balancer sends
     * this flag when it reuses a stream for another request, and the echo confirms that the reuse is safe. A flag that
     * the load balancer receives while this field is false is ignored.
     */
    boolean expectsMark;

    private final ArrayDeque<ByteBuf> unsent = new ArrayDeque<>(2);
    private long unsentBytes;

    /** The number of completed writes that the channel has not been told about yet. */
    private int sentBuffers;

    /**
     * The current send window minus the initial window, in bytes. The value rises when the peer sends a window update,
     * and falls when we send data.
     */
    private long credit;

    /** The number of bytes that the peer may still send. */
    private int allowedBytes = StreamWindow.FIRST_BYTES;

    /** The number of consumed bytes that have not yet been reported to the peer in a WINDOW_UPDATE. */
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

    /**
     * Queues buffers for sending and takes ownership of them. An empty buffer can be used to find out when the
     * preceding buffers have been sent.
     */
    void send(List<ByteBuf> buffers) {
        for (ByteBuf buffer : buffers) {
            unsentBytes += outputEnds ? 0 : buffer.readableBytes();
            unsent.add(outputEnds ? buffer.skipBytes(buffer.readableBytes()) : buffer);
        }
        proceed();
    }

    /** Ends the output once the queued data has been sent. */
    void endOutput() {
        outputEnds = true;
        proceed();
    }

    boolean hasUnsentBytes() {
        return unsentBytes > 0;
    }

    /** Increases the send window after a WINDOW_UPDATE from the peer. */
    void widen(int bytes) {
        credit += bytes;
        proceed();
    }

    /**
     * Returns the number of queued bytes that fit in the send window.
     *
     * @param firstWindow the peer's initial window size
     */
    long sendable(int firstWindow) {
        return Math.max(0, Math.min(unsentBytes, firstWindow + credit));
    }

    /**
     * Moves queued data into a DATA frame. Call {@link #proceed} after filling the last frame of a batch.
     *
     * @param bytes the amount to move, at most {@link #sendable}
     */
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

    /**
     * Takes the next step in sending. It tells the channel which writes have completed, and schedules any remaining
     * data. If no data remains and the output has been shut down, it sends END_STREAM.
     */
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

    /** Deducts received bytes from the receive window, and throws if the peer was not allowed to send them. */
    void receives(int bytes) throws Http2Exception {
        allowedBytes -= bytes;
        TunnelReader.require(allowedBytes >= 0 && !inputEnded, "more data than the stream's window allows");
    }

    void endInput() {
        inputEnded = true;
        closeIfEnded();
    }

    /**
     * Records that received bytes have been consumed. A WINDOW_UPDATE is sent once half of the window has been
     * consumed, or when the window grows.
     */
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

    /** Sends RST_STREAM and closes the stream, unless it is already closed. */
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

    /** Closes the stream without notifying the peer, and discards queued data. */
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
