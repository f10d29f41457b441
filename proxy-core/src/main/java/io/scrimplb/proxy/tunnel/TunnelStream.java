package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import io.scrimplb.proxy.transport.stream.ByteQueue;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The half of a tunnel stream that runs on the tunnel thread. The other half, {@link StreamChannel}, runs on the event
 * loop of the request that uses the stream. This class passes data and events between the two threads.
 */
final class TunnelStream {
    private final StreamChannel channel;

    /** The loop that this half is confined to. It changes only before the stream is connected. */
    private volatile EventLoop owner;

    /** The underlying HTTP/2 stream, or null while this stream is waiting for a tunnel connection. */
    private volatile @Nullable WireStream wire;

    private @Nullable ByteQueue arrived;

    private Runnable abandoned = () -> {};
    private volatile boolean waited;
    private TunnelTarget target = new TunnelTarget(0, 0);
    private long flow;
    private boolean forStranger;
    private int clientNumber;
    private boolean connected;
    private boolean inputEnded;

    private boolean closed;
    private boolean released;

    /** @param owner the loop that this half is confined to at first */
    TunnelStream(StreamChannel channel, EventLoop owner) {
        this.channel = channel;
        this.owner = owner;
    }

    // ---- Called by the channel, on its event loop

    /**
     * Returns whether this stream got a healthy tunnel connection without waiting. Used to decide whether to blame a
     * connect timeout on the endpoint or on the tunnel.
     */
    boolean hasBegunAtOnce() {
        WireStream at = wire;
        return at != null && !waited && !at.connection.isUnresponsive();
    }

    /** Sends buffers, and takes ownership of them. */
    void write(List<ByteBuf> buffers) {
        if (owner.inEventLoop()) {
            send(buffers);
        } else if (!ask(() -> send(buffers))) {
            buffers.forEach(ByteBuf::release);
        }
    }

    /**
     * Reports that the channel's handlers have consumed the given number of bytes, so that flow control can let the
     * peer send more.
     */
    void read(int bytes, long client) {
        ask(() -> {
            WireStream at = wire;
            if (at != null) {
                at.read(bytes, client);
            }
        });
    }

    /**
     * Marks the next DATA frame as the start of a new request or response; see {@link TunnelWriter#REUSE_MARK}. Does
     * nothing if part of the previous message is still queued.
     */
    void mark() {
        ask(() -> {
            WireStream at = wire;
            if (at != null && !at.hasUnsentBytes()) {
                at.marksNextFrame = true;
                at.expectsMark = true;
            }
        });
    }

    /** Tells the backend that the stream now serves another client. */
    void nameClient(int number) {
        ask(() -> {
            WireStream at = wire;
            if (at != null && !closed) {
                at.connection.writer.writeClient(at.id, number);
            }
        });
    }

    void endOutput() {
        ask(() -> {
            WireStream at = wire;
            if (at != null) {
                at.endOutput();
            }
        });
    }

    /**
     * Closes the stream because its channel has closed.
     *
     * @param resets whether the peer should see a failure rather than a normal end
     */
    void close(boolean resets) {
        ask(() -> channelClosed(resets));
    }

    // ---- Channel operations, as executed on the tunnel thread

    private void send(List<ByteBuf> buffers) {
        WireStream at = wire;
        if (at != null && !closed) {
            at.send(buffers);
        } else {
            buffers.forEach(ByteBuf::release);
            sent(buffers.size());
        }
    }

    private void channelClosed(boolean resets) {
        released = true;
        WireStream at = wire;
        if (at == null) {
            closed = true;
            abandoned.run();
            return;
        }
        at.closeWindow();
        if (at.hasUnsentBytes()) {
            // Flush pending data before the reset. It may be important, such as the response that rejects an upload.
            at.connection.writer.flush();
        }
        if (resets || at.hasUnsentBytes()) {
            at.connection.abort(at);
        } else {
            at.endOutput();
            // Tell the peer to stop sending, because this side no longer reads the stream (RFC 9113, 8.1).
            at.reset(Http2Error.NO_ERROR);
        }
    }

    // ---- Events from the tunnel connection

    /**
     * Records that this stream has to wait for a tunnel connection.
     *
     * @param givenUp runs if the channel closes while the stream is still waiting
     */
    void markWaiting(Runnable givenUp) {
        waited = true;
        abandoned = givenUp;
    }

    EventLoop requestLoop() {
        return channel.eventLoop();
    }

    /** Confines this half to another loop, and continues there. The caller must not use the stream afterwards. */
    void moveTo(EventLoop loop, Runnable next) {
        owner = loop;
        ask(next);
    }

    /** Runs a task on this half's loop, but never inline. May be called from any thread. */
    void runLater(Runnable task) {
        Handover.execute(owner, () -> ask(task));
    }

