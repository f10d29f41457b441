package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.handler.codec.DecoderException;
import io.scrimplb.membership.TokenBucket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of one connection to another member: opening, open or closed, who the other member is, and how the
 * connection ended. On the event loop, unless a method says otherwise.
 */
final class MemberConnection {
    private static final Logger LOG = LoggerFactory.getLogger(MemberConnection.class);

    /** Time to deliver the last control frame. */
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How long a big message counts as recent. Longer than the silence after which a member is removed. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** Pings and relay frames that are answered for a member with a join token: 100 at once, then 50 a second. */
    static final int ANSWER_BURST = 100;

    static final long ANSWER_REFILL_MILLIS = 20;

    private enum State {
        OPENING,
        OPEN,
        CLOSED
    }

    private final RefusalLog refusals;
    private final ConnectionWriter writer;
    private final @Nullable InetSocketAddress target;
    private final @Nullable RelayedChannel circuit;
    private final Liveness liveness = new Liveness();
    private final TokenBucket answers = new TokenBucket(ANSWER_BURST, ANSWER_REFILL_MILLIS);
    private final long createdNanos = System.nanoTime();
    private State state = State.OPENING;
    private @Nullable Channel channel;
    private volatile @Nullable RemoteMember peer;
    private DialResult result = DialResult.UNKNOWN;
    private long openedNanos;
    private long closedNanos;
    private boolean orderly;

    /**
     * @param target address that this member dials; null for an incoming or a relayed connection
     * @param circuit null for a direct connection
     */
    MemberConnection(
            RefusalLog refusals,
            ConnectionWriter writer,
            @Nullable InetSocketAddress target,
            @Nullable RelayedChannel circuit) {
        this.refusals = refusals;
        this.circuit = circuit;
        this.writer = writer;
        this.target = target;
    }

    /** Address that this member dialled; null for an incoming or a relayed connection. */
    @Nullable
    InetSocketAddress target() {
        return target;
    }

    boolean dialled() {
        return circuit == null ? target != null : circuit.dialled();
    }

    boolean relayed() {
        return circuit != null;
    }

    boolean isRelayedByLoadBalancer() {
        return circuit != null && MemberAddress.isLoadBalancer(circuit.circuit().relay());
    }

    Liveness liveness() {
        return liveness;
    }

    /** Sends a ping, unless one is under way. */
    void ping(long now) {
        if (liveness.beginPing(now)) {
            send(Frames.PING, new byte[0]);
        }
    }

