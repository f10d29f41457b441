package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.RateLimitSpec;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Holds the token buckets for all rate limits of a proxy. Each tenant has its own table, so tenants cannot evict each
 * other's clients. Thread-safe, except for {@link #newLimit} and {@link #use}.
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
     * Maximum number of clients in one usage report to the other load balancers. Half of the entries are reserved for
     * the operator's rate limits.
     */
    public static final int MAX_REPORTED = 1024;

    /** Maximum number of clients tracked at once. Beyond this, the least active clients are evicted. */
    private static final int CLIENTS = 65_536;

    private static final int CLIENTS_OF_TENANT = 8_192;

    /** The buffer for unreported usage has 1/16 as many entries as the token bucket table. */
    private static final int UNREPORTED_PART = 16;

    /**
     * How many requests a load balancer has accepted from one client.
     *
     * @param limit a hash that identifies the application and its rate limit
     * @param client a keyed hash that identifies the client
     */
    public record Usage(long limit, long client, int requests) {}

    /**
     * The token buckets of one tenant's rate limits, and the usage that has yet to be reported to other load balancers.
     *
     * @param tenant the tenant's name, or empty for the limits that belong to no tenant
     */
    record Table(String tenant, TokenBuckets buckets, UnreportedUsage unreported) {}

    private record InForce(Map<Long, RateLimit> limits, List<Table> tables) {}

    /**
     * The token bucket tables by tenant. Only the rate limits hold strong references, so a table is garbage collected
     * once no rate limit uses it.
     */
    private final Map<String, WeakReference<Table>> tables = new HashMap<>();

    private volatile SecretHash hash = new SecretHash(new SplittableRandom());
    private volatile InForce inForce = new InForce(Map.of(), List.of());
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
    public void others(int count) {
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

    Table table(String tenant) {
        WeakReference<Table> known = tables.get(tenant);
        Table table = known == null ? null : known.get();
        if (table == null) {
            tables.values().removeIf(gone -> gone.refersTo(null));
            int clients = tenant.isEmpty() ? CLIENTS : CLIENTS_OF_TENANT;
            table = new Table(
                    tenant,
                    new TokenBuckets(clients, System.nanoTime()),
                    new UnreportedUsage(clients / UNREPORTED_PART));
            tables.put(tenant, new WeakReference<>(table));
        }
        return table;
    }

    /** Sets the active rate limits. Usage of these limits is shared with the other load balancers. */
    public void use(List<RateLimit> limits) {
        boolean had = hasLimits();
        Map<Long, RateLimit> byId = new HashMap<>();
        limits.forEach(limit -> byId.put(limit.id(), limit));
        inForce = new InForce(
                byId, limits.stream().map(RateLimit::table).distinct().toList());
        if (had != hasLimits()) {
            changed.run();
        }
    }

    public boolean hasLimits() {
        return !inForce.limits().isEmpty();
    }

    /**
     * Returns the request counts to send to the other load balancers, and resets those counts. One call covers up to
     * {@link #MAX_REPORTED} clients. Must not be called concurrently.
     */
    public List<Usage> report() {
        record Waiting(UnreportedUsage usage, int clients) {}
        List<Table> all = inForce.tables();
        List<Waiting> tenants = all.stream()
                .filter(table -> !table.tenant().isEmpty())
                .map(table -> new Waiting(table.unreported(), table.unreported().size()))
                .filter(waiting -> waiting.clients() > 0)
                .sorted(Comparator.comparingInt(Waiting::clients))
                .toList();
        List<Usage> report = new ArrayList<>();
        // Give each tenant an equal share of the space in the report. Tenants with fewer clients go first, so that
        // their unused space passes to the remaining tenants.
        for (int i = 0; i < tenants.size(); i++) {
            report.addAll(tenants.get(i).usage().take((MAX_REPORTED / 2 - report.size()) / (tenants.size() - i)));
        }
        for (Table table : all) {
            if (table.tenant().isEmpty()) {
                report.addAll(table.unreported().take(MAX_REPORTED - report.size()));
            }
        }
        return report;
    }

    /**
     * Deducts the usage reported by another load balancer. Limits that are not active here are ignored.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void charge(List<Usage> report, long nowNanos) {
        Map<Long, RateLimit> limits = inForce.limits();
        for (Usage usage : report) {
            RateLimit limit = limits.get(usage.limit());
            if (limit != null && usage.requests() > 0) {
                limit.charge(usage.client(), usage.requests(), nowNanos);
            }
        }
    }
}
