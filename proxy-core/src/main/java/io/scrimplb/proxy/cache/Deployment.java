package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.filter.AllowFilter;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an application's cached responses are dropped: when its definition changes, when a new instance appears, and
 * when an instance leaves that a newer one has replaced. They are kept when the instances merely go away. Immutable.
 */
public final class Deployment {
    /** What tells one running copy of the application from the next. */
    private record Instance(
            String member,
            InetSocketAddress address,
            String name,
            String version,
            Optional<LocalContent> content,
            String instance) {}

    private final ApplicationCache cache;
    private final List<Object> definition;

    /** The order in which the present instances have appeared. Those of one spec have the same number. */
    private final Map<Instance, Long> arrivals;

    private final @Nullable Balancer balancer;

    private Deployment(
            ApplicationCache cache,
            List<Object> definition,
            Map<Instance, Long> arrivals,
            @Nullable Balancer balancer) {
        this.cache = cache;
        this.definition = definition;
        this.arrivals = arrivals;
        this.balancer = balancer;
    }

    /**
     * Returns the deployment for a spec, or null if its requests are not cached here. A parent does not cache for a child
     * load balancer, because the child has to run the application's filters for each request.
     *
     * @param before the deployment of the application's previous spec, if any
     */
    public static @Nullable Deployment of(
            UpstreamSpec spec, Balancer balancer, @Nullable Deployment before, ObjectStore store) {
        if (!CacheSpec.isOn(spec.filters())
                || spec.endpoints().stream()
                        .anyMatch(endpoint -> endpoint.child().isPresent())) {
            return null;
        }
        Map<Instance, Long> known = before == null ? Map.of() : before.arrivals;
        long next = newest(known) + 1;
        Map<Instance, Long> arrivals = new HashMap<>();
        for (EndpointSpec endpoint : spec.endpoints()) {
            if (!endpoint.name().equals(EndpointSpec.STOPPED)) {
                var instance = new Instance(
                        endpoint.member(),
                        endpoint.address(),
                        endpoint.name(),
                        endpoint.version(),
                        endpoint.content(),
                        endpoint.instance());
                arrivals.put(instance, known.getOrDefault(instance, next));
            }
        }
        long newest = newest(arrivals);
        boolean isReplaced = known.entrySet().stream()
                .anyMatch(old -> !arrivals.containsKey(old.getKey()) && old.getValue() < newest);
        List<Object> definition = definition(spec);
        if (before == null || newest == next || isReplaced || !definition.equals(before.definition)) {
            return new Deployment(
                    new ApplicationCache(store), definition, arrivals, arrivals.isEmpty() ? null : balancer);
        }
        return new Deployment(before.cache, definition, arrivals, arrivals.isEmpty() ? before.balancer : balancer);
    }

    private static long newest(Map<Instance, Long> arrivals) {
        return arrivals.values().stream().max(Long::compare).orElse(0L);
    }

    /** The addresses in an external list change by themselves, and are checked before the cache anyway. */
    private static List<Object> definition(UpstreamSpec spec) {
        List<FilterSpec> filters = spec.filters().stream()
                .map(filter -> filter.map(inner -> inner instanceof AllowFilter.Bound bound ? bound.spec() : inner))
                .toList();
        return List.of(filters, spec.connection());
    }

    public ApplicationCache cache() {
        return cache;
    }

    /**
     * Returns the balancer that last had an instance, or null if the cache has seen none. While the application is away, it
     * still tells which version a client belongs to.
     */
    public @Nullable Balancer balancer() {
        return balancer;
    }
}
