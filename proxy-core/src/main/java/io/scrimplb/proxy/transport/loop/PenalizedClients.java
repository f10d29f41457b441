package io.scrimplb.proxy.transport.loop;

import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The {@linkplain ClientAddresses#clientKey clients} that were evicted in the last five seconds. Their new
 * requests are throttled, so that they cannot immediately use up the memory again. Times are {@link
 * System#nanoTime()} values. Thread-safe.
 */
final class PenalizedClients {
    /** Maximum number of clients. When the list is full, a new client replaces an arbitrary entry. */
    static final int MAX_CLIENTS = 1_024;

    private static final long PENALTY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Map<Long, Long> sinceNanos = new ConcurrentHashMap<>();

    /** Adds a client, or restarts its five seconds on the list. */
    void add(long client, long nowNanos) {
        if (sinceNanos.size() >= MAX_CLIENTS && !contains(client)) {
            sinceNanos.keySet().stream().findAny().ifPresent(sinceNanos::remove);
        }
        sinceNanos.put(client, nowNanos);
    }

    boolean contains(long client) {
        return !isEmpty() && sinceNanos.containsKey(client);
    }

    boolean isEmpty() {
        return sinceNanos.isEmpty();
    }

    /** Removes the clients whose five-second penalty has ended. Must be called regularly until the list is empty. */
    void expire(long nowNanos) {
        if (!isEmpty()) {
            sinceNanos.values().removeIf(since -> nowNanos - since > PENALTY_NANOS);
        }
    }
}
