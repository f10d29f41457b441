package io.scrimplb.proxy.filter;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A fixed-size, lock-free table of per-client token buckets. A bucket is represented by a single timestamp: the time
 * when it will be full again. This is the generic cell rate algorithm (ITU-T I.371). Thread-safe.
 *
 * <p>Each client hashes to four slots. If all four are taken, another client is evicted, and starts over with a full
 * bucket when it returns. To give away as few tokens as possible, the client whose bucket is closest to full is chosen.
 */
public final class TokenBuckets {
    static final int WAYS = 4;

    private final AtomicLongArray table;
    private final int sets;
    private final long originNanos;

    /**
     * @param clients the number of buckets, which must be a power of two. Each bucket takes 16 bytes
     * @param nowNanos the current {@code System.nanoTime()}
     */
    public TokenBuckets(int clients, long nowNanos) {
        table = new AtomicLongArray(clients * 2);
        sets = clients / WAYS;
        originNanos = nowNanos;
    }

    /**
     * Tries to take a token.
     *
     * @param client the client's hash
     * @param intervalNanos the time to refill one token
     * @param burst the capacity of the bucket
     * @param nowNanos the current {@link System#nanoTime()}
     * @return 0 on success, otherwise the nanoseconds until a token is available
     */
    public long take(long client, long intervalNanos, int burst, long nowNanos) {
        // Clamp to 0, because the caller's cached clock value may predate the creation of this table.
        long now = Math.max(0, nowNanos - originNanos);
        int first = (int) (client & sets - 1) * WAYS;
        while (true) {
            int slot = find(client, first);
            boolean known = table.get(slot * 2) == client;
            long fullAt = table.get(slot * 2 + 1);
            long next = (known ? Math.max(fullAt, now) : now) + intervalNanos;
            long wait = next - now - intervalNanos * burst;
            if (wait > 0) {
                return wait;
            }
            // A slot's bucket and its client ID are not updated atomically, so two clients can race for the slot. This
            // is tolerated: at worst, one request is charged to the wrong client.
            if (table.compareAndSet(slot * 2 + 1, fullAt, next)) {
                if (!known) {
                    table.set(slot * 2, client);
                }
                return 0;
            }
        }
    }

    /** Returns the same result as {@link #take} without consuming a token. */
    public long peek(long client, long intervalNanos, int burst, long nowNanos) {
        long now = Math.max(0, nowNanos - originNanos);
        int slot = find(client, (int) (client & sets - 1) * WAYS);
        long fullAt = table.get(slot * 2) == client ? Math.max(table.get(slot * 2 + 1), now) : now;
        return Math.max(0, fullAt + intervalNanos - now - intervalNanos * burst);
    }

    /**
     * Charges a client for requests that another load balancer has served. The client's token balance may become
     * negative.
     *
     * @param costNanos the charge as refill time. For example, five requests cost half a second at ten requests per
     *     second
     * @param usedNanos when the requests were made, as a {@link System#nanoTime()} value
     * @param maxNanos caps the charge, so that the bucket can refill within this time after the requests
     */
    void charge(long client, long costNanos, long usedNanos, long maxNanos) {
        long used = Math.max(0, usedNanos - originNanos);
        int first = (int) (client & sets - 1) * WAYS;
        while (true) {
            int slot = find(client, first);
            boolean known = table.get(slot * 2) == client;
            long fullAt = table.get(slot * 2 + 1);
            long before = known ? Math.max(fullAt, used) : used;
            long next = Math.max(before, Math.min(before + costNanos, used + maxNanos));
            if (table.compareAndSet(slot * 2 + 1, fullAt, next)) {
                table.set(slot * 2, client);
                return;
            }
        }
    }

    /** Returns the client's slot. For an unknown client, returns the best slot to reuse. */
    private int find(long client, int first) {
        int soonest = first;
        for (int slot = first; slot < first + WAYS; slot++) {
            if (table.get(slot * 2) == client) {
                return slot;
            }
            if (table.get(slot * 2 + 1) < table.get(soonest * 2 + 1)) {
                soonest = slot;
            }
        }
        return soonest;
    }
}
