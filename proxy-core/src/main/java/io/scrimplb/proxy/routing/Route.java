package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.upstream.Upstream;
import org.jspecify.annotations.Nullable;

/**
 * Describes how a matched request is handled. It holds direct references, so no name lookups are needed per request.
 *
 * @param filters the filters that run before forwarding, or null if there are none
 * @param upstream the upstream that selects the endpoint
 * @param counters the request counters
 * @param plain see {@link io.scrimplb.proxy.spec.RouteSpec#plain}
 */
public record Route(@Nullable FilterChain filters, Upstream upstream, RequestCounters counters, boolean plain) {

    /** Creates a route that is subject to the listener's HTTPS redirect. */
    public Route(@Nullable FilterChain filters, Upstream upstream, RequestCounters counters) {
        this(filters, upstream, counters, false);
    }

    /** Returns whether any of the route's filters controls access. */
    public boolean decidesAccess() {
        return filters != null && filters.decidesAccess();
    }

    /** Returns whether the route keeps some clients from some or all of its paths. */
    public boolean hasProtection() {
        return upstream == Upstream.NOBODY || decidesAccess() || (filters != null && filters.protectsSomePaths());
    }

    /** Returns whether the route may refuse a client that another route admits. */
    boolean protectsMoreThan(Route other) {
        return hasProtection() && (filters == null || filters.protectsMoreThan(other.filters));
    }

    /** Returns a copy that is exempt from the HTTPS redirect. */
    public Route asPlain() {
        return new Route(filters, upstream, counters, true);
    }
}
