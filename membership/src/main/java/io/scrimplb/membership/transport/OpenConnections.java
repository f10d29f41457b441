package io.scrimplb.membership.transport;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The open connections by member. Two members may have two connections for a while, if both connected at the same time.
 * Both are read, and each side sends on the newest. On the event loop, unless a method says otherwise.
 */
final class OpenConnections {
    /** Members outside the view that may have open connections, such as newcomers. */
    private static final int MAX_STRANGERS = 512;
    /** Connections with one member: one made by each side, a broken one that was not noticed yet, and one to spare. */
    private static final int MAX_OF_ONE = 4;
    /** Time for a whole frame to arrive. */
    private static final long FRAME_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** A connection with a member outside the view is closed after this time of silence. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(60);
    /** Time that two connections with one member may exist side by side. */
    private static final long DOUBLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final UUID own;
    private final Predicate<RemoteMember> viewed;
    private final Map<UUID, List<MemberConnection>> open = new HashMap<>();
    private final Map<UUID, MemberConnection> newest = new ConcurrentHashMap<>();

    /**
     * @param own id of this member
     * @param viewed whether a member is in the view
     */
    OpenConnections(UUID own, Predicate<RemoteMember> viewed) {
        this.own = own;
        this.viewed = viewed;
    }

    /** The connection on which to send to a member; null if there is none. Any thread. */
    @Nullable
    MemberConnection with(UUID member) {
        return newest.get(member);
    }

    /** The newest connection with a member that is open and passes no relay; null if there is none. */
    @Nullable
    MemberConnection directWith(UUID member) {
        MemberConnection direct = null;
        for (MemberConnection connection : open.getOrDefault(member, List.of())) {
            if (connection.open() && !connection.relayed()) {
                direct = connection;
            }
        }
        return direct;
    }

    /**
     * A connection with the member that advertises an address; null if there is none. Members with a join token do not
     * count, because anybody can claim an address.
     */
    @Nullable
    MemberConnection withMemberAt(InetSocketAddress address) {
        for (MemberConnection connection : newest.values()) {
            if (!connection.peer().restricted()
                    && connection.peer().advertised().equals(address)) {
                return connection;
            }
        }
        return null;
    }

    void add(MemberConnection connection) {
        UUID member = connection.peer().id();
        if (open.size() >= MAX_STRANGERS && !open.containsKey(member)) {
            evictStranger();
        }
        List<MemberConnection> connections = open.computeIfAbsent(member, id -> new ArrayList<>(1));
        if (connections.size() >= MAX_OF_ONE) {
            connections.remove(0).closeOrderly();
        }
        connections.add(connection);
        // An older connection may have broken without notice.
        newest.put(member, connection);
    }

    /** Removes a connection that ended. Returns whether it was the last open one with its member. */
    boolean remove(MemberConnection connection) {
        if (connection.openedNanos() == 0) {
            return false;
        }
        UUID member = connection.peer().id();
        List<MemberConnection> others = open.get(member);
        if (others == null || !others.remove(connection)) {
            return false;
        }
        if (others.isEmpty()) {
            open.remove(member);
            newest.remove(member);
            return true;
        }
        newest.put(member, others.get(others.size() - 1));
        return false;
    }

    /** Closes the connections with members that left the view. */
    void left(List<UUID> members) {
        for (UUID member : members) {
            List<MemberConnection> connections = open.get(member);
            if (connections != null) {
                List.copyOf(connections).forEach(MemberConnection::closeOrderly);
            }
        }
    }

    List<MemberConnection> all() {
        List<MemberConnection> all = new ArrayList<>();
        open.values().forEach(all::addAll);
        return all;
    }

    /** Closes connections that are over a time limit. */
    void sweep(long now) {
        for (MemberConnection connection : all()) {
            if (connection.overdue(now)) {
                connection.abort();
            } else if (connection.liveness().partialFrameNanos() != 0
                    && now - connection.liveness().partialFrameNanos() > FRAME_NANOS) {
                connection.timedOut("timed out waiting for the rest of a frame");
            } else if (isSpare(connection, now) || isForgotten(connection, now)) {
                connection.closeOrderly();
            }
        }
    }

    /**
     * Whether a connection is the second one with its member. If each side made one, the one made by the lower id
     * stays, and the side that made the other closes it. If this side made both, to two addresses of the member, the
     * newer one stays. {@link LinkMonitor} chooses between a direct and a relayed one.
     */
    private boolean isSpare(MemberConnection connection, long now) {
        if (!connection.dialled() || now - connection.openedNanos() < DOUBLE_NANOS) {
            return false;
        }
        UUID member = connection.peer().id();
        for (MemberConnection other : open.getOrDefault(member, List.of())) {
            boolean stays =
                    other.dialled() ? other.openedNanos() - connection.openedNanos() > 0 : own.compareTo(member) > 0;
            if (other != connection && other.open() && other.relayed() == connection.relayed() && stays) {
                return true;
            }
        }
        return false;
    }

    private boolean isForgotten(MemberConnection connection, long now) {
        return now - connection.liveness().readNanos() > IDLE_NANOS && !viewed.test(connection.peer());
    }

    /** Closes the connection with the member outside the view that was silent for the longest time. */
    private void evictStranger() {
        MemberConnection longest = null;
        int strangers = 0;
        for (MemberConnection connection : newest.values()) {
            if (!viewed.test(connection.peer())) {
                strangers++;
                if (longest == null
                        || connection.liveness().readNanos()
                                        - longest.liveness().readNanos()
                                < 0) {
                    longest = connection;
                }
            }
        }
        if (strangers >= MAX_STRANGERS && longest != null) {
            longest.closeOrderly();
        }
    }
}
