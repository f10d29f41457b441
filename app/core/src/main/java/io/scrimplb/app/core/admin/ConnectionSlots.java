package io.scrimplb.app.core.admin;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A limited number of slots for connections. New connections are never refused: if all slots are taken, a new
 * connection replaces the oldest one. So a client that sends its request at once is served, however many others hold
 * connections open. Not thread-safe.
 *
 * @param <C> a connection
 */
final class ConnectionSlots<C> {
    private final int inAll;
    private final int perSource;
    /** The connections of each source, the oldest first. */
    private final Map<Object, Set<C>> taken = new LinkedHashMap<>();

    private int count;

    /**
     * @param inAll most connections at a time
     * @param perSource most connections of one source at a time
     */
    ConnectionSlots(int inAll, int perSource) {
        this.inAll = inAll;
        this.perSource = perSource;
    }

    /**
     * Adds a connection.
     *
     * @return the connection that it replaces: the oldest of this source, or of the source with the most connections
     */
    Optional<C> enter(Object source, C connection) {
        Optional<C> loser = Optional.empty();
        if (taken.getOrDefault(source, Set.of()).size() >= perSource) {
            loser = removeOldest(source);
        } else if (count >= inAll) {
            loser = removeOldest(largestSource());
        }
        taken.computeIfAbsent(source, first -> new LinkedHashSet<>()).add(connection);
        count++;
        return loser;
    }

    /** Makes a connection the newest one, if it still has a slot. */
    void renew(Object source, C connection) {
        Set<C> ofSource = taken.getOrDefault(source, Set.of());
        if (ofSource.contains(connection)) {
            ofSource.remove(connection);
            ofSource.add(connection);
            taken.remove(source);
            taken.put(source, ofSource);
        }
    }

    /** Removes a connection, if it still has a slot. */
    void leave(Object source, C connection) {
        Set<C> ofSource = taken.getOrDefault(source, Set.of());
        if (ofSource.contains(connection)) {
            ofSource.remove(connection);
            count--;
            if (ofSource.isEmpty()) {
                taken.remove(source);
            }
        }
    }

    /** If several sources have the most, the oldest of them. */
    private Object largestSource() {
        return taken.entrySet().stream()
                .max(Comparator.comparingInt(entry -> entry.getValue().size()))
                .orElseThrow()
                .getKey();
    }

    private Optional<C> removeOldest(Object source) {
        Optional<C> oldest = taken.getOrDefault(source, Set.of()).stream().findFirst();
        oldest.ifPresent(connection -> leave(source, connection));
        return oldest;
    }
}
