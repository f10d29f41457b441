package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.tls.CertificateTable;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The proxy's compiled configuration at one point in time. Immutable. A configuration change replaces the whole
 * snapshot, so event loops can read it without locking. A request keeps using the snapshot in which it was routed.
 */
public final class Snapshot {
    private final long revision;
    private final RouteTable[] ofClients;
    private final RouteTable[] ofHttps;
    private final Map<ListenerHandle, CompiledListener> http;
    private final Map<ListenerHandle, Upstream> sessions;
    private final Map<String, Upstream> upstreams;
    private final CertificateTable certificates;
    private final LimitSpec limits;
    private final Deadlines deadlines;
    private final Duration connectTimeout;
    private final ProxyTrust trust;

    /** Built for the first request with a body. Two event loops may both build it, with the same result. */
    private volatile @Nullable ProtectedServers protectedServers;

    /** The timeouts from {@link TimeoutSpec} in nanoseconds, and the minimum client rate from {@link LimitSpec}. */
    public record Deadlines(
            long clientHeader,
            long clientIdle,
            long firstByte,
            long tunnelIdle,
            long expectContinue,
            int minBytesPerSecond,
            long rateGrace) {
        static Deadlines of(TimeoutSpec timeouts, LimitSpec limits) {
            return new Deadlines(
                    timeouts.clientHeader().toNanos(),
                    timeouts.clientIdle().toNanos(),
                    timeouts.firstByte().toNanos(),
                    timeouts.tunnelIdle().toNanos(),
                    timeouts.expectContinue().toNanos(),
                    limits.minBytesPerSecond(),
                    limits.rateGrace().toNanos());
        }
    }

    /**
     * @param http the HTTP listeners
     * @param sessions the upstream of each TCP and UDP listener
     * @param upstreams all upstreams by name; not copied, so it must not change
     */
    public Snapshot(
            long revision,
            Map<ListenerHandle, CompiledListener> http,
            Map<ListenerHandle, Upstream> sessions,
            Map<String, Upstream> upstreams,
            CertificateTable certificates,
            LimitSpec limits,
            TimeoutSpec timeouts,
            ProxyTrust trust) {
        this.revision = revision;
        this.http = Map.copyOf(http);
        this.ofClients = http.entrySet().stream()
                .filter(listener -> !listener.getKey().forParents())
                .map(listener -> listener.getValue().routes())
                .toArray(RouteTable[]::new);
        this.ofHttps = http.entrySet().stream()
                .filter(listener ->
                        !listener.getKey().forParents() && listener.getValue().tls())
                .map(listener -> listener.getValue().routes())
                .toArray(RouteTable[]::new);
        this.sessions = Map.copyOf(sessions);
        this.upstreams = upstreams;
        this.certificates = certificates;
        this.limits = limits;
        this.deadlines = Deadlines.of(timeouts, limits);
        this.connectTimeout = timeouts.connect();
        this.trust = trust;
    }

    public long revision() {
        return revision;
    }

    /** Returns a compiled HTTP listener, or null if it has been closed. */
    public @Nullable CompiledListener http(ListenerHandle listener) {
        return http.get(listener);
    }

    /** Returns the routes of an HTTP listener, or null if the listener has been closed. */
    public @Nullable RouteTable routes(ListenerHandle listener) {
        CompiledListener compiled = http.get(listener);
        return compiled == null ? null : compiled.routes();
    }

    /**
     * Returns the route that a request is meant for, without checking its path. That may be a route of an HTTPS listener,
     * because a listener that only redirects has none.
     */
    public @Nullable Route intendedRoute(ListenerHandle listener, RequestHead head, boolean isRedirected) {
        RouteTable own = routes(listener);
        Route found = own == null ? null : own.match(head);
        for (int i = 0; found == null && isRedirected && i < ofHttps.length; i++) {
            found = ofHttps[i].match(head);
        }
        return found;
    }

    /**
     * Requests from a parent load balancer must obey the same access rules as direct requests, such as a login for
     * {@code /admin}. This method finds the route table for direct requests, which contains those rules.
     *
     * @return the table, or null if the host has no restricted paths
     */
    public @Nullable RouteTable protectedRoutesAround(Route ofParents, RequestHead head) {
        for (RouteTable routes : ofClients) {
            if (routes.mayHaveProtectedPart(head)
                    && routes.anyRoute(
                            head,
                            route -> route.upstream()
                                    .name()
                                    .equals(ofParents.upstream().name()))) {
                return routes;
            }
        }
        return null;
    }

    /**
     * Returns whether another request to the server of a route could meet access filters that this request has not passed.
     * Any route of the same host counts, because its server may be the same although it is away or has another address.
     */
    public boolean hasProtectionBeside(Route route, ListenerHandle listener, RequestHead head) {
        FilterChain own = route.filters();
        if (own != null && own.judgesEachRequest()) {
            return true;
        }
        RouteTable routes = routes(listener);
        if (routes != null && routes.isDivided(head) && routes.anyRoute(head, other -> other.protectsMoreThan(route))) {
            return true;
        }
        ProtectedServers servers = protectedServers;
        if (servers == null) {
            servers = new ProtectedServers(upstreams.values());
            protectedServers = servers;
        }
        return servers.haveMoreThan(route.upstream());
    }

