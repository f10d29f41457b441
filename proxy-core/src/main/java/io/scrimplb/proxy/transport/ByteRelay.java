package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.net.InetAddress;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects two channels of one event loop and copies bytes both ways until both sides have ended. A side is not read while the
 * other side is not ready to write. A half-close and a reset are passed on.
 */
public final class ByteRelay implements Sweepable {
    /** Receives events of a relay, on its event loop. */
    public interface Events {
        /** For a relay behind a load balancer, which counts the bytes and ends idle connections. */
        Events UNCOUNTED = new Events() {
            @Override
            public void received(int bytes) {}

            @Override
            public void sent(int bytes) {}

            @Override
            public void ended(Ending ending) {}
        };

        /** Bytes came from the client. */
        void received(int bytes);

        /** Bytes came from the endpoint, for the client. */
        void sent(int bytes);

        /** Both channels are closed, or close as soon as everything is written. Called exactly once. */
        void ended(Ending ending);

        /** The relay is still open. Called at every sweep. */
        default void lasts(long nowNanos) {}

        /** Whether a trusted proxy has forwarded the session for one of these clients. */
        default boolean isForwardedFor(Predicate<InetAddress> clients) {
            return false;
        }

        /** Bytes of heap that the receiver keeps for the relay. */
        default long keptBytes() {
            return 0;
        }
    }

    /** Why a relay ended. */
    public enum Ending {
        /** One side closed, or both ended their output. */
        CLOSED(null),
        /** The client's connection was reset. */
        CLIENT_RESET(ErrorCause.CLIENT_ABORTED),
        /** The endpoint's connection was reset. */
        ENDPOINT_RESET(ErrorCause.UPSTREAM_RESET),
        /** No data in either direction for too long. */
        IDLE(ErrorCause.TUNNEL_IDLE),
        /** Closed to keep the memory budget. */
        EVICTED(ErrorCause.MEMORY_LIMIT),
        BANNED(ErrorCause.BANNED);

        private final @Nullable ErrorCause cause;

        Ending(@Nullable ErrorCause cause) {
            this.cause = cause;
        }

        /** The error to count; null for a normal end. */
        public @Nullable ErrorCause cause() {
            return cause;
        }
    }

    /** How long a closing side may read nothing of what is still to be written. */
    private static final long FLUSH_STALL_NANOS = 60_000_000_000L;

    /** Longest silence after one side has ended its output. */
    private static final long HALF_CLOSED_NANOS = 300_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(ByteRelay.class);

    private final Loop loop;
    private final Channel client;
    private final Channel endpoint;
    private final long idleNanos;
    private final Events events;
    private int sweepIndex = NOT_SWEPT;

    private final StallTimer watch = new StallTimer();

    /** Whether data has moved since the last sweep. Avoids reading the clock for every message. */
    private boolean active;

    private long movedBytes;

    private int openInputs = 2;

    /** Null while the relay runs. */
    private @Nullable Ending ending;

    private final RelaySide clientSide;
    private final RelaySide endpointSide;
    private final PausedTransfer download;

    /**
     * Prepares a relay. {@link #start} starts it. No other handler may read from the channels any more.
     *
     * @param idleNanos longest time without data in either direction
     */
    public ByteRelay(Loop loop, Channel client, Channel endpoint, long idleNanos, Events events) {
        this.loop = loop;
        this.client = client;
        this.endpoint = endpoint;
        this.idleNanos = idleNanos;
        this.events = events;
        this.clientSide = new RelaySide(this, loop, client, endpoint, Ending.CLIENT_RESET);
        this.endpointSide = new RelaySide(this, loop, endpoint, client, Ending.ENDPOINT_RESET);
        this.download = new PausedTransfer(loop);
    }

    /**
     * Adds handlers at the end of both pipelines and starts reading. Takes ownership of both buffers. Must run on the event
     * loop.
     *
     * @param fromClient what was already read from the client
     * @param fromEndpoint what was already read from the endpoint
     */
    public void start(ByteBuf fromClient, ByteBuf fromEndpoint) {
        watch.restart(System.nanoTime());
        if (events == Events.UNCOUNTED) {
            // The load balancer in front knows the clients, and keeps each within its share.
            ClientAddresses.markShared(client);
        }
        loop.addToSweep(this);
        client.pipeline().addLast(clientSide);
        endpoint.pipeline().addLast(endpointSide);
        if (!client.isActive() || !endpoint.isActive()) {
            // A channel was closed while its handlers were replaced, and nobody else would notice.
            fromClient.release();
            fromEndpoint.release();
            end(Ending.CLOSED);
            return;
        }
        tune(client);
        tune(endpoint);
        if (client instanceof EpollSocketChannel from
                && endpoint instanceof EpollSocketChannel to
                && passesBytesAsTheyAre(from)
                && passesBytesAsTheyAre(to)) {
            clientSide.goDirect(from, to);
            endpointSide.goDirect(to, from);
        }
        clientSide.inject(fromClient);
        endpointSide.inject(fromEndpoint);
        if (!client.isActive() || !endpoint.isActive()) {
            end(Ending.CLOSED);
        }
        clientSide.resume();
        endpointSide.resume();
    }

