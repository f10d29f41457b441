package io.scrimplb.proxy.listener;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Estimates each client's number of connections in a fixed amount of memory. Thread-safe and lock-free.
 *
 * <p>Each client is hashed to two counters, and the smaller value is its count (a count-min sketch; Cormode and
 * Muthukrishnan, 2005). A count is never too low. It is too high only if the client shares both counters with other
 * clients, which is rare while there are fewer clients than counters.
 */
final class ConnectionsByClient {
    /** Number of counters per row, a power of two. The two rows take 512 KiB in total. */
    private static final int COUNTERS = 65_536;

    private static final int HASH_BITS = 16;

    private final AtomicIntegerArray counters = new AtomicIntegerArray(2 * COUNTERS);

    // The multipliers for the two hash functions. They are random odd numbers, so that an attacker cannot predict
    // collisions.
    private final long first;
    private final long second;

    ConnectionsByClient() {
        SplittableRandom random = new SplittableRandom();
        first = random.nextLong() | 1;
        second = random.nextLong() | 1;
    }

    /**
     * Counts a new connection, unless the client has reached its limit.
     *
     * @return whether the connection was counted
     */
    boolean opened(long client, int limit) {
        int one = counters.incrementAndGet(slot(client, first));
        int other = counters.incrementAndGet(COUNTERS + slot(client, second));
        if (Math.min(one, other) > limit) {
            closed(client);
            return false;
        }
        return true;
    }

    void closed(long client) {
        counters.decrementAndGet(slot(client, first));
        counters.decrementAndGet(COUNTERS + slot(client, second));
    }

    /** Multiply-shift hashing (Dietzfelbinger et al., 1997). */
    private static int slot(long client, long multiplier) {
        return (int) (client * multiplier >>> Long.SIZE - HASH_BITS);
    }
}
