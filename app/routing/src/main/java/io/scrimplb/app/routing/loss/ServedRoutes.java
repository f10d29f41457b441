package io.scrimplb.app.routing.loss;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The routes of a spec with their checks. As in a guard, a route on the default port has the port {@link
 * Route#UNKNOWN_PORT}, so that it stays the same route when the operator turns on HTTPS.
 */
final class ServedRoutes {

    /**
     * The application that gets a route's requests.
     *
     * @param closed the requests that get 503 because their protection is missing, as refusals
     */
    record Target(String application, List<Check> checks, List<Check> closed) {}

    private final Map<String, Target> applications = new HashMap<>();

    /** The upstream of each route, including the closed routes. */
    private final Map<Route, String> upstreams = new LinkedHashMap<>();

    private final Map<String, List<Route>> byHost = new HashMap<>();

    ServedRoutes(Plan plan) {
        ProxySpec spec = plan.spec();
        Map<String, Definition> definitions = plan.definitionsInForce();
        for (UpstreamSpec upstream : spec.upstreams()) {
            List<FilterSpec> filters = upstream.filters();
            List<Check> checks =
                    Check.of(plan.hasMaintenanceList(upstream.name()) ? filters.subList(1, filters.size()) : filters);
            boolean closed = filters.stream().anyMatch(ClosedFilter.class::isInstance)
                    || checks.contains(Check.refusalOf(Scope.ALL))
                    || onlyRedirects(filters);
            if (!closed && definitions.containsKey(upstream.name())) {
                applications.put(upstream.name(), new Target(upstream.name(), checks, closedParts(filters)));
            }
        }
        addRoutes(spec, plan.defaultPort());
        upstreams
                .keySet()
                .forEach(route -> byHost.computeIfAbsent(route.host(), host -> new ArrayList<>())
                        .add(route));
    }

    private static boolean onlyRedirects(List<FilterSpec> filters) {
        return filters.stream().anyMatch(RespondSpec.class::isInstance)
                && filters.stream()
                        .allMatch(filter -> !(filter.unconditional() instanceof RespondSpec answer)
                                || !answer.location().isEmpty());
    }

    private static List<Check> closedParts(List<FilterSpec> filters) {
        return filters.stream()
                .filter(filter -> filter instanceof ConditionalSpec && filter.unconditional() instanceof ClosedFilter)
                .map(filter -> Check.refusalOf(Scope.of(((ConditionalSpec) filter).when())))
                .toList();
    }

    private void addRoutes(ProxySpec spec, int defaultPort) {
        Map<String, Integer> ports = new HashMap<>();
        for (ListenerSpec listener : spec.listeners()) {
            int port = listener.port();
            ports.put(listener.name(), port);
            if (listener instanceof TcpListenerSpec tcp) {
                upstreams.put(Route.wholePort(port, false), tcp.upstream());
            } else if (listener instanceof UdpListenerSpec udp) {
                upstreams.put(Route.wholePort(port, true), udp.upstream());
            }
        }
        for (PassthroughSpec route : spec.tls().passthroughs()) {
            int port = ports.getOrDefault(route.listener(), defaultPort);
            upstreams.put(new Route(Route.Kind.PASSTHROUGH, port, route.host(), ""), route.upstream());
        }
        for (RouteSpec route : spec.routes()) {
            int port = ports.getOrDefault(route.listener(), defaultPort);
            for (String path : route.pathPrefixes()) {
                upstreams.put(
                        new Route(Route.Kind.HTTP, port == defaultPort ? Route.UNKNOWN_PORT : port, route.host(), path),
                        route.upstream());
            }
        }
        // The port that redirects to HTTPS, and the HTTPS port of local names, only repeat the default port's routes.
        upstreams
                .entrySet()
                .removeIf(route -> route.getKey().port() != Route.UNKNOWN_PORT
                        && route.getValue().equals(upstreams.get(route.getKey().withPort(Route.UNKNOWN_PORT))));
    }

    /** Returns the routes that are not closed. */
    Map<Route, Target> served() {
        Map<Route, Target> served = new LinkedHashMap<>();
        upstreams.keySet().forEach(route -> own(route).ifPresent(target -> served.put(route, target)));
        return served;
    }

    private Optional<Target> own(Route route) {
        return Optional.ofNullable(upstreams.get(route)).map(applications::get);
    }

    /**
     * Returns who gets the requests of a route. If the route no longer exists, they fall to a shorter path or to a
     * wildcard, as in the proxy. Returns empty if nobody serves them.
     */
    Optional<Target> targetOf(Route route) {
        for (String host : widerHosts(route.host())) {
            for (String path : widerPaths(route.path())) {
                Route wider = new Route(route.kind(), route.port(), host, path);
                if (upstreams.containsKey(wider)) {
                    return own(wider);
                }
            }
        }
        return Optional.empty();
    }

    private static List<String> widerHosts(String host) {
        List<String> hosts = new ArrayList<>(List.of(host));
        for (int dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) {
            hosts.add("*" + host.substring(dot));
        }
        hosts.add(Claims.ANY_DOMAIN);
        return hosts;
    }

    private static List<String> widerPaths(String path) {
        List<String> paths = new ArrayList<>(List.of(path));
        for (int slash = path.lastIndexOf('/'); slash >= 0; slash = path.lastIndexOf('/', slash - 1)) {
            paths.add(path.substring(0, Math.max(1, slash)));
        }
        return paths;
    }

    /** Returns the checks of the more specific routes that take a part of a route's requests. */
    Stream<Check> checksBelow(Route route) {
        Stream<String> hosts = route.host().startsWith("*")
                ? byHost.keySet().stream().filter(host -> Claims.covers(route.host(), host))
                : Stream.of(route.host());
        String directory = route.path().endsWith("/") ? route.path() : route.path() + "/";
        return hosts.flatMap(host -> byHost.getOrDefault(host, List.of()).stream())
                .filter(other -> other.kind() == route.kind() && other.port() == route.port() && !other.equals(route))
                .filter(other ->
                        other.path().equals(route.path()) || other.path().startsWith(directory))
                .flatMap(other -> own(other).stream()
                        .flatMap(target -> Stream.concat(target.checks().stream(), target.closed().stream()))
                        .flatMap(check -> check.within(Scope.of(other)).stream()));
    }
}
