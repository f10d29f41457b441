package io.scrimplb.app.access.auth;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which password to check next and which attempts to reject. Hashing time is shared fairly between tenants.
 * Within a tenant, the client with the fewest failed attempts goes first, which gives legitimate users priority over
 * attackers. Uses no thread or clock. Not thread-safe.
 *
 * @param <T> the type of an attempt
 */
final class PasswordQueue<T> {

    /** Maximum number of queued attempts per tenant. */
    static final int MAX_WAITING = 32;

    /** Maximum number of queued attempts per client. Allows for several users who share an address. */
    static final int MAX_OF_CLIENT = 4;

    /** Maximum number of tracked clients across all tenants. Each takes about 100 bytes. */
    private static final int MAX_CLIENTS = 8192;

    private record Client(String tenant, long address) {}

    private record Waiting<T>(Client client, T attempt) {}

    private static final class Line<T> {
        private final List<Waiting<T>> waiting = new ArrayList<>();
        private long usedNanos;
    }

    private final Map<String, Line<T>> lines = new LinkedHashMap<>();

    /** Counts each client's attempts since its last successful login. The map is in LRU order. */
    private final Map<Client, Integer> strikes = new LinkedHashMap<>();

    /**
     * The hashing time used so far by the tenant that was served last. The queue favors tenants with low usage, so new
     * tenants start at this value. Starting at zero could let them monopolize the queue.
     */
    private long floorNanos;

    /**
     * Returns whether the client may queue another login attempt. Every call lowers the client's priority, even if the
     * attempt is refused.
     *
     * @param client the client's address, or its network for IPv6
     */
    boolean admits(String tenant, long client) {
        Client key = new Client(tenant, client);
        Integer before = strikes.remove(key);
        strikes.put(key, before == null ? 1 : Math.min(before, Integer.MAX_VALUE - 1) + 1);
        if (strikes.size() > MAX_CLIENTS) {
            strikes.remove(strikes.keySet().iterator().next());
        }
        Line<T> line = lines.get(tenant);
        return line == null
                || line.waiting.stream().filter(one -> one.client.equals(key)).count() < MAX_OF_CLIENT;
    }

    /**
     * Queues an attempt. If the tenant's queue overflows, returns the evicted attempt, which may be the attempt just
     * added.
     */
    @Nullable
    T add(String tenant, long client, T attempt) {
        Line<T> line = lines.computeIfAbsent(tenant, first -> new Line<>());
        line.usedNanos = Math.max(line.usedNanos, floorNanos);
        line.waiting.add(new Waiting<>(new Client(tenant, client), attempt));
        if (line.waiting.size() <= MAX_WAITING) {
            return null;
        }
        int worst = 0;
        for (int i = 1; i < line.waiting.size(); i++) {
            worst = strikes(line.waiting.get(i)) >= strikes(line.waiting.get(worst)) ? i : worst;
        }
        return line.waiting.remove(worst).attempt;
    }

    /** Removes and returns the next attempt, or null if the queue is empty. */
    @Nullable
    T next() {
        lines.values().removeIf(line -> line.waiting.isEmpty() && line.usedNanos <= floorNanos);
        Line<T> line = lines.values().stream()
                .filter(one -> !one.waiting.isEmpty())
                .min(Comparator.comparingLong(one -> one.usedNanos))
                .orElse(null);
        if (line == null) {
            return null;
        }
        floorNanos = line.usedNanos;
        Waiting<T> best = Collections.min(line.waiting, Comparator.comparingInt(this::strikes));
        line.waiting.remove(best);
        return best.attempt;
    }

    /**
     * Records the result of a password check, and charges the hashing time to the tenant. Call this for each attempt
     * returned by {@link #next}.
     */
    void done(String tenant, long client, long nanos, boolean right) {
        Objects.requireNonNull(lines.get(tenant)).usedNanos += nanos;
        if (right) {
            strikes.remove(new Client(tenant, client));
        }
    }

    /** Removes and returns the attempts that match the predicate. */
    List<T> remove(Predicate<T> which) {
        List<T> removed = new ArrayList<>();
        for (Line<T> line : lines.values()) {
            line.waiting.removeIf(one -> which.test(one.attempt) && removed.add(one.attempt));
        }
        return removed;
    }

    private int strikes(Waiting<T> one) {
        return strikes.getOrDefault(one.client, 0);
    }
}
