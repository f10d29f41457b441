package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.filter.TokenBuckets;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Counts the streams that each client abandons before a response, across all its connections. Without this, a client
 * could evade the {@link AbuseGuard} by reconnecting every hundred requests. Confined to one event loop.
 */
public final class AbandonedStreams {
    /** Number of streams that a client may abandon in a burst. It is four times the stream limit of one connection. */
    static final int BURST = 4 * H2Limits.MAX_STREAMS;

    /**
     * Disconnecting within a second of opening a stream, without waiting for the response, is a sign of abuse. Giving
     * up after a longer wait is normal.
     */
    public static final long HARMLESS_AGE_NANOS = 1_000_000_000L;

    /**
     * The more streams a client abandons, the longer it stays blocked. This cap ends the block at most one minute after
     * the abuse stops.
     */
    private static final int MAX_DEBT = 60 * AbuseGuard.RESETS_PER_SECOND;

    private static final long INTERVAL_NANOS = 1_000_000_000L / AbuseGuard.RESETS_PER_SECOND;

    /** Number of clients tracked. Beyond this, the clients with the lowest counts are evicted. */
    private static final int CLIENTS = 1_024;

    private final TokenBuckets buckets = new TokenBuckets(CLIENTS, System.nanoTime());
    private final long salt = ThreadLocalRandom.current().nextLong() | 1;

    public void add(InetAddress client, long nowNanos) {
        buckets.take(key(client), INTERVAL_NANOS, MAX_DEBT, nowNanos);
    }

    public boolean areTooMany(InetAddress client, long nowNanos) {
        return buckets.peek(key(client), INTERVAL_NANOS, BURST, nowNanos) > 0;
    }

    /**
     * Hashes a client's address. Multiplication mixes the high bits best, but the table uses the low bits, so the
     * result is bit-reversed.
     */
    private long key(InetAddress client) {
        return Long.reverse(ClientAddresses.network(client) * salt);
    }
}
