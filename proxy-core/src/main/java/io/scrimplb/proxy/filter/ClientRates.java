package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Holds the token buckets for all rate limits of a proxy. Thread-safe, except for {@link #newLimit} and {@link #use}.
 *
 * <p>To enforce limits across the cluster, load balancers {@linkplain #report report} their request counts to each
 * other. A report can overdraw a bucket, making the client wait longer.
 *
 * <p>Based on Raghavan et al., "Cloud Control with Distributed Rate Limiting" (2007), section 3.1.
 */
public final class ClientRates {
    /** Time between two calls of {@link #report}. */
    public static final Duration REPORT_PERIOD = Duration.ofMillis(100);

    /**
     * Maximum number of clients in one usage report to the other load balancers.
     */
    public static final int MAX_REPORTED = 1024;

    /** Maximum number of clients tracked at once. Beyond this, the least active clients are evicted. */
    private static final int CLIENTS = 65_536;

    /** The buffer for unreported usage has 1/16 as many entries as the token bucket table. */
    private static final int UNREPORTED_PART = 16;

    /**
     * How many requests a load balancer has accepted from one client.
     *
     * @param limit a hash that identifies the application and its rate limit
     * @param client a keyed hash that identifies the client
     */
    public record Usage(long limit, long client, int requests) {}

    /** The token buckets, and the usage that has yet to be reported to other load balancers. */
    record Table(TokenBuckets buckets, UnreportedUsage unreported) {}

    /** Allocated for the first rate limit. */
    private volatile @Nullable Table table;

    private volatile SecretHash hash = new SecretHash(new SplittableRandom());
    private volatile Map<Long, RateLimit> inForce = Map.of();
    private volatile Runnable changed = () -> {};
    private volatile int others;

    /**
     * Enables the exchange of request counts with other load balancers. Must be called before the first rate limit is
     * created.
     *
     * @param secret the key for the hashes that identify clients; at least 16 bytes, and identical on all load
     *     balancers
     * @param listener called when {@link #hasLimits} changes; must not block
     */
    public void share(byte[] secret, Runnable listener) {
        ByteBuffer key = ByteBuffer.wrap(secret);
        hash = new SecretHash(key.getLong(), key.getLong());
        changed = listener;
    }

    /** Sets the number of other load balancers. If it is 0, no usage is collected for reports. */
    public void setPeerCount(int count) {
        others = count;
    }

    int others() {
        return others;
    }

    /**
     * Creates a rate limit.
     *
     * @param place identifies where the limit is configured, so that two limits with equal settings count separately;
     *     must be the same on all load balancers
     * @throws IllegalArgumentException if the spec is invalid
     */
    public RateLimit newLimit(String place, RateLimitSpec spec) {
        return new RateLimit(place, spec, this, hash);
    }

    Table table() {
        if (table == null) {
            table = new Table(
                    new TokenBuckets(CLIENTS, System.nanoTime()), new UnreportedUsage(CLIENTS / UNREPORTED_PART));
        }
        return table;
    }

    /** Sets the active rate limits. Usage of these limits is shared with the other load balancers. */
    public void use(List<RateLimit> limits) {
        boolean had = hasLimits();
        Map<Long, RateLimit> byId = new HashMap<>();
        limits.forEach(limit -> byId.put(limit.id(), limit));
        inForce = byId;
        if (had != hasLimits()) {
            changed.run();
        }
    }

    public boolean hasLimits() {
        return !inForce.isEmpty();
    }

    /**
     * Returns the request counts to send to the other load balancers, and resets those counts. One call covers up to
     * {@link #MAX_REPORTED} clients. Must not be called concurrently.
     */
    public List<Usage> report() {
        return hasLimits() ? table().unreported().take(MAX_REPORTED) : List.of();
    }

    /**
     * Deducts the usage reported by another load balancer. Limits that are not active here are ignored.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void charge(List<Usage> report, long nowNanos) {
        Map<Long, RateLimit> limits = inForce;
        for (Usage usage : report) {
            RateLimit limit = limits.get(usage.limit());
            if (limit != null && usage.requests() > 0) {
                limit.charge(usage.client(), usage.requests(), nowNanos);
            }
        }
    }
}
