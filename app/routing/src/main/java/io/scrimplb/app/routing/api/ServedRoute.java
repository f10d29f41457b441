package io.scrimplb.app.routing.api;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A route, expressed as the URL at which clients reach it.
 *
 * @param url such as {@code https://shop.example.com/cart}; {@code *} stands for any host name
 * @param port the name of the listener
 * @param open whether the listener accepts connections
 */
record ServedRoute(String url, String port, boolean open) {
    static List<ServedRoute> of(List<Route> routes, List<ListenerStatus> listeners) {
        Map<String, ListenerStatus> byName =
                listeners.stream().collect(Collectors.toMap(ListenerStatus::name, listener -> listener));
        return routes.stream().map(route -> of(route, byName)).toList();
    }

    private static ServedRoute of(Route route, Map<String, ListenerStatus> listeners) {
        String name = ListenPort.of(route).toString();
        ListenerStatus listener = listeners.get(name);
        boolean tls = listener != null && listener.protocol().equals("https");
        return new ServedRoute(route.url(tls), name, listener != null && listener.bound());
    }
}
