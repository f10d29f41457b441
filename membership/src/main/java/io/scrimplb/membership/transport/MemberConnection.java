package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to another member, with its state, the peer's identity and the reason for closing. Methods must be
 * called on the event loop unless stated otherwise.
 */
final class MemberConnection {
    private static final Logger log = LoggerFactory.getLogger(MemberConnection.class);

    /** Timeout for delivering the final control frame. */
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private enum State {
        OPENING,
        OPEN,
        CLOSED
    }

    private final RefusalLog refusals;
    private final ConnectionWriter writer = new ConnectionWriter();
    private final @Nullable InetSocketAddress target;
    private final LongSupplier clock;
    private final long createdNanos;
    private State state = State.OPENING;
    private @Nullable Channel channel;
    private volatile @Nullable RemoteMember peer;
    private DialResult result = DialResult.UNKNOWN;
    private long readNanos;
    private long openedNanos;
    private long closedNanos;
    private boolean orderly;

    /**
     * Creates a connection that is not open yet.
     *
     * @param target the address that this member dials; null for an incoming connection
     * @param clock see {@link MemberNetwork#open}
     */
    MemberConnection(RefusalLog refusals, @Nullable InetSocketAddress target, LongSupplier clock) {
        this.refusals = refusals;
        this.target = target;
        this.clock = clock;
        this.createdNanos = clock.getAsLong();
        this.readNanos = createdNanos;
    }

    /** Returns the dialled address, or null for an incoming connection. */
    @Nullable
    InetSocketAddress target() {
        return target;
    }

    boolean dialled() {
        return target != null;
    }

    /** Records that data was received. */
    void markRead() {
        readNanos = clock.getAsLong();
    }

    /** Returns the time at which data was last received. */
    long readNanos() {
        return readNanos;
    }

    boolean open() {
        return state == State.OPEN;
    }

    boolean closed() {
        return state == State.CLOSED;
    }

    /**
     * Returns the member at the other end. May be called on any thread.
     *
     * @throws IllegalStateException if the connection has never been open
     */
    RemoteMember peer() {
        RemoteMember member = peer;
        if (member == null) {
            throw new IllegalStateException("not open yet");
        }
        return member;
    }

    /** Returns the result of the connection attempt, for an outgoing connection. */
    DialResult result() {
        return result;
    }

    /** Returns whether either side closed the connection deliberately. */
    boolean orderly() {
        return orderly;
    }

    long createdNanos() {
        return createdNanos;
    }

    /** Returns whether the connection is open, or was open before it closed. */
    boolean hasOpened() {
        return peer != null;
    }

    /** Returns when the connection opened. Valid only if it {@linkplain #hasOpened has opened}. */
    long openedNanos() {
        return openedNanos;
    }

    /** Returns whether the connection is closing and the final frame was not delivered in time. */
    boolean overdue(long now) {
        return state == State.CLOSED && now - closedNanos > CLOSE_NANOS;
    }

    /** Sends a message, or drops it and returns false if the peer is not reading. May be called on any thread. */
    boolean send(byte[] message, int offset, int length) {
        Channel out = channel;
        return out != null && writer.send(out, message, offset, length);
    }

    void send(ControlMessage message) {
        if (channel != null) {
            writer.send(channel, message);
        }
    }

    /**
     * Queues a message until the connection is open, or drops it and returns false if the queue is full.
     *
     * @param to the only member that may receive it, or null for any member
     */
    boolean sendWhenOpen(@Nullable UUID to, byte[] message) {
        return state != State.CLOSED && writer.sendWhenOpen(to, message);
    }

    ConnectionWriter writer() {
        return writer;
    }

    void attach(Channel attached) {
        channel = attached;
    }

    /**
     * Marks the connection as open after the handshake has identified the peer.
     */
    void opened(RemoteMember member) {
        peer = member;
        state = State.OPEN;
        result = DialResult.of(DialResult.Outcome.MEMBER);
        openedNanos = clock.getAsLong();
    }

    /** Tells the peer why it is refused, and closes the connection. */
    void refuse(RefusalReason reason, String detail) {
        if (!closed()) {
            // Do not report a connection from this process to itself. It is expected, because the seed addresses that a
            // load balancer dials usually include its own.
            if (reason != RefusalReason.ITSELF) {
                report(
                        reason == RefusalReason.OTHER_VERSION
                                ? "it uses another version of the cluster protocol; update the older of the two members"
                                : "refused: " + reason.label());
            }
            closeAfter(new ControlMessage.Refused(reason, detail));
        }
    }

