package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * One rate limit of an application, with a token bucket per client. See {@link ClientRates} for how load balancers
 * share it. Thread-safe.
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
     * The minimum size of a token bucket that several load balancers share, expressed as the time needed to fill it.
     * The load balancers report requests to each other in batches. A late batch could empty a smaller bucket even
     * though the client kept to the limit.
     */
    private static final long SLACK_NANOS = 3 * REPORT_NANOS;

    /**
     * Upper bound on durations, chosen so that adding two cannot overflow. The largest bucket takes 3.6e18 ns to
     * refill.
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
        this.table = rates.table(spec.tenant());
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

    ClientRates.Table table() {
        return table;
    }

    /** Identifies a client by its IPv4 address or its IPv6 network. */
    public long client(InetAddress address) {
        byte[] bytes = address.getAddress();
        return hash.of(bytes, 0, address instanceof Inet6Address ? IPV6_NETWORK_BYTES : bytes.length, id);
    }

    /**
     * Hashes a header value into a client ID. Addresses are hashed with a different salt, so that nobody can use up
     * another client's limit by putting that client's address in the header.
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
            // Enforce the configured burst with a second, local bucket. The cluster-wide bucket cannot do that, because
            // it was enlarged to tolerate late usage reports from peers.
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
     * Deducts requests that another load balancer has admitted from the client's token bucket, which may go negative.
     * The deficit is capped at the combined burst of all load balancers, so that a backlog of reports after a network
     * outage does not lock the client out for long.
     */
    void charge(long client, int requests, long nowNanos) {
        double owed = (rates.others() + 1.0) * ((double) sharedBurst * intervalNanos + SLACK_NANOS);
        long cost = (long) Math.min(MAX_NANOS, (double) requests * intervalNanos);
        table.buckets().charge(client, cost, nowNanos - REPORT_NANOS, (long) Math.min(MAX_NANOS, owed));
    }
}
