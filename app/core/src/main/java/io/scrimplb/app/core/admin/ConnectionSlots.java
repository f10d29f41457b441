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
     * Creates empty slots.
     *
     * @param inAll the maximum total number of connections
     * @param perSource the maximum number of connections per source
     */
    ConnectionSlots(int inAll, int perSource) {
        this.inAll = inAll;
        this.perSource = perSource;
    }

    /**
     * Adds a connection. If its source is at the per-source limit, that source's oldest connection is evicted.
     * Otherwise, if all slots are taken, the source with the most connections loses its oldest one.
     *
     * @return the evicted connection, if any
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

    /** Moves a connection to the back of the eviction order. Does nothing if it has already been evicted. */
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

    /** Returns the source with the most connections. Ties go to the oldest source. */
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