    /** Records that the channel has closed. */
    void channelClosed() {
        if (state == State.OPENING && dialled()) {
            // The peer hung up during the handshake, perhaps because it is restarting or overloaded. It still counts as
            // reachable.
            result = DialResult.of(DialResult.Outcome.CONNECTED);
        }
        ended();
    }

    /**
     * Gives up the channel without closing it, so that it can be used as a tunnel instead. This is possible only during
     * the handshake; afterwards, the method returns false.
     */
    boolean detach() {
        if (state != State.OPENING) {
            return false;
        }
        channel = null;
        ended();
        return true;
    }

    /** Closes the connection with a goodbye message, so that the peer does not assume a crash. */
    void closeOrderly() {
        orderly = true;
        if (channel == null || state != State.OPEN) {
            fail(result);
        } else {
            closeAfter(new ControlMessage.Goodbye());
        }
    }

    /** Sends a last control frame and closes the connection. */
    private void closeAfter(ControlMessage last) {
        Channel out = channel;
        if (out != null) {
            ended();
            writer.sendLast(out, last);
        }
    }

    /** Closes the connection after the peer has sent a goodbye message. */
    void closedByOther() {
        orderly = true;
        fail(result);
    }

    /** Closes the connection without a goodbye message. */
    void abort() {
        fail(result);
    }

    /** Closes the connection because the peer took too long to complete the handshake. */
    void timedOut(String what) {
        if (dialled() && state != State.OPEN) {
            fail(DialResult.of(DialResult.Outcome.NO_ANSWER));
        } else {
            closeForViolation(what);
        }
    }

    /** Counts and logs a protocol violation by the peer, and closes the connection. */
    void closeForViolation(String what) {
        if (state == State.OPEN) {
            refusals.refusedFrame(remote(), what);
        } else if (state != State.CLOSED) {
            report(what);
        }
        if (state != State.CLOSED) {
            fail(DialResult.of(DialResult.Outcome.NOT_A_MEMBER));
        }
    }

    /** Counts this connection as refused. */
    void report(String why) {
        refusals.refused(remote(), why);
    }

    /** Handles an error from the channel or one of its handlers. */
    void failed(Throwable thrown) {
        if (state == State.CLOSED) {
            return;
        }
        Throwable cause = thrown instanceof DecoderException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (cause instanceof BadFrameException) {
            closeForViolation(String.valueOf(cause.getMessage()));
            return;
        }
        log.debug("the connection with {} failed: {}", remote(), cause.toString());
        if (state == State.OPEN && cause instanceof IOException) {
            // Close the connection without reporting the peer, because an I/O error is not a protocol violation.
            fail(result);
        } else if (state == State.OPEN) {
            closeForViolation("unexpected error on an open connection: "
                    + cause.getClass().getSimpleName());
        } else if (dialled()) {
            fail(DialResult.of(TlsHandshakes.outcomeOf(cause)));
        } else {
            closeForViolation("the handshake failed: " + TlsHandshakes.describe(cause));
        }
    }

    /**
     * Closes the connection immediately.
     *
     * @param why the outcome to record for the connection attempt; ignored if the connection had already opened
     */
    void fail(DialResult why) {
        if (state != State.CLOSED) {
            if (state != State.OPEN) {
                result = why;
            }
            ended();
        }
        Channel out = channel;
        if (out != null) {
            out.close();
        }
    }

    private void ended() {
        if (state != State.CLOSED) {
            state = State.CLOSED;
            closedNanos = clock.getAsLong();
            writer.dropWaiting();
        }
    }

    /** Returns the remote IP address, or null if it is unknown. */
    @Nullable
    InetAddress remote() {
        Channel out = channel;
        if (out != null && out.remoteAddress() instanceof InetSocketAddress address) {
            return address.getAddress();
        }
        return target == null ? null : target.getAddress();
    }

    /** Returns the local IP address, or null if there is none. */
    @Nullable
    InetAddress local() {
        Channel out = channel;
        return out != null && out.localAddress() instanceof InetSocketAddress address ? address.getAddress() : null;
    }
}
