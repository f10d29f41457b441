package io.scrimplb.app.routing.registry;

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
 * The routes of an application as the status shows them, one text for each host and path. The texts are made on demand,
 * because they would need more memory than the routes. Immutable.
 */
final class RouteTexts extends AbstractList<String> implements RandomAccess {
    static final RouteTexts NONE = new RouteTexts(List.of(), List.of());

    private final List<String> connections;
    private final List<RouteSpec> routes;
    /** Number of texts up to and including each route. */
    private final int[] ends;

    RouteTexts(List<String> connections, List<RouteSpec> routes) {
        this.connections = List.copyOf(connections);
        this.routes = List.copyOf(routes);
        ends = new int[routes.size()];
        int end = 0;
        for (int i = 0; i < ends.length; i++) {
            end += routes.get(i).pathPrefixes().size();
            ends[i] = end;
        }
    }

    /** The texts of the ports and hosts whose connections an application gets, by application. */
    static Map<String, List<String>> connections(RouteAssignment assignment, Map<ListenPort, PortUsage> ports) {
        Map<String, List<String>> connections = new HashMap<>();
        ports.forEach((port, usage) -> usage.wholeHolder()
                .ifPresent(holder -> connections
                        .computeIfAbsent(holder, name -> new ArrayList<>())
                        .add(RouteSet.text(RouteSet.whole(port).kind(), port.number(), RouteSet.NO_HOST, "/"))));
        for (PassthroughSpec passed : assignment.passthroughs()) {
            connections
                    .computeIfAbsent(passed.upstream(), name -> new ArrayList<>())
                    .add(":" + passed.listener() + " " + passed.host() + " tls");
        }
        return connections;
    }

    /** The hosts whose HTTP requests the application gets. */
    Set<String> hosts() {
        return routes.stream().map(RouteSpec::host).collect(Collectors.toSet());
    }

    @Override
    public String get(int index) {
        if (index < connections.size()) {
            return connections.get(index);
        }
        int text = index - connections.size();
        int found = Arrays.binarySearch(ends, text);
        int route = found >= 0 ? found + 1 : -found - 1;
        if (text < 0 || route >= ends.length) {
            throw new IndexOutOfBoundsException("no route " + index + " of " + size());
        }
        RouteSpec spec = routes.get(route);
        int path = text - (route == 0 ? 0 : ends[route - 1]);
        return ":" + spec.listener() + " " + spec.host() + spec.pathPrefixes().get(path);
    }

    @Override
    public int size() {
        return connections.size() + (ends.length == 0 ? 0 : ends[ends.length - 1]);
    }
}
