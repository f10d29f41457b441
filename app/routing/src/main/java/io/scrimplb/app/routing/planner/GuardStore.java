package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A working copy of the {@linkplain Guard guards}, by the routes that they have on this load balancer. A stored guard
 * names the default port by {@link Route#UNKNOWN_PORT}, so several can fall on one route.
 */
final class GuardStore {

    private final ClaimPolicy claims;
    private final Map<Route, List<Guard>> stored = new HashMap<>();
    private final Map<Route, Guard> current = new HashMap<>();

    /** The routes as their served definitions ask for them. */
    private final Map<Route, Route> requested = new HashMap<>();

    GuardStore(Collection<Guard> guards, ClaimPolicy claims) {
        this.claims = claims;
        for (Guard guard : guards) {
            Route route = resolved(guard.route());
            stored.computeIfAbsent(route, first -> new ArrayList<>(1)).add(guard);
            current.merge(route, guard.withRoute(route), GuardStore::joined);
        }
    }

    /** Reopening one of two routes says nothing about the other. */
    private static Guard joined(Guard first, Guard second) {
        long reopened = Math.max(first.reopenedMillis(), second.reopenedMillis());
        return first.withReopenedMillis(reopened).merge(second.withReopenedMillis(reopened));
    }

    Route resolved(Route saved) {
        if (saved.port() == Route.UNKNOWN_PORT) {
            return saved.withPort(claims.defaultListenPort());
        }
        boolean moves = !saved.kind().takesWholePort() && claims.tls().movesToHttps(saved.port());
        return moves ? saved.withPort(claims.tls().httpsPort()) : saved;
    }

    Route storable(Route route) {
        boolean onDefaultPort = route.kind() == Route.Kind.HTTP && route.port() == claims.defaultListenPort();
        return onDefaultPort ? route.withPort(Route.UNKNOWN_PORT) : route;
    }

    /** Returns the guard of a route, which has no entries if the route has never been guarded. */
    Guard get(Route route) {
        Guard guard = current.get(route);
        return guard == null ? Guard.of(route, List.of()) : guard;
    }

    boolean isGuarded(Route route) {
        Guard guard = current.get(route);
        return guard != null && !guard.hasEnded();
    }

    Collection<Guard> all() {
        return current.values();
    }

    void put(Guard guard) {
        if (!guard.equals(get(guard.route()))) {
            current.put(guard.route(), guard);
        }
    }

    /** A port that a definition names does not follow the default port, even if the two are the same now. */
    void setRequestedPort(Route route, @Nullable Integer named) {
        requested.put(route, named == null ? storable(route) : route.withPort(named));
    }

    /** Returns the guards that differ from the stored guards, sorted by route. */
    List<Guard> changes() {
        List<Guard> changes = new ArrayList<>();
        current.forEach((route, guard) -> {
            List<Guard> known = stored.getOrDefault(route, List.of());
            Route key = requested.get(route);
            if (known.stream().noneMatch(saved -> key == null || saved.route().equals(key))) {
                changes.add(guard.withRoute(key == null ? storable(route) : key));
            }
            for (Guard saved : known) {
                Guard next = saved.merge(guard);
                if (!next.equals(saved)) {
                    changes.add(next);
                }
            }
        });
        changes.sort(Comparator.comparing(Guard::route, Route.ORDER));
        return changes;
    }
}
