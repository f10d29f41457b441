package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.filter.TokenBuckets;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Counts the streams that each client ends before their response, across all its connections; see {@link Cancellations}.
 * A flood of them costs processor time even if no request is forwarded. Confined to one event loop.
 */
final class AbandonedStreams {
    /** For so long, a cancelled request counts as running. An older stream has been limited by occupying its slot. */
    static final long RUNNING_NANOS = 250_000_000L;

    private static final long RUNNING_INTERVAL_NANOS = RUNNING_NANOS / H2Limits.MAX_STREAMS;

    /** Number of streams that a client may drop with their connections in a burst. It is four times the stream limit. */
    private static final int BURST = 4 * H2Limits.MAX_STREAMS;

    /** Number of streams that a client may cancel at once. A browser could do that only after a long network stall. */
    private static final int CANCELLED_BURST = 16 * H2Limits.MAX_STREAMS;

    /** Cancelling all streams of a connection in every frame of a 30 Hz display is still no flood. */
    private static final long CANCELLED_INTERVAL_NANOS = 1_000_000_000L / (30 * H2Limits.MAX_STREAMS);

    /**
     * The more streams a client abandons, the longer it stays blocked. This cap ends the block at most one minute after
     * the abuse stops.
     */
    private static final int MAX_DEBT = 60 * AbuseGuard.RESETS_PER_SECOND;

    private static final long INTERVAL_NANOS = 1_000_000_000L / AbuseGuard.RESETS_PER_SECOND;

    /** Number of clients tracked. Beyond this, the clients with the lowest counts are evicted. */
    private static final int CLIENTS = 1_024;

    private final TokenBuckets running = new TokenBuckets(CLIENTS, System.nanoTime());
    private final TokenBuckets dropped = new TokenBuckets(CLIENTS, System.nanoTime());
    private final TokenBuckets cancelled = new TokenBuckets(CLIENTS, System.nanoTime());
    private final long salt = ThreadLocalRandom.current().nextLong() | 1;

    /**
     * @param started false if the request was still waiting
     * @param byReset true if only the stream has ended, false if it was dropped with its connection
     */
    void add(InetAddress client, boolean started, boolean byReset, long nowNanos) {
        if (started) {
            running.take(key(client), RUNNING_INTERVAL_NANOS, BURST, nowNanos);
        }
        if (byReset) {
            cancelled.take(key(client), CANCELLED_INTERVAL_NANOS, 2 * CANCELLED_BURST, nowNanos);
        } else {
            dropped.take(key(client), INTERVAL_NANOS, MAX_DEBT, nowNanos);
        }
    }

    /** Returns when fewer of a client's requests will count as running than a connection may have streams. */
    long delayNanos(InetAddress client, long nowNanos) {
        return running.peek(key(client), RUNNING_INTERVAL_NANOS, H2Limits.MAX_STREAMS, nowNanos);
    }

    boolean areTooMany(InetAddress client, long nowNanos) {
        long key = key(client);
        return dropped.peek(key, INTERVAL_NANOS, BURST, nowNanos) > 0
                || cancelled.peek(key, CANCELLED_INTERVAL_NANOS, CANCELLED_BURST, nowNanos) > 0;
    }

    /**
     * Hashes a client's address. Multiplication mixes the high bits best, but the table uses the low bits, so the
     * result is bit-reversed.
     */
    private long key(InetAddress client) {
        return Long.reverse(ClientAddresses.network(client) * salt);
    }
}