    /** Whether to answer one more ping or relay frame. They are cheap to send, and no other limit counts them. */
    boolean mayAnswer() {
        return !peer().restricted() || answers.take(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
    }

    boolean writtenSinceRead() {
        return writer.writtenNanos() - liveness.readNanos() > 0;
    }

    /** Whether TCP has not connected yet. */
    boolean connecting() {
        return state == State.OPENING && (channel == null || !channel.isActive());
    }

    boolean open() {
        return state == State.OPEN;
    }

    boolean closed() {
        return state == State.CLOSED;
    }

    /**
     * The member at the other end. Any thread.
     *
     * @throws IllegalStateException if the connection was never open
     */
    RemoteMember peer() {
        RemoteMember member = peer;
        if (member == null) {
            throw new IllegalStateException("not open yet");
        }
        return member;
    }

    /** Result of a dialled connection. */
    DialResult result() {
        return result;
    }

    /** Whether one side closed the connection on purpose. */
    boolean orderly() {
        return orderly;
    }

    long createdNanos() {
        return createdNanos;
    }

    /** 0 if the connection was never open. */
    long openedNanos() {
        return openedNanos;
    }

    /** Whether it is closed, but the other side has not taken the last frame in time. */
    boolean overdue(long now) {
        return state == State.CLOSED && now - closedNanos > CLOSE_NANOS;
    }

    /** Sends a message. Returns false and drops it if the other side does not read. Any thread. */
    boolean send(byte[] message, int offset, int length) {
        Channel out = channel;
        return out != null && writer.send(out, Frames.MESSAGE, message, offset, length);
    }

    void send(ControlMessage message) {
        if (channel != null) {
            writer.send(channel, message);
        }
    }

    /** The same for a frame of another kind. */
    boolean send(byte kind, byte[] content) {
        Channel out = channel;
        return out != null && writer.send(out, kind, content, 0, content.length);
    }

    /**
     * Sends a message when the connection is open. Returns false and drops it if too many wait.
     *
     * @param to the only member that may get it; null for whoever answers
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

    /** Opens the connection after both sides have introduced themselves. Closes it instead if a relay has announced a different member. */
    void opened(RemoteMember member) {
        if (circuit != null && !circuit.circuit().member().equals(member.id())) {
            bad("the peer is not the member that the relay announced");
            return;
        }
        peer = member;
        state = State.OPEN;
        result = DialResult.of(DialResult.Outcome.MEMBER);
        openedNanos = System.nanoTime();
        liveness.answered(openedNanos);
    }

    /** Tells the peer why it is refused, and closes the connection. */
    void refuse(RefusalReason reason, String detail) {
        if (!closed()) {
            report("refused: " + reason.label());
            closeAfter(new ControlMessage.Refused(reason, detail));
        }
    }

    /** Records that the channel has closed. */
    void channelClosed() {
        if (state == State.OPENING && dialled()) {
            // The peer closed the connection without answering, so it is restarting or has too many connections.
            result = DialResult.of(DialResult.Outcome.CONNECTED);
        }
        ended();
    }

    /** Gives up the channel without closing it. Returns false if it is closed already. */
    boolean detach() {
        if (state != State.OPENING) {
            return false;
        }
        channel = null;
        ended();
        return true;
    }

    /** Closes it with a goodbye, so that the other side does not take it for a crash. */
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

    /** The other side said goodbye. */
    void closedByOther() {
        orderly = true;
        fail(result);
    }

    /** Closes it without a goodbye. */
    void abort() {
        fail(result);
    }

    /** The other side took too long to introduce itself or to finish a frame. */
    void timedOut(String what) {
        if (dialled() && state != State.OPEN) {
            fail(DialResult.of(DialResult.Outcome.NO_ANSWER));
        } else {
            bad(what);
        }
    }

    /** The other side broke the protocol: counts and logs it, and closes the connection. */
    void bad(String what) {
        if (state == State.OPEN) {
            refusals.refusedFrame(remote(), what);
        } else if (state != State.CLOSED) {
            report(what);
        }
        if (state != State.CLOSED) {
            fail(DialResult.of(DialResult.Outcome.NOT_A_MEMBER));
        }
    }

    /** Counts it as a refused connection. */
    void report(String why) {
        refusals.refused(remote(), why);
    }

    /** The channel or one of its handlers failed. */
    void failed(Throwable thrown) {
        if (state == State.CLOSED) {
            return;
        }
        Throwable cause = thrown instanceof DecoderException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (cause instanceof BadFrameException) {
            bad(String.valueOf(cause.getMessage()));
            return;
        }
        LOG.debug("the connection with {} failed: {}", remote(), cause.toString());
        if (state == State.OPEN && cause instanceof IOException) {
            // Connections break; that is nobody's fault.
            fail(result);
        } else if (state == State.OPEN) {
            bad("unexpected error on an open connection: " + cause.getClass().getSimpleName());
        } else if (dialled()) {
            fail(DialResult.of(TlsHandshakes.outcomeOf(cause)));
        } else {
            bad("the handshake failed: " + TlsHandshakes.describe(cause));
        }
    }

    /**
     * Closes the connection now.
     *
     * @param why result for the dialled address; ignored if the connection was open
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
            closedNanos = System.nanoTime();
            writer.dropWaiting();
        }
    }

    /** IP address at the other end; null if it is not known. */
    @Nullable
    InetAddress remote() {
        Channel out = channel;
        if (out != null && out.remoteAddress() instanceof InetSocketAddress address) {
            return address.getAddress();
        }
        return target == null ? null : target.getAddress();
    }

    /** IP address at this end; null if there is none. */
    @Nullable
    InetAddress local() {
        Channel out = channel;
        return out != null && out.localAddress() instanceof InetSocketAddress address ? address.getAddress() : null;
    }

    /** Both ends, if it sent a big message recently. */
    Optional<BlackHoleDetector.Suspect> blackHoleSuspect(long now) {
        long big = writer.bigMessageNanos();
        boolean suspect = big != 0 && now - big < RECENT_NANOS;
        Channel out = channel;
        return suspect
                        && out != null
                        && out.localAddress() instanceof InetSocketAddress local
                        && out.remoteAddress() instanceof InetSocketAddress remote
                ? Optional.of(new BlackHoleDetector.Suspect(local, remote, liveness.readNanos()))
                : Optional.empty();
    }
}
