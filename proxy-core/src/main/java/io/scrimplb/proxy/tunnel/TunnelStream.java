package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.transport.Dialer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** The half of a stream that lives on the thread of the tunnels. {@link StreamChannel} is the other one. */
final class TunnelStream {
    private final StreamChannel channel;
    private final Executor tunnels;

    /** Null until the stream has its place in a connection. */
    private volatile @Nullable Binding binding;

    private @Nullable ByteQueue arrived;
    private @Nullable ChannelFuture lastWrite;
    private Runnable abandoned = () -> {};
    private volatile boolean waited;
    private TunnelTarget target = new TunnelTarget(0, 0);
    private long flow;
    private boolean connected;
    private boolean inputEnded;
    private boolean outputEnded;
    private boolean closed;
    private boolean released;

    private record Binding(TunnelConnection connection, Http2Stream stream, StreamWindow window) {}

    /** @param tunnels the thread of the tunnels */
    TunnelStream(StreamChannel channel, Executor tunnels) {
        this.channel = channel;
        this.tunnels = tunnels;
    }

    // ---- what the channel asks for, on its own thread

    /** Whether it got a connection without waiting for one, so that the endpoint had all the time to answer. */
    boolean hasBegunAtOnce() {
        return binding != null && !waited;
    }

    /** Sends buffers, and takes ownership of them. */
    void write(List<ByteBuf> buffers) {
        if (!run(tunnels, () -> send(buffers))) {
            buffers.forEach(ByteBuf::release);
        }
    }

    /** The channel's handlers have taken so many bytes. */
    void read(int bytes) {
        run(tunnels, () -> {
            Binding at = binding;
            if (at != null && !closed) {
                int more = at.window().read(bytes, at.connection().roundTripNanos(), System.nanoTime());
                at.connection().consume(at.stream(), bytes, more);
            }
        });
    }

    void endOutput() {
        run(tunnels, this::sendEnd);
    }

    /** @param resets whether the other side should see a failure */
    void close(boolean resets) {
        run(tunnels, () -> channelClosed(resets));
    }

    // ---- the same on the thread of the tunnels

    private void send(List<ByteBuf> buffers) {
        Binding at = binding;
        for (ByteBuf buffer : buffers) {
            // An empty buffer only asks when the others are sent.
            if (at != null && !closed && !outputEnded && buffer.isReadable()) {
                lastWrite = at.connection().write(at.stream(), buffer, false);
            } else {
                buffer.release();
            }
        }
        int count = buffers.size();
        afterWrites(() -> tell(() -> channel.written(count)));
    }

    private void sendEnd() {
        Binding at = binding;
        if (at != null && !closed && !outputEnded) {
            outputEnded = true;
            lastWrite = at.connection().write(at.stream(), Unpooled.EMPTY_BUFFER, true);
        }
    }

    private void afterWrites(Runnable task) {
        if (lastWrite == null) {
            task.run();
        } else {
            lastWrite.addListener(done -> task.run());
        }
    }

    private void channelClosed(boolean resets) {
        released = true;
        Binding at = binding;
        if (at == null) {
            closed = true;
            abandoned.run();
            return;
        }
        at.window().close();
        if (closed) {
            return;
        }
        // The last words of a side that resets, such as the answer to an upload that it refuses, go first.
        at.connection().flushNow();
        if (resets || (lastWrite != null && !lastWrite.isDone())) {
            at.connection().abort(at.stream());
        } else {
            sendEnd();
            // Nobody reads here any more (RFC 9113, 8.1).
            afterWrites(() -> tunnels.execute(() -> {
                if (!closed) {
                    at.connection().reset(at.stream(), Http2Error.NO_ERROR);
                }
            }));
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

    void begin(TunnelConnection connection, Http2Stream stream, StreamWindow window) {
        binding = new Binding(connection, stream, window);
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
        binding = null;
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
    boolean received(ByteBuf bytes, ByteBufAllocator allocator) {
        ByteQueue waiting = arrived;
        boolean first = waiting == null;
        if (waiting == null) {
            waiting = new ByteQueue();
            arrived = waiting;
        }
        waiting.copy(bytes, allocator);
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

    private boolean tell(Runnable task) {
        return run(channel.eventLoop(), task);
    }

    /** Returns false if the thread has ended, as happens when the process stops. */
    private static boolean run(Executor thread, Runnable task) {
        try {
            thread.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }
}
