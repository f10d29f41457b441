package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import java.util.List;
import java.util.stream.Stream;

/** Lets tests write routes as the status shows them. */
public final class TestRoutes {
    private TestRoutes() {}

    /** @param texts such as {@code :443 a.test/cart}, {@code :443 a.test tls} or {@code :5432 tcp} */
    public static List<Route> of(String... texts) {
        return Stream.of(texts).map(TestRoutes::route).toList();
    }

    /** Fails unless the route prints as the given text, so that a comparison of routes also checks their text. */
    public static Route route(String text) {
        Route route = parse(text.split(" "));
        if (!route.toString().equals(text)) {
            throw new AssertionError("the route '" + text + "' is printed as '" + route + "'");
        }
        return route;
    }

    private static Route parse(String[] words) {
        int port = Integer.parseInt(words[0].substring(1));
        String target = words[1];
        if (words.length > 2) {
            return new Route(Route.Kind.PASSTHROUGH, port, target, "");
        }
        int slash = target.indexOf('/');
        return slash < 0
                ? Route.wholePort(port, target.equals("udp"))
                : new Route(Route.Kind.HTTP, port, target.substring(0, slash), target.substring(slash));
    }
}
