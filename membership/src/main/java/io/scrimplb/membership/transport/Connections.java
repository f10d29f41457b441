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
 * All connections of this member: those that are being opened, the open ones, and the addresses that it dials.
 * On the event loop, unless a method says otherwise.
 */
final class Connections {

    /** Incoming connections that are not open yet. */
    private static final int MAX_NEWCOMERS = 256;

    /** Time from the TCP connection until it is open. */
    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Bytes of incomplete frames, of all connections. Above it, those with members outside the view are closed. */
    private static final long MAX_PARTIAL_BYTES = 8L * 1024 * 1024;

    /** Gets what arrives over open connections. Called on the event loop; must not block. */
    interface Events {
        /**
         * @throws IOException if the message is not acceptable; closes the connection
         */
        void received(RemoteMember from, byte[] message) throws IOException;

        /** A connection opened; there may be others with the same member. */
        void connected(RemoteMember member);

        /** The last connection with a member broke without a goodbye. {@link #disconnected} follows. */
        void lost(RemoteMember member);

        /** The last connection with a member ended, for whatever reason. */
        void disconnected(RemoteMember member);

        /** Whether a member is in the view, so that its connections are kept. */
        boolean isViewed(RemoteMember member);

        /** The advertised address of a member of the view; null for others. */
        @Nullable
        InetSocketAddress addressInView(UUID member);
    }

    private final HandshakeLimit<MemberConnection> newcomers = new HandshakeLimit<>(MAX_NEWCOMERS);
    private final Set<MemberConnection> opening = new HashSet<>();
    private final OpenConnections open;
    private final DialAttempts dials = new DialAttempts();
    private final RefusalLog refusals = new RefusalLog();
    private long partialBytes;
    private volatile @Nullable Events events;
    private volatile boolean closing;

    /**
     * @param own id of this member
     */
    Connections(UUID own) {
        this.open = new OpenConnections(own, this::isViewed);
    }

    /** Sets who gets what arrives from now on; null drops it. Any thread. */
    void attach(@Nullable Events next) {
        events = next;
    }

    /** From now on, connections that end are not reported. Any thread. */
    void beginToClose() {
        closing = true;
    }

    /** Any thread. */
    boolean closing() {
        return closing;
    }

    /** The connection on which to send to a member; null if there is none. Any thread. */
    @Nullable
    MemberConnection with(UUID member) {
        return open.with(member);
    }

    /** The newest connection with a member that is open and passes no relay; null if there is none. */
    @Nullable
    MemberConnection directWith(UUID member) {
        return open.directWith(member);
    }

    List<MemberConnection> allOpen() {
        return open.all();
    }

    /** The advertised address of a member of the view; null for others. Any thread. */
    @Nullable
    InetSocketAddress addressInView(UUID member) {
        Events to = events;
        return to == null ? null : to.addressInView(member);
    }

    /** The open connection to an address, or with a member that advertises it; null if there is none. */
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

    /** Whether a member is in the view. Any thread. */
    boolean isViewed(RemoteMember member) {
        Events to = events;
        return to != null && to.isViewed(member);
    }

    /** This member connects to another one. */
    void dialling(MemberConnection connection) {
        opening.add(connection);
    }

    /** Somebody connected. If there are too many newcomers, one of them is closed. */
    void accepted(MemberConnection newcomer, InetAddress from) {
        opening.add(newcomer);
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

    /** More bytes of incomplete frames are buffered, or fewer if the number is negative. */
    void addPartialBytes(int more) {
        partialBytes += more;
    }

    boolean tooManyPartialBytes() {
        return partialBytes > MAX_PARTIAL_BYTES;
    }

    void closed(MemberConnection connection) {
        opening.remove(connection);
        newcomers.leave(connection);
        dials.closed(connection);
        Events to = events;
        if (open.remove(connection) && !closing && to != null) {
            // The end of a relayed connection says nothing about the member: the relay may have gone.
            if (!connection.orderly() && !connection.relayed()) {
                to.lost(connection.peer());
            }
            to.disconnected(connection.peer());
        }
    }

    /** Closes the connections with members that left the view. */
    void left(List<UUID> members) {
        open.left(members);
    }

    List<MemberConnection> all() {
        List<MemberConnection> all = new ArrayList<>(opening);
        all.addAll(open.all());
        return all;
    }

    /** Ends the connections that use these addresses of this host, without a goodbye. */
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
        dials.sweep(now);
        refusals.log();
    }
}
