package io.scrimplb.app.routing.api;

import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ListenPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A route as clients use it.
 *
 * @param url such as {@code https://shop.example.com/cart}; {@code *} stands for any host name
 * @param port the name of the listener
 * @param open whether the listener accepts connections
 */
record ServedRoute(String url, String port, boolean open) {
    /** @param routes such as {@code :443 shop.example.com/cart}, {@code :5432 tcp} or {@code :443 mail.example.com tls} */
    static List<ServedRoute> of(List<String> routes, List<ListenerStatus> listeners) {
        Map<String, ListenerStatus> byName =
                listeners.stream().collect(Collectors.toMap(ListenerStatus::name, listener -> listener));
        return routes.stream().map(route -> of(route, byName)).toList();
    }

    private static ServedRoute of(String route, Map<String, ListenerStatus> listeners) {
        int space = route.indexOf(' ');
        String port = route.substring(1, space);
        String target = route.substring(space + 1);
        String name = new ListenPort(Integer.parseInt(port), target.equals("udp")).toString();
        ListenerStatus listener = listeners.get(name);
        boolean open = listener != null && listener.bound();
        if (target.equals("tcp") || target.equals("udp")) {
            return new ServedRoute(target + "://*:" + port, name, open);
        }
        if (target.endsWith(" tls")) {
            return new ServedRoute("tls://" + target.substring(0, target.indexOf(' ')) + ":" + port, port, open);
        }
        boolean tls = listener != null && listener.protocol().equals("https");
        int path = target.indexOf('/');
        String shownPort = port.equals(tls ? "443" : "80") ? "" : ":" + port;
        return new ServedRoute(
                (tls ? "https://" : "http://") + target.substring(0, path) + shownPort + target.substring(path),
                port,
                open);
    }
}
