package io.scrimplb.proxy.transport.relay;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.AbstractSweepable;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.StallTimer;
import io.scrimplb.proxy.transport.loop.WindowLender;
import java.net.InetAddress;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies bytes in both directions between two channels on the same event loop, until both have finished sending.
 * Reading from one channel pauses while the other cannot accept more data. Half-closes and resets are propagated.
 */
public final class ByteRelay extends AbstractSweepable {
    /** Receives events of a relay, on its event loop. */
    public interface Events {
        /** Ignores all events. Used when the relay's client is a load balancer, which counts the traffic itself. */
        Events UNCOUNTED = new Events() {
            @Override
            public void received(int bytes) {}

            @Override
            public void sent(int bytes) {}

            @Override
            public void ended(Ending ending) {}
        };

        /** Called when bytes arrive from the client. */
        void received(int bytes);

        /** Called when bytes from the endpoint are forwarded to the client. */
        void sent(int bytes);

        /** Called exactly once, when both channels are closed or will close after flushing. */
        void ended(Ending ending);

        /** Called periodically while the relay is open. */
        default void updateUsage(long nowNanos) {}

        /** Returns whether a trusted proxy opened this session on behalf of one of the given clients. */
        default boolean isForwardedFor(Predicate<InetAddress> clients) {
            return false;
        }

        /** Returns whether the client would no longer be admitted. Called periodically. */
        default boolean isRevoked(long nowNanos) {
            return false;
        }

        /** Returns how many bytes of heap this object keeps alive while the relay is open. */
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
        /** The relay was closed to stay within the memory budget. */
        EVICTED(ErrorCause.MEMORY_LIMIT),
        BANNED(ErrorCause.BANNED),
        /** The client would no longer be admitted. */
        REVOKED(ErrorCause.NOT_ALLOWED);

        private final @Nullable ErrorCause cause;

        Ending(@Nullable ErrorCause cause) {
            this.cause = cause;
        }

        /** The error to count; null for a normal end. */
        public @Nullable ErrorCause cause() {
            return cause;
        }
    }

    /** How long a closing relay waits for a peer that is not reading the remaining data. */
    private static final long FLUSH_STALL_NANOS = 60_000_000_000L;

    /** Idle timeout after one side has half-closed. */
    private static final long HALF_CLOSED_NANOS = 300_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(ByteRelay.class);

    private final Loop loop;
    private final Channel client;
    private final Channel endpoint;
    private final long idleNanos;
    private final Events events;

    private final StallTimer watch = new StallTimer();

    /** Whether data has moved since the last sweep. Avoids reading the clock for every message. */
    private boolean active;

    private long movedBytes;

    private int openInputs = 2;

    /** Why the relay ended, or null while it is still running. */
    private @Nullable Ending ending;

    private final RelaySide clientSide;
    private final RelaySide endpointSide;

    /**
     * Creates a relay, which stays inactive until {@link #start} is called. From now on, no other handler may read from
     * the two channels.
     *
     * @param idleNanos the longest allowed time without data in either direction, or {@link Long#MAX_VALUE} if the
     *     client is a load balancer that enforces its own timeouts
     */
    public ByteRelay(Loop loop, Channel client, Channel endpoint, long idleNanos, Events events) {
        this.loop = loop;
        this.client = client;
        this.endpoint = endpoint;
        this.idleNanos = idleNanos;
        this.events = events;
        this.clientSide = new RelaySide(this, loop, client, endpoint, Ending.CLIENT_RESET);
        this.endpointSide = new RelaySide(this, loop, endpoint, client, Ending.ENDPOINT_RESET);
    }

    /**
     * Adds handlers at the end of both pipelines and starts reading. Takes ownership of both buffers. Must run on the event
     * loop.
     *
     * @param fromClient what was already read from the client
     * @param fromEndpoint what was already read from the endpoint
     */
    public void start(ByteBuf fromClient, ByteBuf fromEndpoint) {
        watch.restart(loop.nanoTime());
        if (endpoint instanceof WindowLender.Borrower borrower) {
            borrower.borrowFor(ClientAddresses.clientKey(client));
        }
        loop.addToSweep(this);
        client.pipeline().addLast(clientSide);
        endpoint.pipeline().addLast(endpointSide);
        if (!client.isActive() || !endpoint.isActive()) {
            // A channel is already closed, so the new handlers will never see its close event. End the relay here.
            fromClient.release();
            fromEndpoint.release();
            end(Ending.CLOSED);
            return;
        }
        tune(client);
        tune(endpoint);
        EpollSocketChannel plainClient = asPlainSocket(client);
        EpollSocketChannel plainEndpoint = asPlainSocket(endpoint);
        if (plainEndpoint != null) {
            clientSide.goDirect(plainClient, plainEndpoint);
        }
        if (plainClient != null) {
            endpointSide.goDirect(plainEndpoint, plainClient);
        }
        clientSide.inject(fromClient);
        endpointSide.inject(fromEndpoint);
        if (!client.isActive() || !endpoint.isActive()) {
            end(Ending.CLOSED);
        }
        clientSide.resume();
        endpointSide.resume();
    }

