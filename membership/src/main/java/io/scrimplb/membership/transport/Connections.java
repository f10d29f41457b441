package io.scrimplb.membership.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this member's pending and open connections, and the addresses that it dials. Methods must be called on the
 * event loop unless stated otherwise.
 */
final class Connections {

    /** Maximum number of incoming connections that are still in the handshake. */
    private static final int MAX_NEWCOMERS = 256;

    /** Timeout for a new TCP connection to complete the handshake. */
    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Receives messages and connection events. Methods are called on the event loop and must not block. */
    interface Events {
        /**
         * Called for each received message.
         *
         * @throws IOException to reject the message and close the connection
         */
        void received(RemoteMember from, byte[] message) throws IOException;

        /** Called when a connection opens. The member may already have other connections. */
        void connected(RemoteMember member);

        /**
         * Called when a member's last connection has ended.
         *
         * @param orderly whether either side closed it deliberately
         */
        void disconnected(RemoteMember member, boolean orderly);

        /** Returns whether a member is in the cluster view. Connections to such members are kept open. */
        boolean isViewed(RemoteMember member);
    }

    private final HandshakeLimit<MemberConnection> newcomers = new HandshakeLimit<>(MAX_NEWCOMERS);
    private final Set<MemberConnection> opening = new HashSet<>();
    private final OpenConnections open;
    private final DialAttempts dials = new DialAttempts();
    private final RefusalLog refusals = new RefusalLog();
    private final Runnable onOpening;
    private volatile @Nullable Events events;
    private volatile boolean closing;

    /**
     * Creates an empty set of connections.
     *
     * @param own the id of this member
     * @param onOpening called for each new connection, before its handshake
     */
    Connections(UUID own, Runnable onOpening) {
        this.onOpening = onOpening;
        this.open = new OpenConnections(own, this::isViewed);
    }

    /** Sets the event listener, or null to discard events. May be called on any thread. */
    void attach(@Nullable Events next) {
        events = next;
    }

    /**
     * Marks the start of shutdown, after which closed connections are no longer reported. May be called on any thread.
     */
    void beginToClose() {
        closing = true;
    }

    /** Returns whether shutdown has begun. May be called on any thread. */
    boolean closing() {
        return closing;
    }

    /** Returns the connection for sending to a member, or null if there is none. May be called on any thread. */
    @Nullable
    MemberConnection with(UUID member) {
        return open.with(member);
    }

    boolean isEmpty() {
        return opening.isEmpty() && open.isEmpty();
    }

    /**
     * Returns an open connection to {@code address}, or null if there is none. Looks first at the addresses that we
     * dialed, then at the addresses that connected members advertise.
     */
    @Nullable
    MemberConnection at(InetSocketAddress address) {
        MemberConnection dialled = dials.openTo(address);
        return dialled == null ? open.withMemberAt(address) : dialled;
    }

    RefusalLog refusals() {
        return refusals;
    }

    DialAttempts dials() {
        return dials;
    }

    /** Returns whether a member is in the view. May be called on any thread. */
    boolean isViewed(RemoteMember member) {
        Events to = events;
        return to != null && to.isViewed(member);
    }

    /** Registers a new outgoing connection. */
    void addOutgoing(MemberConnection connection) {
        opening.add(connection);
        onOpening.run();
    }

    /** Registers a new incoming connection. If too many handshakes are in progress, aborts one handshake. */
    void accepted(MemberConnection newcomer, InetAddress from) {
        opening.add(newcomer);
        onOpening.run();
        MemberConnection victim = newcomers.enter(newcomer, from);
        if (victim != null) {
            refusals.refused(null, "too many new connections");
            victim.abort();
        }
    }

    void advanced(MemberConnection newcomer, HandshakeLimit.Stage from, HandshakeLimit.Stage to) {
        newcomers.advance(newcomer, from, to);
    }

    void opened(MemberConnection connection) {
        opening.remove(connection);
        newcomers.leave(connection);
        open.add(connection);
        dials.opened(connection);
        Events to = events;
        if (to != null) {
            to.connected(connection.peer());
        }
    }

    void received(RemoteMember from, byte[] message) throws IOException {
        Events to = events;
        if (to != null) {
            to.received(from, message);
        }
    }

    void closed(MemberConnection connection) {
        opening.remove(connection);
        newcomers.leave(connection);
        dials.closed(connection);
        Events to = events;
        if (open.remove(connection) && !closing && to != null) {
            to.disconnected(connection.peer(), connection.orderly());
        }
    }

    List<MemberConnection> all() {
        List<MemberConnection> all = new ArrayList<>(opening);
        all.addAll(open.all());
        return all;
    }

    /** Aborts the connections that use the given local addresses, without a goodbye message. */
    void abortFrom(Set<InetAddress> local) {
        for (MemberConnection connection : all()) {
            InetAddress address = connection.local();
            if (address != null && local.contains(address)) {
                connection.abort();
            }
        }
    }

    /** Closes connections that have exceeded a time limit, and logs recent refusals. Must be called regularly. */
    void sweep(long now) {
        for (MemberConnection connection : List.copyOf(opening)) {
            if (connection.overdue(now)) {
                connection.abort();
            } else if (now - connection.createdNanos() > OPEN_NANOS) {
                connection.timedOut("the handshake timed out");
            }
        }
        open.sweep(now);
        dials.sweep();
        refusals.log(now);
    }
}
