package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/2 state of a tunnel stream: its send and receive windows, whether each direction has ended, and the data
 * queued for sending. Confined to the tunnel thread.
 */
final class WireStream {
    /** The initial window is small, to limit how much data is buffered for a reader that stalls at once. */
    static final int INITIAL_WINDOW_BYTES = 64 * 1024;

    final int id;
    final TunnelConnection connection;

    /**
     * The receiver of this stream's data and events. It is null while a backend is still connecting to the application,
     * and after the stream has closed.
     */
    @Nullable
    TunnelStream owner;

    /** On a backend, the client that this stream serves; see {@link TunnelConnection#CLIENT_FIELD}. */
    int clientNumber;

    /** Whether this stream is in the round-robin queue of the {@link TunnelWriter}. */
    boolean scheduled;

    /** Whether to set the {@link TunnelWriter#REUSE_MARK} on the next DATA frame. */
    boolean marksNextFrame;

    /**
     * Whether the load balancer is waiting for the backend to confirm that this stream is safe to reuse. The backend
     * confirms by echoing {@code REUSE_MARK}. Unexpected echoes are ignored.
     */
    boolean expectsMark;

    private final ArrayDeque<ByteBuf> unsent = new ArrayDeque<>(2);
    private long unsentBytes;

    /** The number of completed writes that the channel has not been notified of yet. */
    private int sentBuffers;

    /**
     * The current send window minus the initial window, in bytes. The value rises when the peer sends a window update,
     * and falls when we send data.
     */
    private long credit;

    /** The number of bytes that the peer may still send. */
    private int allowedBytes = INITIAL_WINDOW_BYTES;

    /** Sizes the receive window. Null until data arrives for the stream's owner. */
    private @Nullable WindowEstimator window;

    /** Whether the peer has been asked to return credit, and has sent neither an answer nor data since. */
    private boolean recalled;

    private boolean outputEnds;
    private boolean outputEnded;
    private boolean inputEnded;
    private boolean closed;

    WireStream(int id, TunnelConnection connection) {
        this.id = id;
        this.connection = connection;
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
    void consumeWindow(int bytes) throws Http2Exception {
        allowedBytes -= bytes;
        TunnelReader.require(allowedBytes >= 0 && !inputEnded, "more data than the stream's window allows");
        recalled = false;
        if (window == null && owner != null) {
            window = owner.newWindow();
        }
        if (window != null) {
            window.received(bytes, allowedBytes, connection.now());
        }
    }

    /** See {@link WindowEstimator#isOverdrawn}. */
    boolean isOverdrawn() {
        return window != null && window.isOverdrawn();
    }

    void endInput() {
        inputEnded = true;
        closeIfEnded();
    }

    /** Records that received bytes have been consumed on behalf of a client, and lets the peer send more. */
    void read(int bytes, long client) {
        if (window != null) {
            window.setClient(client);
            window.consumed(bytes, closed || inputEnded ? 0 : Long.MAX_VALUE);
            grantCredit(window);
        }
    }

    private void grantCredit(WindowEstimator estimator) {
        int bytes = estimator.bytes() - estimator.waitingBytes() - allowedBytes;
        if (!closed && bytes >= estimator.updateBytes()) {
            connection.writer.writeWindowUpdate(id, bytes);
            allowedBytes += bytes;
        }
    }

    /** Shrinks the window of a paused transfer, and recalls the credit that is no longer backed by memory. */
    void sweep() {
        if (window == null) {
            return;
        }
        window.sweep(connection.now());
        int excess = allowedBytes - INITIAL_WINDOW_BYTES - window.borrowedBytes();
        if (excess > 0 && !recalled) {
            recalled = true;
            connection.writer.credit(TunnelWriter.RECALL_CREDIT, id, excess);
        }
    }

    /** Gives up as much of the recalled credit as is still unused, but keeps the initial window. */
    void returnCredit(int recalledBytes) {
        int bytes = (int) Math.min(recalledBytes, Math.max(0, credit));
        if (bytes > 0) {
            credit -= bytes;
            connection.writer.credit(TunnelWriter.RETURN_CREDIT, id, bytes);
        }
    }

    void creditReturned(int bytes) {
        recalled = false;
        allowedBytes = Math.max(0, allowedBytes - bytes);
        if (window != null) {
            grantCredit(window);
        }
    }

    /** Repays the memory borrowed for the window. Call this once the stream's buffered data has been released. */
    void closeWindow() {
        if (window != null) {
            window.close();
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
        connection.remove(this);
        if (owner != null) {
            owner.ended(TunnelException.missing("its tunnel was lost"), false);
        }
        proceed();
        owner = null;
    }
}
