package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * The complete configuration of a proxy. Immutable; a change replaces the whole spec atomically.
 *
 * @param revision a number that increases with every change; used only for display
 * @param listeners the ports to open. Listener names must be unique
 * @param routes the routes of the HTTP listeners
 * @param upstreams the groups of endpoints that receive traffic. Upstream names must be unique
 * @param tls certificates and other settings for TLS listeners
 * @param limits the resource limits for clients and backends
 * @param timeouts the timeout for each phase of a connection
 * @param trustedProxies the CIDR ranges that may send forwarding headers and PROXY headers
 * @param identity which headers identify a user, and which proxies may send them
 */
public record ProxySpec(
        long revision,
        List<ListenerSpec> listeners,
        List<RouteSpec> routes,
        List<UpstreamSpec> upstreams,
        TlsSpec tls,
        LimitSpec limits,
        TimeoutSpec timeouts,
        List<String> trustedProxies,
        IdentitySpec identity) {
    public ProxySpec {
        listeners = List.copyOf(listeners);
        routes = List.copyOf(routes);
        upstreams = List.copyOf(upstreams);
        trustedProxies = List.copyOf(trustedProxies);
    }

    /**
     * Creates a spec that removes the well-known identity headers, such as {@code Remote-User}, from all incoming
     * requests.
     */
    public ProxySpec(
            long revision,
            List<ListenerSpec> listeners,
            List<RouteSpec> routes,
            List<UpstreamSpec> upstreams,
            TlsSpec tls,
            LimitSpec limits,
            TimeoutSpec timeouts,
            List<String> trustedProxies) {
        this(revision, listeners, routes, upstreams, tls, limits, timeouts, trustedProxies, IdentitySpec.DEFAULT);
    }

    /** A spec without TLS. */
    public ProxySpec(
            long revision,
            List<ListenerSpec> listeners,
            List<RouteSpec> routes,
            List<UpstreamSpec> upstreams,
            LimitSpec limits,
            TimeoutSpec timeouts,
            List<String> trustedProxies) {
        this(revision, listeners, routes, upstreams, TlsSpec.NONE, limits, timeouts, trustedProxies);
    }

    /** Creates a spec with default limits and timeouts, no TLS and no trusted proxies. */
    public static ProxySpec of(List<ListenerSpec> listeners, List<RouteSpec> routes, List<UpstreamSpec> upstreams) {
        return new ProxySpec(0, listeners, routes, upstreams, LimitSpec.defaults(), TimeoutSpec.defaults(), List.of());
    }

    /** A spec without listeners, with default limits and timeouts. */
    public static ProxySpec empty() {
        return of(List.of(), List.of(), List.of());
    }

    /** Returns a copy with different routes and upstreams. */
    public ProxySpec withRouting(List<RouteSpec> routes, List<UpstreamSpec> upstreams) {
        return new ProxySpec(revision, listeners, routes, upstreams, tls, limits, timeouts, trustedProxies, identity);
    }

    /** Returns a copy with another revision number. */
    public ProxySpec withRevision(long other) {
        return new ProxySpec(other, listeners, routes, upstreams, tls, limits, timeouts, trustedProxies, identity);
    }
}
