package io.scrimplb.membership.transport;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of incoming connections with unfinished handshakes. Not thread-safe.
 *
 * <p>At the limit, each new connection evicts a pending connection from the busiest source address. This way, a flood
 * from one address cannot lock out other clients. Within that source, the connection that has made the least progress
 * is evicted, or the oldest in a tie.
 *
 * @param <C> the connection type
 */
final class HandshakeLimit<C> {
    /** The handshake progress of a connection. */
    enum Stage {
        /** Nothing has arrived. */
        SILENT,
        /** The handshake has begun. */
        HANDSHAKE,
        /** The handshake is complete. If the cluster has a secret, the other side has a valid certificate. */
        PROVED
    }

    private record Source(Object prefix) {}

    private static final int IPV4_BYTES = 4;
    /** Length of the IPv6 prefix that is usually assigned to one customer (RFC 6177, 2). */
    private static final int IPV6_PREFIX_BYTES = 8;

    private final int limit;
    private final Map<C, Source> sources = new HashMap<>();
    private final Map<Source, EnumMap<Stage, Deque<C>>> waiting = new LinkedHashMap<>();

    /**
     * Creates a limiter.
     *
     * @param limit the maximum number of connections in the handshake
     */
    HandshakeLimit(int limit) {
        this.limit = limit;
    }

    /**
     * Adds a connection. If the limit had already been reached, evicts another connection to make room and returns it
     * for the caller to close. Otherwise returns null.
     */
    @Nullable
    C enter(C newcomer, InetAddress from) {
        C victim = sources.size() >= limit ? victim() : null;
        if (victim != null) {
            leave(victim);
        }
        Source source = new Source(prefix(from));
        sources.put(newcomer, source);
        waiting.computeIfAbsent(source, s -> new EnumMap<>(Stage.class))
                .computeIfAbsent(Stage.SILENT, s -> new ArrayDeque<>())
                .add(newcomer);
        return victim;
    }

    /** Records the progress of a connection. */
    void advance(C newcomer, Stage from, Stage to) {
        Source source = sources.get(newcomer);
        EnumMap<Stage, Deque<C>> stages = source == null ? null : waiting.get(source);
        if (stages == null) {
            return;
        }
        Deque<C> before = stages.get(from);
        if (before != null && before.remove(newcomer)) {
            stages.computeIfAbsent(to, s -> new ArrayDeque<>()).add(newcomer);
        }
    }

    /** Removes a connection that has completed its handshake or has been closed. */
    void leave(C newcomer) {
        Source source = sources.remove(newcomer);
        EnumMap<Stage, Deque<C>> stages = source == null ? null : waiting.get(source);
        if (stages == null) {
            return;
        }
        for (Deque<C> stage : stages.values()) {
            if (stage.remove(newcomer)) {
                break;
            }
        }
        if (count(stages) == 0) {
            waiting.remove(source);
        }
    }

    int size() {
        return sources.size();
    }

    private @Nullable C victim() {
        EnumMap<Stage, Deque<C>> fullest = null;
        for (EnumMap<Stage, Deque<C>> stages : waiting.values()) {
            if (fullest == null || count(stages) > count(fullest)) {
                fullest = stages;
            }
        }
        if (fullest == null) {
            return null;
        }
        for (Stage stage : Stage.values()) {
            Deque<C> deque = fullest.get(stage);
            Iterator<C> oldest = deque == null ? null : deque.iterator();
            if (oldest != null && oldest.hasNext()) {
                return oldest.next();
            }
        }
        return null;
    }

    private static int count(EnumMap<?, ? extends Deque<?>> stages) {
        int count = 0;
        for (Deque<?> stage : stages.values()) {
            count += stage.size();
        }
        return count;
    }

    /** Returns a key that is equal for addresses that count as one source. */
    static Object prefix(InetAddress from) {
        byte[] bytes = from.getAddress();
        if (bytes.length == IPV4_BYTES) {
            return from;
        }
        long prefix = 0;
        for (int i = 0; i < IPV6_PREFIX_BYTES; i++) {
            prefix = prefix << Byte.SIZE | bytes[i] & 0xff;
        }
        return prefix;
    }
}