    /** Only outbound handlers, such as TLS, change the bytes that are written. */
    private static boolean passesBytesAsTheyAre(Channel channel) {
        for (Map.Entry<String, ChannelHandler> handler : channel.pipeline()) {
            if (handler.getValue() instanceof ChannelOutboundHandler) {
                return false;
            }
        }
        return true;
    }

    private static void tune(Channel channel) {
        try {
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
            channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        } catch (ChannelException e) {
            // The socket is closing, which is reported separately.
            log.debug("could not set the options of a socket: {}", e.getMessage());
        }
    }

    @Override
    public void sweep(long nowNanos) {
        if (active) {
            active = false;
            watch.restart(nowNanos);
        }
        if (!ended()) {
            events.lasts(nowNanos);
            clientSide.sweep();
            endpointSide.sweep();
            // The kernel does not report a reset after the end of input, so a half-closed session must not wait long.
            long allowed = openInputs < 2 ? Math.min(idleNanos, HALF_CLOSED_NANOS) : idleNanos;
            if (watch.still(0, nowNanos) > allowed) {
                end(Ending.IDLE);
            }
            return;
        }
        // Pending data may be sent slowly, but it has to move.
        long mark = LingeringClose.pendingMark(client) * 31 + LingeringClose.pendingMark(endpoint);
        long still = watch.still(mark, nowNanos);
        if (still > FLUSH_STALL_NANOS) {
            LingeringClose.reset(client);
            LingeringClose.reset(endpoint);
        }
    }

    @Override
    public Channel clientChannel() {
        return client;
    }

    @Override
    public long heapBytes() {
        return Footprint.of(client) + Footprint.of(endpoint) + events.keptBytes();
    }

    @Override
    public boolean isBusy() {
        return true;
    }

    @Override
    public long heldBytes() {
        return unsentBytes() + HeldInput.of(client) + HeldInput.of(endpoint);
    }

    @Override
    public void forEachEndpoint(Consumer<Channel> action) {
        action.accept(endpoint);
    }

    @Override
    public long progressMark() {
        return movedBytes - unsentBytes();
    }

    private long unsentBytes() {
        return LingeringClose.pendingBytes(client) + LingeringClose.pendingBytes(endpoint);
    }

    @Override
    public void evict() {
        end(Ending.EVICTED);
        abort();
        loop.removeFromSweep(this);
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        if (events.isForwardedFor(banned)) {
            end(Ending.BANNED);
        }
    }

    /** A session runs until one of its sides ends it. */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        LingeringClose.reset(client);
        LingeringClose.reset(endpoint);
    }

    @Override
    public int sweepIndex() {
        return sweepIndex;
    }

    @Override
    public void sweepIndex(int index) {
        sweepIndex = index;
    }

    boolean ended() {
        return ending != null;
    }

    /** Bytes of one side are on their way to the other side. */
    void moved(RelaySide from, int bytes) {
        active = true;
        movedBytes += bytes;
        if (from == clientSide) {
            events.received(bytes);
        } else {
            events.sent(bytes);
        }
    }

    /** One side is read again, or has to wait until the other side takes more. */
    void readingChanged(RelaySide side, boolean reading) {
        if (side != endpointSide || ended()) {
            return;
        }
        if (reading) {
            download.end();
        } else {
            download.begin(this, endpoint, 0);
        }
    }

    /** Pending data was sent. */
    void progressed() {
        active = true;
    }

    /** This side can be written again. */
    void writable(RelaySide side) {
        active = true;
        partner(side).resume();
    }

    /** The other side can no longer be written. */
    void peerFailed(RelaySide side) {
        partner(side).fail();
    }

    private RelaySide partner(RelaySide side) {
        return side == clientSide ? endpointSide : clientSide;
    }

    /** One side has ended its output. Returns whether the relay has ended, which the second one causes. */
    boolean lastInputEnded(RelaySide side) {
        if (side == endpointSide) {
            // All its data has been read, so none is left in its sockets.
            download.end();
        }
        openInputs--;
        if (openInputs == 0) {
            end(Ending.CLOSED);
        }
        return ended();
    }

    void end(Ending how) {
        if (ending != null) {
            return;
        }
        ending = how;
        if (how != Ending.EVICTED && endpoint.isActive()) {
            download.abandon();
        } else {
            download.end();
        }
        close(how);
        events.ended(how);
    }

    private void close(Ending how) {
        clientSide.stopSplicing();
        endpointSide.stopSplicing();
        watch.restart(System.nanoTime());
        for (Channel channel : new Channel[] {client, endpoint}) {
            if (!channel.isActive()) {
                channel.close();
            } else if (how == Ending.CLOSED) {
                channel.config().setAutoRead(false);
                channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            } else {
                // The other side must not take an aborted connection for a normal end.
                LingeringClose.reset(channel);
            }
        }
        client.closeFuture().addListener(closed -> dismissIfClosed());
        endpoint.closeFuture().addListener(closed -> dismissIfClosed());
    }

    private void dismissIfClosed() {
        if (!client.isOpen() && !endpoint.isOpen()) {
            loop.removeFromSweep(this);
        }
    }
}
