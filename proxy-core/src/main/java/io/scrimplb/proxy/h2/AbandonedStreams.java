package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.filter.TokenBuckets;
import io.scrimplb.proxy.transport.ClientAddresses;
import java.net.InetAddress;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Counts the streams that each client gives up without a response, over all its connections. Otherwise it could escape the
 * {@link AbuseGuard} by dropping each connection after a hundred requests. Belongs to one event loop.
 */
public final class AbandonedStreams {
    /** Streams at once: all those of four full connections. */
    static final int BURST = 4 * H2Limits.MAX_STREAMS;

    /** A stream that has waited so long when its connection ends does not count. It may be a long poll. */
    public static final long PATIENT_NANOS = 1_000_000_000L;

    /** Streams that are remembered. A client that stops is admitted again after a minute at most. */
    private static final int MAX_DEBT = 60 * AbuseGuard.RESETS_PER_SECOND;

    private static final long INTERVAL_NANOS = 1_000_000_000L / AbuseGuard.RESETS_PER_SECOND;

    /** With more clients, those that have abandoned least are forgotten. */
    private static final int CLIENTS = 1_024;

    private final TokenBuckets buckets = new TokenBuckets(CLIENTS, System.nanoTime());
    private final long salt = ThreadLocalRandom.current().nextLong() | 1;

    public void add(InetAddress client, long nowNanos) {
        buckets.take(key(client), INTERVAL_NANOS, MAX_DEBT, nowNanos);
    }

    public boolean areTooMany(InetAddress client, long nowNanos) {
        return buckets.peek(key(client), INTERVAL_NANOS, BURST, nowNanos) > 0;
    }

    /** Multiply-shift hashing, with the good bits at the low end, where the table looks. */
    private long key(InetAddress client) {
        return Long.reverse(ClientAddresses.network(client) * salt);
    }
}
