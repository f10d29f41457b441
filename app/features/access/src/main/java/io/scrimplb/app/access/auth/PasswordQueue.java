package io.scrimplb.app.access.auth;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which password to check next and which attempts to reject. The client with the fewest failed attempts goes first, which gives legitimate users priority over
 * attackers. Uses no thread or clock. Not thread-safe.
 *
 * @param <T> the type of an attempt
 */
final class PasswordQueue<T> {

    /** Maximum number of queued attempts. */
    static final int MAX_WAITING = 32;

    /** Maximum number of queued attempts per client. Allows for several users who share an address. */
    static final int MAX_OF_CLIENT = 4;

    /** Maximum number of tracked clients. Each takes about 100 bytes. */
    private static final int MAX_CLIENTS = 8192;

    private record Waiting<T>(long client, T attempt) {}

    private final List<Waiting<T>> waiting = new ArrayList<>();

    /** Counts each client's attempts since its last successful login. The map is in LRU order. */
    private final Map<Long, Integer> strikes = new LinkedHashMap<>();

    /**
     * Returns whether the client may queue another login attempt. Every call lowers the client's priority, even if the
     * attempt is refused.
     *
     * @param client the client's address, or its network for IPv6
     */
    boolean admits(long client) {
        Integer before = strikes.remove(client);
        strikes.put(client, before == null ? 1 : Math.min(before, Integer.MAX_VALUE - 1) + 1);
        if (strikes.size() > MAX_CLIENTS) {
            strikes.remove(strikes.keySet().iterator().next());
        }
        return waiting.stream().filter(entry -> entry.client == client).count() < MAX_OF_CLIENT;
    }

    /**
     * Queues an attempt. If the queue overflows, returns the evicted attempt, which may be the attempt just
     * added.
     */
    @Nullable
    T add(long client, T attempt) {
        waiting.add(new Waiting<>(client, attempt));
        if (waiting.size() <= MAX_WAITING) {
            return null;
        }
        int worst = 0;
        for (int i = 1; i < waiting.size(); i++) {
            worst = strikes(waiting.get(i)) >= strikes(waiting.get(worst)) ? i : worst;
        }
        return waiting.remove(worst).attempt;
    }

    /** Removes and returns the next attempt, or null if the queue is empty. */
    @Nullable
    T next() {
        if (waiting.isEmpty()) {
            return null;
        }
        Waiting<T> best = Collections.min(waiting, Comparator.comparingInt(this::strikes));
        waiting.remove(best);
        return best.attempt;
    }

    /** Resets the priority of a client whose password was right. */
    void clearStrikes(long client) {
        strikes.remove(client);
    }

    /** Removes and returns the attempts that match the predicate. */
    List<T> remove(Predicate<T> which) {
        List<T> removed = new ArrayList<>();
        waiting.removeIf(entry -> which.test(entry.attempt) && removed.add(entry.attempt));
        return removed;
    }

    private int strikes(Waiting<T> entry) {
        return strikes.getOrDefault(entry.client, 0);
    }
}
