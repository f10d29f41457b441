package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.upstream.Upstream;
import org.jspecify.annotations.Nullable;

/**
 * What happens to a matched request. Everything is an object, so a request looks up nothing by name.
 *
 * @param filters applied before the request goes to the upstream; null if there are none, so that this costs nothing
 * @param upstream chooses the endpoint
 * @param counters count the request
 * @param plain as {@link io.scrimplb.proxy.spec.RouteSpec#plain}
 */
public record Route(@Nullable FilterChain filters, Upstream upstream, RequestCounters counters, boolean plain) {

    /** A route that does not exempt its requests from a redirect. */
    public Route(@Nullable FilterChain filters, Upstream upstream, RequestCounters counters) {
        this(filters, upstream, counters, false);
    }

    /** Whether one of its filters decides who may use the application. */
    public boolean decidesAccess() {
        return filters != null && filters.decidesAccess();
    }

    /** The same route without the redirect to https. */
    public Route asPlain() {
        return new Route(filters, upstream, counters, true);
    }
}
