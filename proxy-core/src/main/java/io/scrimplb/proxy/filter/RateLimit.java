package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * An application's rate limit, with one token bucket per client. {@link ClientRates} explains how the limit is enforced
 * across load balancers. Thread-safe.
 */
public final class RateLimit {
    private static final int MAX_REQUESTS = 1_000_000;
    private static final Duration MIN_PERIOD = Duration.ofSeconds(1);
    private static final Duration MAX_PERIOD = Duration.ofHours(1);

    /**
     * IPv6 clients are identified by their /64 prefix, the smallest network that providers assign to a customer (RFC
     * 6177).
     */
    private static final int IPV6_NETWORK_BYTES = 8;

    private static final long REPORT_NANOS = ClientRates.REPORT_PERIOD.toNanos();

    /**
     * Other load balancers report their requests in periodic batches, which can make a steady client look bursty. The
     * cluster-wide limit therefore tolerates a burst of at least three periods' worth of requests.
     */
    private static final long SLACK_NANOS = 3 * REPORT_NANOS;

    /**
     * Upper bound on durations, low enough that the sum of two durations fits in a long. The longest refill time of a
     * token bucket is 3.6e18 ns.
     */
    private static final double MAX_NANOS = 4e18;

    private final ClientRates rates;
    private final ClientRates.Table table;
    private final SecretHash hash;
    private final long id;
    private final long intervalNanos;
    private final int burst;
    private final int sharedBurst;

    RateLimit(String place, RateLimitSpec spec, ClientRates rates, SecretHash hash) {
        if (spec.requests() < 1 || spec.requests() > MAX_REQUESTS || spec.burst() < 1 || spec.burst() > MAX_REQUESTS) {
            throw new IllegalArgumentException("a rate limit must allow between 1 and 1,000,000 requests");
        }
        if (spec.per().compareTo(MIN_PERIOD) < 0 || spec.per().compareTo(MAX_PERIOD) > 0) {
            throw new IllegalArgumentException("the period of a rate limit must be between 1s and 1h");
        }
        byte[] name = (place + spec).getBytes(StandardCharsets.UTF_8);
        this.rates = rates;
        this.table = rates.table();
        this.hash = hash;
        this.id = hash.of(name, 0, name.length, 0);
        this.intervalNanos = spec.per().toNanos() / spec.requests();
        this.burst = spec.burst();
        this.sharedBurst = (int) Math.max(burst, SLACK_NANOS / intervalNanos + 1);
    }

    /** Returns the limit's ID, which is the same on all load balancers. */
    long id() {
        return id;
    }

    /** Identifies a client by its IPv4 address or its IPv6 network. */
    public long client(InetAddress address) {
        byte[] bytes = address.getAddress();
        return hash.of(bytes, 0, address instanceof Inet6Address ? IPV6_NETWORK_BYTES : bytes.length, id);
    }

    /**
     * Hashes a header value into a client ID. The salt differs from the salt for IP addresses. Otherwise an attacker
     * could exhaust a victim's limit by sending the victim's address in the header.
     */
    public long client(byte[] value, int start, int end) {
        return hash.of(value, start, end, ~id);
    }

    /**
     * Tries to take a token for a request.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     * @return 0 if the request is allowed, otherwise the nanoseconds until the client may retry
     */
    public long take(long client, long nowNanos) {
        TokenBuckets buckets = table.buckets();
        if (rates.others() == 0) {
            return buckets.take(client, intervalNanos, burst, nowNanos);
        }
        long wait = peek(client, nowNanos);
        if (wait == 0 && sharedBurst > burst) {
            // The client's cluster-wide bucket is oversized, because other load balancers report their requests in
            // batches. A second, local bucket enforces the configured burst size. Its key is the bitwise complement of
            // the client's key.
            wait = buckets.take(~client, intervalNanos, burst, nowNanos);
        }
        if (wait == 0) {
            wait = buckets.take(client, intervalNanos, sharedBurst, nowNanos);
        }
        if (wait == 0) {
            float used = (float) buckets.peek(client, intervalNanos, 1, nowNanos) / intervalNanos / sharedBurst;
            table.unreported().add(id, client, used);
        }
        return wait;
    }

    /** Returns the same result as {@link #take} without consuming a token. */
    long peek(long client, long nowNanos) {
        TokenBuckets buckets = table.buckets();
        boolean second = rates.others() > 0 && sharedBurst > burst;
        long wait = buckets.peek(second ? ~client : client, intervalNanos, burst, nowNanos);
        return second ? Math.max(wait, buckets.peek(client, intervalNanos, sharedBurst, nowNanos)) : wait;
    }

    /**
     * Charges a client for requests that another load balancer has admitted. The client's token bucket may go into
     * debt.
     *
     * <p>The debt is capped at the combined burst of all load balancers. Otherwise, a backlog of reports after a
     * network outage could lock the client out for a long time.
     */
    void charge(long client, int requests, long nowNanos) {
        double owed = (rates.others() + 1.0) * ((double) sharedBurst * intervalNanos + SLACK_NANOS);
        long cost = (long) Math.min(MAX_NANOS, (double) requests * intervalNanos);
        table.buckets().charge(client, cost, nowNanos - REPORT_NANOS, (long) Math.min(MAX_NANOS, owed));
    }
}
