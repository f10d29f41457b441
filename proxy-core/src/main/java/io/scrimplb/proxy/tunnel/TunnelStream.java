package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.transport.Dialer;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of a stream that runs on the tunnel thread. {@link StreamChannel} is its counterpart on the event loop. */
final class TunnelStream {
    private final StreamChannel channel;
    private final EventLoop tunnels;

    /** Null until the stream has been assigned to a connection. */
    private volatile @Nullable WireStream wire;

    private @Nullable ByteQueue arrived;

    private Runnable abandoned = () -> {};
    private volatile boolean waited;
    private TunnelTarget target = new TunnelTarget(0, 0);
    private long flow;
    private boolean connected;
    private boolean inputEnded;

    private boolean closed;
    private boolean released;

    /** @param tunnels the tunnel thread */
    TunnelStream(StreamChannel channel, EventLoop tunnels) {
        this.channel = channel;
        this.tunnels = tunnels;
    }

    // ---- Called by the channel, on its event loop

    /**
     * Returns whether the stream got a working tunnel connection without waiting. Only then can a connect timeout be
     * blamed on the endpoint.
     */
    boolean hasBegunAtOnce() {
        WireStream at = wire;
        return at != null && !waited && !at.connection.isDoubtful();
    }

    /** Sends buffers, and takes ownership of them. */
    void write(List<ByteBuf> buffers) {
        if (tunnels.inEventLoop()) {
            send(buffers);
        } else if (!ask(() -> send(buffers))) {
            buffers.forEach(ByteBuf::release);
        }
    }

    /** Reports that the channel's handlers have consumed the given number of bytes. */
    void read(int bytes) {
        ask(() -> {
            WireStream at = wire;
            if (at != null) {
                at.read(bytes);
            }
        });
    }

    /**
     * Sets the {@link TunnelWriter#REUSE_MARK} on the next DATA frame. Does nothing if earlier bytes are still waiting
     * to be sent.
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

    void endOutput() {
        ask(() -> {
            WireStream at = wire;
            if (at != null) {
                at.endOutput();
            }
        });
    }

    /** @param resets whether the peer should see the close as a failure */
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
        at.window.close();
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
    void waits(Runnable givenUp) {
        waited = true;
        abandoned = givenUp;
    }

    boolean isClosed() {
        return closed;
    }

    void begin(WireStream stream) {
        wire = stream;
        stream.owner = this;
    }

    /** Notifies the channel that the given number of buffers have been sent or discarded. */
    void sent(int buffers) {
        tell(() -> channel.written(buffers));
    }

    /** Returns the target to which the backend was asked to connect this stream. Only used on a load balancer. */
    TunnelTarget target() {
        return target;
    }

    void target(TunnelTarget asked) {
        target = asked;
    }

    /** Returns the number of the UDP flow that this stream carries. Only used on a load balancer. */
    long flow() {
        return flow;
    }

    void flow(long number) {
        flow = number;
    }

    /**
     * Returns whether the channel is still waiting for the backend to connect to the endpoint. If so, no data has been
     * sent yet.
     */
    boolean isConnecting() {
        return !connected && !closed && !released;
    }

    /**
     * Detaches this stream from its HTTP/2 stream, so that it can wait for a new one. Only allowed while {@link
     * #isConnecting} is true.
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
        tell(channel::connected);
    }

    /**
     * Buffers a copy of received bytes until {@link #passOn} is called. Returns true if the buffer was empty before.
     */
    boolean received(ByteBuf bytes, int length) {
        ByteQueue waiting = arrived;
        boolean first = waiting == null;
        if (waiting == null) {
            waiting = new ByteQueue();
            arrived = waiting;
        }
        waiting.copy(bytes, length);
        return first;
    }

    /**
     * Delivers the buffered bytes to the channel. Called only once per read from the tunnel, because it wakes up
     * another thread.
     */
    void passOn() {
        ByteQueue bytes = arrived;
        arrived = null;
        if (bytes != null && (released || !tell(() -> channel.received(bytes)))) {
            bytes.release();
        }
    }

    /** Notifies the channel that the next bytes arrived in a frame with the {@link TunnelWriter#REUSE_MARK}. */
    void marked() {
        passOn();
        tell(channel::marked);
    }

    void inputEnded() {
        passOn();
        inputEnded = true;
        tell(channel::inputEnded);
    }

    void goingAway() {
        if (connected) {
            tell(() -> channel.pipeline().fireUserEventTriggered(Dialer.Event.GOING_AWAY));
        }
    }

    /**
     * Called when the stream has ended. Only the first call has an effect.
     *
     * @param cause the error that the channel reports, unless all input has arrived
     * @param aborted whether the channel should report the error immediately and discard unread data
     */
    void ended(IOException cause, boolean aborted) {
        if (!closed) {
            passOn();
            closed = true;
            IOException failure = inputEnded && connected && !aborted ? null : cause;
            tell(() -> channel.streamClosed(failure, aborted));
        }
    }

    private boolean ask(Runnable task) {
        if (tunnels.inEventLoop()) {
            task.run();
            return true;
        }
        return Handover.run(channel.eventLoop(), tunnels, task);
    }

    /**
     * Schedules a task on the channel's event loop. The task never runs inline, because the channel's handlers can have
     * arbitrary side effects.
     */
    private boolean tell(Runnable task) {
        return Handover.run(tunnels, channel.eventLoop(), task);
    }
}
