package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An immutable list of an application's routes, as shown in the status. It has one element for each combination of host
 * and path. To save memory, it stores only the underlying {@link RouteSpec} objects and creates the elements on demand.
 */
final class RouteList extends AbstractList<Route> implements RandomAccess {
    static final RouteList NONE = new RouteList(List.of(), Map.of());

    private final List<Route> connections;
    private final List<RouteSpec> routes;
    /** The running total of path prefixes: element {@code i} counts the prefixes in route specs 0 to {@code i}. */
    private final int[] ends;

    /** The listen port of each element of {@code routes}. */
    private final int[] ports;

    RouteList(List<Route> connections, Map<Integer, List<RouteSpec>> routesByPort) {
        this.connections = List.copyOf(connections);
        List<RouteSpec> all = new ArrayList<>();
        for (List<RouteSpec> ofPort : routesByPort.values()) {
            all.addAll(ofPort);
        }
        routes = List.copyOf(all);
        ends = new int[routes.size()];
        ports = new int[routes.size()];
        int index = 0;
        int end = 0;
        for (var ofPort : routesByPort.entrySet()) {
            for (RouteSpec route : ofPort.getValue()) {
                end += route.pathPrefixes().size();
                ends[index] = end;
                ports[index] = ofPort.getKey();
                index++;
            }
        }
    }

    /** Returns the TCP, UDP and TLS passthrough routes of each application. */
    static Map<String, List<Route>> connections(RouteAssignment assignment, Map<ListenPort, PortUsage> ports) {
        Map<String, List<Route>> connections = new HashMap<>();
        ports.forEach((port, usage) -> usage.wholeHolder()
                .ifPresent(holder -> connections
                        .computeIfAbsent(holder, name -> new ArrayList<>())
                        .add(Route.wholePort(port.number(), port.udp()))));
        for (var ofPort : assignment.passthroughsByPort().entrySet()) {
            for (PassthroughSpec passed : ofPort.getValue()) {
                connections
                        .computeIfAbsent(passed.upstream(), name -> new ArrayList<>())
                        .add(new Route(Route.Kind.PASSTHROUGH, ofPort.getKey(), passed.host(), ""));
            }
        }
        return connections;
    }

    /** Returns the hosts on which the application has HTTP routes. */
    Set<String> hosts() {
        return routes.stream().map(RouteSpec::host).collect(Collectors.toSet());
    }

    @Override
    public Route get(int index) {
        if (index < connections.size()) {
            return connections.get(index);
        }
        int position = index - connections.size();
        int found = Arrays.binarySearch(ends, position);
        int route = found >= 0 ? found + 1 : -found - 1;
        if (position < 0 || route >= ends.length) {
            throw new IndexOutOfBoundsException("no route " + index + " of " + size());
        }
        RouteSpec spec = routes.get(route);
        int path = position - (route == 0 ? 0 : ends[route - 1]);
        return new Route(
                Route.Kind.HTTP, ports[route], spec.host(), spec.pathPrefixes().get(path));
    }

    @Override
    public int size() {
        return connections.size() + (ends.length == 0 ? 0 : ends[ends.length - 1]);
    }
}
