package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.transport.Dialer;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The half of a stream that lives on the thread of the tunnels. {@link StreamChannel} is the other one. */
final class TunnelStream {
    private final StreamChannel channel;
    private final EventLoop tunnels;

    /** Null until the stream has its place in a connection. */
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

    /** @param tunnels the thread of the tunnels */
    TunnelStream(StreamChannel channel, EventLoop tunnels) {
        this.channel = channel;
        this.tunnels = tunnels;
    }

    // ---- what the channel asks for, on its own thread

    /** Whether it got a working connection without waiting for one, so that the endpoint had all the time to answer. */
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

    /** The channel's handlers have taken so many bytes. */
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

    /** @param resets whether the other side should see a failure */
    void close(boolean resets) {
        ask(() -> channelClosed(resets));
    }

    // ---- the same on the thread of the tunnels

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
            // The last words of a side that resets, such as the answer to an upload that it refuses, go first.
            at.connection.writer.flush();
        }
        if (resets || at.hasUnsentBytes()) {
            at.connection.abort(at);
        } else {
            at.endOutput();
            // Nobody reads here any more (RFC 9113, 8.1).
            at.reset(Http2Error.NO_ERROR);
        }
    }

    // ---- what the connection reports

    /** It has to wait for a connection. @param givenUp runs if the channel closes first */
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

    /** So many buffers were sent, or will never be. */
    void sent(int buffers) {
        tell(() -> channel.written(buffers));
    }

    /** At a load balancer, what the backend was asked to connect it to. */
    TunnelTarget target() {
        return target;
    }

    void target(TunnelTarget asked) {
        target = asked;
    }

    /** At a load balancer, the number of the UDP flow that it carries. */
    long flow() {
        return flow;
    }

    void flow(long number) {
        flow = number;
    }

    /** Whether its channel still waits for the backend to connect it. Nothing has been sent on it then. */
    boolean isConnecting() {
        return !connected && !closed && !released;
    }

    /** Gives up its place, to wait for another one. Only while it {@link #isConnecting}. */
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

    /** The endpoint has accepted the connection. */
    void connected() {
        connected = true;
        tell(channel::connected);
    }

    /** Keeps a copy until {@link #passOn}. Returns whether nothing else waits for that. */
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

    /** Gives the channel what has arrived. Once for each read of the tunnel, because it wakes another thread. */
    void passOn() {
        ByteQueue bytes = arrived;
        arrived = null;
        if (bytes != null && (released || !tell(() -> channel.received(bytes)))) {
            bytes.release();
        }
    }

    /** The bytes that arrive next have the {@link TunnelWriter#REUSE_MARK}. */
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
     * The stream is over. Only the first call counts.
     *
     * @param cause what the channel reports, unless all input has arrived
     * @param aborted whether the channel should report it at once, and drop what it has not read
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

    /** Always later, because the handlers of the channel may do anything. */
    private boolean tell(Runnable task) {
        return Handover.run(tunnels, channel.eventLoop(), task);
    }
}