    boolean isClosed() {
        return closed;
    }

    WindowEstimator newWindow() {
        return new WindowEstimator(channel.lender(), 0, WireStream.INITIAL_WINDOW_BYTES);
    }

    void begin(WireStream stream) {
        wire = stream;
        stream.owner = this;
    }

    /** Notifies the channel that the given number of buffers have been sent or discarded. */
    void sent(int buffers) {
        runOnChannel(() -> channel.written(buffers));
    }

    /** Returns this stream's destination on the backend. Only used on a load balancer. */
    TunnelTarget target() {
        return target;
    }

    void setTarget(TunnelTarget asked) {
        target = asked;
    }

    /** Returns the ID of this stream's UDP flow. Only used on a load balancer. */
    long flow() {
        return flow;
    }

    void setFlow(long number) {
        flow = number;
    }

    /** See {@link TunnelConnection#STRANGER_FIELD}. Only used on a load balancer. */
    boolean isForStranger() {
        return forStranger;
    }

    void setForStranger(boolean stranger) {
        forStranger = stranger;
    }

    /** Returns the number of the client that the stream was opened for. Only used on a load balancer. */
    int clientNumber() {
        return clientNumber;
    }

    void setClientNumber(int number) {
        clientNumber = number;
    }

    /** Returns whether the backend is still connecting to the endpoint. No data is sent during this phase. */
    boolean isConnecting() {
        return !connected && !closed && !released;
    }

    /**
     * Detaches this stream from its tunnel connection, so that it can be retried on another one. Only allowed while
     * {@link #isConnecting} is true.
     */
    void leave() {
        WireStream at = wire;
        if (at != null) {
            at.owner = null;
        }
        wire = null;
    }

    boolean isConnected() {
        return connected;
    }

    /** Called when the endpoint has accepted the connection. */
    void connected() {
        connected = true;
        runOnChannel(channel::connected);
    }

    /**
     * Keeps received bytes until {@link #deliver} is called. Returns true if the buffer was empty before.
     */
    boolean received(ByteBuf bytes, int length) {
        ByteQueue waiting = arrived;
        boolean first = waiting == null;
        if (waiting == null) {
            waiting = new ByteQueue();
            arrived = waiting;
        }
        waiting.share(bytes, length);
        return first;
    }

    /**
     * Delivers the received bytes to the channel's event loop. Waking that thread is expensive, so call this once per
     * socket read instead of once per frame.
     */
    void deliver() {
        ByteQueue bytes = arrived;
        arrived = null;
        if (bytes != null && (released || !runOnChannel(() -> channel.received(bytes)))) {
            bytes.release();
        }
    }

    /**
     * If the buffers are full, stops reading from the tunnel's socket until the channel's event loop has caught up. Only that
     * loop can free memory, and data that is on its way there is not charged to any client yet.
     */
    void pauseIfBuffersAreFull(ChannelConfig socket) {
        if (socket.isAutoRead()
                && channel.areBuffersFull()
                && runOnChannel(() -> ask(() -> socket.setAutoRead(true)))) {
            socket.setAutoRead(false);
        }
    }

    /**
     * Tells the channel that a new request or response begins here; see {@link TunnelWriter#REUSE_MARK}. All earlier
     * bytes are delivered first.
     */
    void marked() {
        deliver();
        runOnChannel(channel::marked);
    }

    void inputEnded() {
        deliver();
        inputEnded = true;
        runOnChannel(channel::inputEnded);
    }

    void onGoAway() {
        if (connected) {
            runOnChannel(() -> channel.pipeline().fireUserEventTriggered(Dialer.Event.GOING_AWAY));
        }
    }

    /**
     * Tells the channel that the stream has ended. Only the first call has an effect.
     *
     * @param cause the error to report if the stream was aborted or the peer had not finished sending
     * @param aborted whether the channel should discard unread data and report the error immediately
     */
    void ended(IOException cause, boolean aborted) {
        if (!closed) {
            deliver();
            closed = true;
            IOException failure = inputEnded && connected && !aborted ? null : cause;
            runOnChannel(() -> channel.streamClosed(failure, aborted));
        }
    }

    private boolean ask(Runnable task) {
        EventLoop present = owner;
        if (present.inEventLoop()) {
            task.run();
            return true;
        }
        // Ask again there, because the stream may move meanwhile.
        return Handover.run(channel.eventLoop(), present, () -> ask(task));
    }

    /**
     * Queues a task on the channel's event loop. The task never runs inline, so handlers cannot re-enter the tunnel
     * during an operation.
     */
    private boolean runOnChannel(Runnable task) {
        return Handover.run(owner, channel.eventLoop(), task);
    }
}
