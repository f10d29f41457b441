package io.scrimplb.proxy;

import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.telemetry.RequestCounters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The routes of one HTTP listener and its per-application counters. An application's counters exist for as long as the
 * listener has a route to the application. Immutable.
 */
final class ListenerRoutes {
    /**
     * An application's request counters, which are kept while any host routes to the application.
     *
     * @param hosts the number of such hosts, at least 1
     */
    private record Share(RequestCounters counters, int hosts) {}

    private final String listener;
    private final int loops;
    private final RouteTable table;
    private final Map<String, Share> shares;

    private ListenerRoutes(String listener, int loops, RouteTable table, Map<String, Share> shares) {
        this.listener = listener;
        this.loops = loops;
        this.table = table;
        this.shares = shares;
    }

    static ListenerRoutes none(String listener, int loops) {
        RequestCounters unrouted = new RequestCounters(RequestCounters.NO_APPLICATION, listener, loops);
        return new ListenerRoutes(listener, loops, RouteTable.empty(unrouted), Map.of());
    }

    /**
     * Returns a copy with the changed hosts recompiled. Hosts with identical routes share one compiled form, even if
     * they were added at different times.
     *
     * @param changed the hosts to recompile
     * @param valid the valid routes of the changed hosts on this listener; a host without an entry has no routes left
     * @param all the routes of all hosts and listeners
     */
    ListenerRoutes with(
            Set<String> changed, Map<String, List<RouteSpec>> valid, List<RouteSpec> all, CompiledUpstreams upstreams) {
        Map<String, Route> routes = new HashMap<>();
        Map<HostRoutes, String> models = models(changed, valid.values(), all, upstreams.changed());
        Map<HostRoutes, Map<String, Route>> created = new HashMap<>();
        Map<String, Map<String, Route>> changes = new HashMap<>();
        Map<String, String> alike = new HashMap<>();
        valid.forEach((host, ofHost) -> {
            HostRoutes key = new HostRoutes(ofHost);
            String model = models.get(key);
            if (model == null) {
                changes.put(host, created.computeIfAbsent(key, same -> byPrefix(ofHost, upstreams, routes)));
            } else {
                alike.put(host, model);
            }
        });
        for (String host : changed) {
            if (!valid.containsKey(host) && !table.routes(host).isEmpty()) {
                changes.put(host, Map.of());
            }
        }
        if (changes.isEmpty() && alike.isEmpty()) {
            return this;
        }
        RouteTable next = table.with(changes, alike);
        Map<String, Integer> gained = new HashMap<>();
        for (String host : changed) {
            table.routes(host).forEach(route -> gained.merge(route.upstream().name(), -1, Integer::sum));
            next.routes(host).forEach(route -> gained.merge(route.upstream().name(), 1, Integer::sum));
        }
        gained.remove(RouteSpec.NOBODY);
        return new ListenerRoutes(listener, loops, next, shares(gained, routes));
    }

    /**
     * Finds existing hosts whose compiled routes can be shared with the changed hosts. For example, a newly added
     * www.example.com usually has the same routes as example.com.
     *
     * @return a map from a set of routes to a host that already has those routes
     */
    private Map<HostRoutes, String> models(
            Set<String> changed,
            Collection<List<RouteSpec>> wanted,
            List<RouteSpec> all,
            Set<String> changedUpstreams) {
        Set<String> common = new HashSet<>();
        for (List<RouteSpec> ofHost : wanted) {
            if (ofHost.stream().noneMatch(route -> changedUpstreams.contains(route.upstream()))) {
                common.add(ofHost.get(0).upstream());
            }
        }
        if (common.isEmpty()) {
            return Map.of();
        }
        List<String> candidates = new ArrayList<>();
        for (RouteSpec route : all) {
            if (common.contains(route.upstream()) && !changed.contains(route.host())) {
                candidates.add(route.host());
            }
        }
        Map<String, List<RouteSpec>> hosts = new HashMap<>();
        table.distinct(candidates).forEach(host -> hosts.put(host, new ArrayList<>(1)));
        if (!hosts.isEmpty()) {
            for (RouteSpec route : all) {
                List<RouteSpec> ofHost = hosts.get(route.host());
                if (ofHost != null && route.listener().equals(listener)) {
                    ofHost.add(route);
                }
            }
        }
        Map<HostRoutes, String> models = new HashMap<>();
        hosts.forEach((host, ofHost) -> models.put(new HostRoutes(ofHost), host));
        return models;
    }

    /**
     * Compiles the routes of one host into a map from path prefix to route.
     *
     * @param known a cache of routes by application, to which new routes are added
     */
    private Map<String, Route> byPrefix(List<RouteSpec> specs, CompiledUpstreams upstreams, Map<String, Route> known) {
        Map<String, Route> byPrefix = new HashMap<>();
        for (RouteSpec spec : specs) {
            Route common = known.computeIfAbsent(
                    spec.upstream(), name -> new Route(upstreams.filters(name), upstreams.get(name), counters(name)));
            Route route = spec.plain() ? common.asPlain() : common;
            spec.pathPrefixes().forEach(prefix -> byPrefix.put(prefix, route));
        }
        return byPrefix;
    }

    private RequestCounters counters(String application) {
        if (application.equals(RouteSpec.NOBODY)) {
            return table.unrouted();
        }
        Share share = shares.get(application);
        return share == null ? new RequestCounters(application, listener, loops) : share.counters;
    }

    /**
     * Returns each application's request counters after a route change. Applications with no hosts left are dropped.
     *
     * @param gained how many hosts each application has gained; negative for a loss
     * @param routes one route per application, which supplies the counters if the application is new
     */
    private Map<String, Share> shares(Map<String, Integer> gained, Map<String, Route> routes) {
        gained.values().removeIf(count -> count == 0);
        if (gained.isEmpty()) {
            return shares;
        }
        Map<String, Share> next = new HashMap<>(shares);
        gained.forEach((application, count) -> next.compute(application, (name, before) -> {
            if (before == null) {
                return new Share(Objects.requireNonNull(routes.get(name)).counters(), count);
            }
            return before.hosts + count == 0 ? null : new Share(before.counters, before.hosts + count);
        }));
        return next;
    }

    RouteTable table() {
        return table;
    }

    void forEachCounters(Consumer<RequestCounters> action) {
        shares.values().forEach(share -> action.accept(share.counters));
        action.accept(table.unrouted());
    }
}
