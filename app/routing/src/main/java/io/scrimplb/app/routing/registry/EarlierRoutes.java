package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RouteSpec;
import java.util.List;
import java.util.Objects;

/** Finds the routes that a port had before, while its new ones are made in the order of their hosts. */
final class EarlierRoutes {

    private final String listener;
    private final List<RouteSpec> routes;
    private int next;

    EarlierRoutes(int port, List<RouteSpec> routes) {
        this.listener = Integer.toString(port);
        this.routes = routes;
    }

    /** The earlier route if it is equal, else a new one. */
    RouteSpec route(String host, List<String> paths, String application) {
        while (next < routes.size()) {
            RouteSpec old = routes.get(next);
            boolean sameHost = old.host().equals(host);
            if (!sameHost && old.host().compareTo(host) > 0) {
                break;
            }
            next++;
            if (sameHost && old.upstream().equals(application) && Objects.equals(old.pathPrefixes(), paths)) {
                return old;
            }
        }
        return new RouteSpec(listener, host, paths, application);
    }
}