    /**
     * Returns whether an upstream is the present one with the given name. A listener that was just closed keeps leading
     * to the upstreams that it had, whose names may belong to other applications by now.
     */
    @SuppressWarnings("ReferenceEquality")
    public boolean isCurrent(Upstream upstream, String name) {
        return upstream == upstreams.get(name);
    }

    /** Returns a route by which clients reach an application on the request's host, or null if there is none. */
    public @Nullable Route routeOnHost(String application, RequestHead head) {
        for (RouteTable routes : ofClients) {
            for (RouteTable.ListedRoute listed : routes.list(head.host())) {
                if (isCurrent(listed.route().upstream(), application)) {
                    return listed.route();
                }
            }
        }
        return null;
    }

    /** Returns whether an application still has all TCP ports and TLS hosts by which clients reached it earlier. */
    public boolean keepsSessionRoutes(String application, Snapshot earlier) {
        return sessionRoutesOf(application).containsAll(earlier.sessionRoutesOf(application));
    }

    /** @param host null for a whole port */
    private record SessionRoute(String listener, @Nullable NameKey host) {}

    private Set<SessionRoute> sessionRoutesOf(String application) {
        Set<SessionRoute> found = new HashSet<>();
        sessions.forEach((listener, upstream) -> {
            if (!listener.forParents() && isCurrent(upstream, application)) {
                found.add(new SessionRoute(listener.name(), null));
            }
        });
        http.forEach((listener, compiled) -> compiled.passthroughHosts(upstream -> isCurrent(upstream, application))
                .forEach(host -> found.add(new SessionRoute(listener.name(), host))));
        return found;
    }

    /** All listeners, including those that were closed a moment ago. */
    public Set<ListenerHandle> listeners() {
        Set<ListenerHandle> all = new HashSet<>(http.keySet());
        all.addAll(sessions.keySet());
        return all;
    }

    /** Returns the certificates of the TLS listeners, and the responses to pending ACME challenges. */
    public CertificateTable certificates() {
        return certificates;
    }

    /** Returns the upstream of a TCP or UDP listener, or null if the listener has been closed. */
    public @Nullable Upstream session(ListenerHandle listener) {
        return sessions.get(listener);
    }

    /** Whether an HTTP listener uses TLS. */
    public boolean tls(ListenerHandle listener) {
        CompiledListener compiled = http.get(listener);
        return compiled != null && compiled.tls();
    }

    /**
     * Returns a host's TLS passthrough upstream, or null if the proxy must terminate TLS. A more specific HTTP route
     * overrides a wildcard passthrough.
     *
     * @param host the server name sent by the client, or null
     */
    public @Nullable Upstream passthrough(ListenerHandle listener, @Nullable String host) {
        CompiledListener compiled = http.get(listener);
        return compiled == null ? null : compiled.passthrough(host);
    }

    public Map<String, Upstream> upstreams() {
        return upstreams;
    }

    public LimitSpec limits() {
        return limits;
    }

    public Deadlines deadlines() {
        return deadlines;
    }

    /** Returns the timeouts with the application's overrides applied. */
    public Deadlines deadlines(Upstream upstream) {
        EndpointTimeouts own = upstream.endpointPolicy().timeouts();
        if (own.firstByte().isEmpty() && own.tunnelIdle().isEmpty()) {
            return deadlines;
        }
        return new Deadlines(
                deadlines.clientHeader(),
                deadlines.clientIdle(),
                own.firstByte().map(Duration::toNanos).orElse(deadlines.firstByte()),
                own.tunnelIdle().map(Duration::toNanos).orElse(deadlines.tunnelIdle()),
                deadlines.expectContinue(),
                deadlines.minBytesPerSecond(),
                deadlines.rateGrace());
    }

    public Duration connectTimeout(Upstream upstream) {
        return upstream.endpointPolicy().timeouts().connect().orElse(connectTimeout);
    }

    public ProxyTrust trust() {
        return trust;
    }

    public NetworkSet trusted() {
        return trust.forwarding();
    }

    /**
     * Returns the networks whose forwarding headers are trusted on a listener. On a listener reserved for parent load
     * balancers, every peer is trusted, because anyone else is rejected on connecting.
     */
    public NetworkSet trusted(ListenerHandle listener) {
        return listener.forParents() ? NetworkSet.ALL : trusted();
    }

    /** Returns the {@linkplain ClientChain#visitors visitors} of a request's client. */
    public List<InetAddress> visitors(ListenerHandle listener, InetAddress client, RequestHead head) {
        return listener.forParents()
                ? ClientChain.visitorsFromParent(head)
                : ClientChain.visitorsOf(client, head, trusted());
    }

    /** Number of routes of all open listeners. */
    public int routeCount() {
        return http.entrySet().stream()
                .filter(listener ->
                        !listener.getKey().retired() && !listener.getKey().forParents())
                .mapToInt(listener -> listener.getValue().routes().size())
                .sum();
    }
}
