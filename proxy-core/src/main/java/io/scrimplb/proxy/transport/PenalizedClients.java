package io.scrimplb.proxy.transport;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The {@linkplain ClientAddresses#clientKey clients} that have exceeded a memory limit within the last five seconds. Without a penalty, such
 * a client could replace the connections that it has lost at once. Times are {@link System#nanoTime()}. Thread-safe.
 */
final class PenalizedClients {
    /** When so many clients are listed, a further one takes the place of an arbitrary other one. */
    static final int MAX_CLIENTS = 1_024;

    private static final long PENALTY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Map<Long, Long> sinceNanos = new ConcurrentHashMap<>();

    /** Lists a client, or starts its five seconds again. */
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

    /** Ends the penalties that are over. The owner has to call this regularly until the list is empty. */
    void expire(long nowNanos) {
        if (!isEmpty()) {
            sinceNanos.values().removeIf(since -> nowNanos - since > PENALTY_NANOS);
        }
    }
}