    /** Returns the channel if written bytes reach a socket unchanged. Any outbound handler, such as TLS, prevents that. */
    private static @Nullable EpollSocketChannel asPlainSocket(Channel channel) {
        for (Map.Entry<String, ChannelHandler> handler : channel.pipeline()) {
            if (handler.getValue() instanceof ChannelOutboundHandler) {
                return null;
            }
        }
        return channel instanceof EpollSocketChannel socket ? socket : null;
    }

    private static void tune(Channel channel) {
        try {
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
            channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        } catch (ChannelException e) {
            // The socket is already closing. Ignore the error, because the close event will end the relay.
            log.debug("could not set the options of a socket: {}", e.getMessage());
        }
    }

    @Override
    public void sweep(long nowNanos) {
        if (active) {
            active = false;
            watch.restart(nowNanos);
        }
        if (!ended() && events.isRevoked(nowNanos)) {
            end(Ending.REVOKED);
        }
        if (!ended()) {
            events.updateUsage(nowNanos);
            clientSide.sweep();
            endpointSide.sweep();
            // A half-closed connection gets a shorter idle timeout, because the peer could vanish unnoticed. This is
            // unnecessary while a load balancer in front of us can still time out and close the connection.
            boolean supervised = idleNanos == Long.MAX_VALUE && clientSide.isInputOpen();
            long allowed = openInputs < 2 && !supervised ? Math.min(idleNanos, HALF_CLOSED_NANOS) : idleNanos;
            if (watch.measureStall(0, nowNanos) > allowed) {
                end(Ending.IDLE);
            }
            return;
        }
        // The relay is closing and only has buffered data left to send. Reset both channels if sending makes no
        // progress for too long.
        long mark = LingeringClose.pendingMark(client) * 31 + LingeringClose.pendingMark(endpoint);
        long still = watch.measureStall(mark, nowNanos);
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
    public long stalledBytes() {
        return Footprint.ofStalled(client) + Footprint.ofStalled(endpoint);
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

    /**
     * Does nothing. A relay does not understand the bytes that it copies, so it cannot pick a safe moment to close. It
     * runs until the client or the endpoint ends the session.
     */
    @Override
    public void drain() {}

    @Override
    public void abort() {
        LingeringClose.reset(client);
        LingeringClose.reset(endpoint);
    }

    boolean ended() {
        return ending != null;
    }

    /** Counts bytes forwarded from one side to the other. */
    void moved(RelaySide from, int bytes) {
        active = true;
        movedBytes += bytes;
        if (from == clientSide) {
            events.received(bytes);
        } else {
            events.sent(bytes);
        }
    }

    /** Records that pending data was sent. */
    void progressed() {
        active = true;
    }

    /** Resumes reading from the opposite side because this side has become writable. */
    void onWritable(RelaySide side) {
        active = true;
        partner(side).resume();
    }

    /** Aborts the relay after data from one side could not be written to the other. */
    void peerFailed(RelaySide side) {
        partner(side).fail();
    }

    private RelaySide partner(RelaySide side) {
        return side == clientSide ? endpointSide : clientSide;
    }

    /** Records that a side has half-closed, and ends the relay if both have. Returns whether the relay has ended. */
    boolean lastInputEnded() {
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
        close(how);
        events.ended(how);
    }

    private void close(Ending how) {
        clientSide.stopSplicing();
        endpointSide.stopSplicing();
        watch.restart(loop.nanoTime());
        for (Channel channel : new Channel[] {client, endpoint}) {
            if (!channel.isActive()) {
                channel.close();
            } else if (how == Ending.CLOSED) {
                (channel == client ? endpointSide : clientSide).closePeer();
            } else {
                // Use a reset so that the peer does not mistake an abort for a normal close.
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
