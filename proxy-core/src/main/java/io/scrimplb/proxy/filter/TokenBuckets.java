package io.scrimplb.proxy.filter;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A fixed-size, lock-free table of per-client token buckets. Each bucket is stored as the time at which it will be full
 * again (the virtual scheduling form of the generic cell rate algorithm, ITU-T I.371). Thread-safe.
 *
 * <p>Each client maps to {@link #WAYS} slots. If all are occupied, the bucket with the most tokens is evicted. An
 * evicted client starts again with a full bucket, so this choice gives away the fewest tokens and keeps throttled
 * clients throttled.
 */
public final class TokenBuckets {
    static final int WAYS = 4;

    private final AtomicLongArray table;
    private final int sets;
    private final long originNanos;

    /**
     * @param clients number of buckets, a power of two; each takes 16 bytes
     * @param nowNanos as for {@link #take}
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
            // A slot's token state and its client ID are written separately. At worst, a race charges one request to
            // the wrong client.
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
     * Deducts tokens that the client used on another load balancer. The bucket may go into debt, which makes the client
     * wait longer.
     *
     * @param costNanos the time needed to refill the tokens
     * @param usedNanos the {@link System#nanoTime()} at which they were used
     * @param maxNanos the maximum time from {@code usedNanos} until the bucket is full again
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

    /** Returns the client's slot, or the slot to evict if the client has none. */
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
