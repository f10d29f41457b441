package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** One rate limit of one application: a token bucket for each client. {@link ClientRates} says how load balancers share it. Any thread. */
public final class RateLimit {
    private static final int MAX_REQUESTS = 1_000_000;
    private static final Duration MIN_PERIOD = Duration.ofSeconds(1);
    private static final Duration MAX_PERIOD = Duration.ofHours(1);

    /** Providers give each customer at least such a network (RFC 6177). */
    private static final int IPV6_NETWORK_BYTES = 8;

    private static final long REPORT_NANOS = ClientRates.REPORT_PERIOD.toNanos();

    /** Reports bring many requests at once, and may be late. A shared bucket has room for the requests of this time. */
    private static final long SLACK_NANOS = 3 * REPORT_NANOS;

    /** Two such times do not overflow. The largest bucket takes 3.6e18 ns to fill. */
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

    /** The same at all load balancers that have this limit. */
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

    /** Identifies a client by a header's value. The salt differs, because a client could write the bytes of another one's address there. */
    public long client(byte[] value, int start, int end) {
        return hash.of(value, start, end, ~id);
    }

    /**
     * Counts a request.
     *
     * @param nowNanos {@link System#nanoTime()}
     * @return 0, or the time until the client may send one again
     */
    public long take(long client, long nowNanos) {
        TokenBuckets buckets = table.buckets();
        if (rates.others() == 0) {
            return buckets.take(client, intervalNanos, burst, nowNanos);
        }
        long wait = peek(client, nowNanos);
        if (wait == 0 && sharedBurst > burst) {
            // A second bucket keeps a small burst for the requests that come here.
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

    /** The same result as {@link #take}, without counting. */
    long peek(long client, long nowNanos) {
        TokenBuckets buckets = table.buckets();
        boolean second = rates.others() > 0 && sharedBurst > burst;
        long wait = buckets.peek(second ? ~client : client, intervalNanos, burst, nowNanos);
        return second ? Math.max(wait, buckets.peek(client, intervalNanos, sharedBurst, nowNanos)) : wait;
    }

    /**
     * Counts requests that another load balancer has let pass. A client can owe what all load balancers let pass at once, and no more. So
     * reports that have piled up behind a broken link do not lock it out for long.
     */
    void charge(long client, int requests, long nowNanos) {
        double owed = (rates.others() + 1.0) * ((double) sharedBurst * intervalNanos + SLACK_NANOS);
        long cost = (long) Math.min(MAX_NANOS, (double) requests * intervalNanos);
        table.buckets().charge(client, cost, nowNanos - REPORT_NANOS, (long) Math.min(MAX_NANOS, owed));
    }
}
