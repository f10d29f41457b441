package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * The complete configuration of a proxy. Immutable; a new spec replaces the old one in a single swap.
 *
 * @param revision increases with every change. Shown in the status, otherwise unused
 * @param listeners sockets to open, with unique names
 * @param routes for requests at HTTP listeners
 * @param upstreams the groups of endpoints for routes and TCP listeners, with unique names
 * @param tls certificates and other settings of TLS listeners
 * @param limits on what clients and backends can make the proxy hold
 * @param timeouts for each phase of a connection
 * @param trustedProxies networks in CIDR form whose forwarding headers and PROXY headers are trusted
 * @param identity the identity headers that clients cannot send, and the proxies that can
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
}
