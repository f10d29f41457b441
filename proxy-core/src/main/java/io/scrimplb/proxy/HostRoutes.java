package io.scrimplb.proxy;

import io.scrimplb.proxy.spec.RouteSpec;
import java.util.Comparator;
import java.util.List;

/**
 * A map key for finding hosts that are routed identically. Two keys are equal if their routes match in everything but
 * the host name.
 *
 * <p>The key is comparable so that a hash map stays fast even if a malicious backend announces many names with
 * colliding hashes.
 */
record HostRoutes(List<RouteSpec> routes) implements Comparable<HostRoutes> {
    private static final Comparator<List<RouteSpec>> ORDER = order(Comparator.comparing(RouteSpec::upstream)
            .thenComparing(RouteSpec::listener)
            .thenComparing(RouteSpec::plain)
            .thenComparing(RouteSpec::pathPrefixes, order(Comparator.<String>naturalOrder())));

    private static <T> Comparator<List<T>> order(Comparator<T> elements) {
        return (first, other) -> {
            int order = first == other ? 0 : Integer.compare(first.size(), other.size());
            for (int i = 0; order == 0 && first != other && i < first.size(); i++) {
                order = elements.compare(first.get(i), other.get(i));
            }
            return order;
        };
    }

    @Override
    public int compareTo(HostRoutes other) {
        return ORDER.compare(routes, other.routes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof HostRoutes that && compareTo(that) == 0;
    }

    /** Hashes only the upstream names. Ignoring the paths rarely causes a collision. */
    @Override
    public int hashCode() {
        int hash = routes.size();
        for (RouteSpec route : routes) {
            hash = 31 * hash + route.upstream().hashCode();
        }
        return hash;
    }
}
