package io.scrimplb.app.platform.admin;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Limits the number of open connections. At the limit, an old connection is evicted to make room for the new one. Idle
 * connections therefore cannot lock out a client that sends its request promptly. Not thread-safe.
 *
 * @param <C> the connection type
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
     * Adds a connection, evicting another if a limit has been reached. At the per-source limit, the oldest connection
     * from the same source is evicted. At the total limit, the oldest connection from the busiest source is evicted.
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
