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
 * The open connections, grouped by member. Methods must be called on the event loop unless stated otherwise.
 *
 * <p>There is normally one connection per member. If two members connect to each other at the same time, they briefly
 * have two. Each member then accepts messages from both connections, but sends only on the newer connection.
 */
final class OpenConnections {
    /**
     * Maximum number of connections per member. This allows for one in each direction, one that has died unnoticed, and
     * one spare.
     */
    private static final int MAX_OF_ONE = 4;
    /** Idle timeout for a connection to a member outside the view. A member that was removed for being slow keeps its
     * connection until then, because a new handshake would slow it down further. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** How long duplicate connections to a member are tolerated. */
    private static final long DOUBLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final UUID own;
    private final Predicate<RemoteMember> viewed;
    private final Map<UUID, List<MemberConnection>> open = new HashMap<>();
    private final Map<UUID, MemberConnection> newest = new ConcurrentHashMap<>();

    /**
     * Creates an empty set.
     *
     * @param own the id of this member
     * @param viewed tests whether a member is in the view
     */
    OpenConnections(UUID own, Predicate<RemoteMember> viewed) {
        this.own = own;
        this.viewed = viewed;
    }

    /** Returns the connection for sending to a member, or null if there is none. May be called on any thread. */
    @Nullable
    MemberConnection with(UUID member) {
        return newest.get(member);
    }

    /**
     * Returns a connection to the member at the given advertised address, or null if there is none. Members that joined
     * with a token are not fully trusted, and are ignored to prevent address spoofing.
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
        List<MemberConnection> connections = open.computeIfAbsent(member, id -> new ArrayList<>(1));
        if (connections.size() >= MAX_OF_ONE) {
            connections.remove(0).closeOrderly();
        }
        connections.add(connection);
        // Prefer the new connection, because an older one may have failed silently.
        newest.put(member, connection);
    }

    /** Removes a connection that ended. Returns whether it was the last open one with its member. */
    boolean remove(MemberConnection connection) {
        if (!connection.hasOpened()) {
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

    List<MemberConnection> all() {
        List<MemberConnection> all = new ArrayList<>();
        open.values().forEach(all::addAll);
        return all;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    /** Closes timed-out, idle and duplicate connections. */
    void sweep(long now) {
        for (MemberConnection connection : all()) {
            if (connection.overdue(now)) {
                connection.abort();
            } else if (isSpare(connection, now) || isForgotten(connection, now)) {
                connection.closeOrderly();
            }
        }
    }

    /**
     * Returns whether to close this connection because we have another one to the same member. If we opened both, the
     * older one is closed. If each side opened one, the member with the higher ID closes its own.
     */
    private boolean isSpare(MemberConnection connection, long now) {
        if (!connection.dialled() || now - connection.openedNanos() < DOUBLE_NANOS) {
            return false;
        }
        UUID member = connection.peer().id();
        for (MemberConnection other : open.getOrDefault(member, List.of())) {
            boolean stays =
                    other.dialled() ? other.openedNanos() - connection.openedNanos() > 0 : own.compareTo(member) > 0;
            if (other != connection && other.open() && stays) {
                return true;
            }
        }
        return false;
    }

    private boolean isForgotten(MemberConnection connection, long now) {
        return now - connection.readNanos() > IDLE_NANOS && !viewed.test(connection.peer());
    }
}
