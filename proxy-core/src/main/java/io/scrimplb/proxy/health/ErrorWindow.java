package io.scrimplb.proxy.health;

import java.net.InetAddress;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts an endpoint's error responses within a time window. At most two errors are counted per client, so that one
 * client cannot make the endpoint look faulty by provoking errors. Thread-safe. No locks are used, so an error that is
 * recorded just as a new window starts may be lost.
 */
public final class ErrorWindow {
    static final long WINDOW_NANOS = 10_000_000_000L;

    /**
     * Minimum number of errors before an endpoint's error rate is compared with that of the other endpoints. Only two
     * errors per client are counted, so at least three clients must have seen errors.
     */
    static final int LEAST = 5;

    /** Each client counts for at most two errors, so reaching this number requires at least ten clients. */
    private static final int WIDESPREAD = 20;

    private static final int IPV6_NETWORK_BYTES = 8;
    private static final long LOW_BITS = 0x5555_5555_5555_5555L;

    private final AtomicInteger all = new AtomicInteger();

    /**
     * The per-client error counts, packed as 32 two-bit counters. Clients are assigned to counters by address hash.
     * Each counter saturates at 2.
     */
    private final AtomicLong byClient = new AtomicLong();

    private volatile boolean begun;
    private volatile long begunNanos;
    private volatile long responsesBefore;

    /**
     * Records an error response.
     *
     * @param responses the endpoint's total number of responses, including this one
     * @return whether the endpoint should now be compared with the other endpoints
     */
    public boolean add(InetAddress client, long responses, long nowNanos) {
        if (!isCurrent(nowNanos)) {
            begun = true;
            begunNanos = nowNanos;
            responsesBefore = responses - 1;
            all.set(0);
            byClient.set(0);
        }
        all.incrementAndGet();
        int shift = 2 * group(client);
        long counts = byClient.get();
        while ((counts >>> shift & 3) < 2) {
            if (byClient.compareAndSet(counts, counts + (1L << shift))) {
                return counted() >= LEAST;
            }
            counts = byClient.get();
        }
        return false;
    }

    /**
     * Hashes a client to a group from 0 to 31. IPv6 clients are hashed by network, since a client controls its entire
     * /64.
     */
    private static int group(InetAddress client) {
        byte[] address = client.getAddress();
        int hash = 0;
        for (int i = 0; i < Math.min(address.length, IPV6_NETWORK_BYTES); i++) {
            hash = 31 * hash + address[i];
        }
        // Fibonacci hashing puts adjacent addresses in different groups.
        return hash * 0x9E37_79B9 >>> 27;
    }

    /** Returns whether so many clients saw errors in the latest window that an attack is an unlikely cause. */
    public boolean isWidespread() {
        return counted() >= WIDESPREAD;
    }

    private boolean isCurrent(long nowNanos) {
        return begun && nowNanos - begunNanos <= WINDOW_NANOS;
    }

    private int counted() {
        long counts = byClient.get();
        return Long.bitCount(counts & LOW_BITS) + 2 * Long.bitCount(counts & ~LOW_BITS);
    }

    /**
     * Returns the error rate in the current time window, from 0 to 1. At most two errors per client are counted, so a
     * single client cannot inflate the rate.
     *
     * @param responses the endpoint's lifetime response count, from which this method derives the count for the window
     */
    double countedShare(long responses, long nowNanos) {
        return isCurrent(nowNanos) ? (double) counted() / Math.max(1, responses - responsesBefore) : 0;
    }

    /** Returns the number of errors in the latest window, or 0 if the window is stale. */
    long all(long nowNanos) {
        return isRecent(nowNanos) ? all.get() : 0;
    }

    /**
     * Returns the number of responses since the latest window began. Without a recent window, returns the total.
     *
     * @param responses the endpoint's total number of responses so far
     */
    long responses(long responses, long nowNanos) {
        return isRecent(nowNanos) ? responses - responsesBefore : responses;
    }

    private boolean isRecent(long nowNanos) {
        return begun && nowNanos - begunNanos <= 2 * WINDOW_NANOS;
    }
}
