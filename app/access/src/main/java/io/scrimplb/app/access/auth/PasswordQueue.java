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
 * Decides which password is hashed next, and which is refused. Tenants take turns by the time that their hashes have used. Within a tenant,
 * the client with the fewest failed attempts comes first, so that a user gets past those who guess. Has no thread and no clock; not
 * thread-safe.
 *
 * @param <T> an attempt
 */
final class PasswordQueue<T> {

    /** Waiting attempts of one tenant. */
    static final int MAX_WAITING = 32;

    /** Waiting attempts of one client. Several people may share an address. */
    static final int MAX_OF_CLIENT = 4;

    /** Clients whose attempts are counted, over all tenants; about 100 bytes each. */
    private static final int MAX_CLIENTS = 8192;

    private record Client(String tenant, long address) {}

    private record Waiting<T>(Client client, T attempt) {}

    private static final class Line<T> {
        private final List<Waiting<T>> waiting = new ArrayList<>();
        private long usedNanos;
    }

    private final Map<String, Line<T>> lines = new LinkedHashMap<>();

    /** Attempts since the last right password. The client that was not seen for longest comes first. */
    private final Map<Client, Integer> strikes = new LinkedHashMap<>();

    /** The time that the tenant of the latest attempt had used. A tenant that has paused begins here, and has nothing saved up. */
    private long floorNanos;

    /**
     * Whether a client has room for another attempt. If not, this one counts against it.
     *
     * @param client its address, or its network for IPv6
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

    /** Adds an attempt. If the tenant has too many, returns the one that has to go, which may be this one. */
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

    /** Removes the attempt whose turn it is; null if none waits. */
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

    /** Charges the attempt from {@link #next} to its tenant. */
    void done(String tenant, long client, long nanos, boolean right) {
        Objects.requireNonNull(lines.get(tenant)).usedNanos += nanos;
        if (right) {
            strikes.remove(new Client(tenant, client));
        }
    }

    /** Removes and returns some attempts. */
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
