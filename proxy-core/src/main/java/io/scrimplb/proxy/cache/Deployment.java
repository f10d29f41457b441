package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.filter.AllowFilter;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an application's cached responses are dropped: when its definition or the set of its instances
 * changes. They are kept when the last instance goes away, and when its backend restarts. Immutable.
 */
public final class Deployment {
    /** What tells one copy of the application from the next. Its member does not, because a backend may restart by itself. */
    private record Instance(
            InetSocketAddress address, String name, String version, Optional<LocalContent> content, String instance) {
        static Instance of(EndpointSpec endpoint) {
            return new Instance(
                    endpoint.address(), endpoint.name(), endpoint.version(), endpoint.content(), endpoint.instance());
        }
    }

    private final ApplicationCache cache;
    private final List<Object> definition;

    private final Set<Instance> instances;

    /** The members that last announced the instances, and whether the instances have gone since. */
    private final Set<String> members;

    private final boolean isAway;
    private final @Nullable Balancer balancer;

    private Deployment(
            ApplicationCache cache,
            List<Object> definition,
            Set<Instance> instances,
            Set<String> members,
            boolean isAway,
            @Nullable Balancer balancer) {
        this.cache = cache;
        this.definition = definition;
        this.instances = instances;
        this.members = members;
        this.isAway = isAway;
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
        Set<Instance> instances = spec.endpoints().stream()
                .filter(endpoint -> !endpoint.name().equals(EndpointSpec.STOPPED))
                .map(Instance::of)
                .collect(Collectors.toSet());
        List<Object> definition = definition(spec);
        Set<String> members =
                spec.endpoints().stream().map(EndpointSpec::member).collect(Collectors.toSet());
        boolean isAway = instances.isEmpty();
        if (before != null && definition.equals(before.definition)) {
            if (isAway) {
                return new Deployment(
                        before.cache, definition, before.instances, before.members, true, before.balancer);
            }
            // An instance that returns has been restarted, unless it is its backend that is new.
            boolean isRestarted = before.isAway && members.equals(before.members);
            if (instances.equals(before.instances) && !isRestarted) {
                return new Deployment(before.cache, definition, instances, members, false, balancer);
            }
        }
        return new Deployment(
                new ApplicationCache(store), definition, instances, members, isAway, isAway ? null : balancer);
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
