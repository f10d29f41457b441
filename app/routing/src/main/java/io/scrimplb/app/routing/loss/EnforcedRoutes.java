package io.scrimplb.app.routing.loss;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.loss.ServedRoutes.Target;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Records what each route enforced when this load balancer last served it, and finds what it has lost since. The entry
 * of a route that is closed or gone is kept. Performs no I/O. Not thread-safe.
 */
final class EnforcedRoutes {
    /**
     * The total size of the entries in saved form: about 20,000 ordinary routes, twice as many as can have a guard.
     * Beyond that, the routes that have not been served for the longest time are forgotten.
     */
    static final int MAX_CHARS = 4_000_000;

    /**
     * @param application the application that served the route
     * @param intended the fewer checks that the console or a command at this load balancer has left, until the route is
     *     served with them
     */
    record Entry(Route route, String application, List<Check> checks, Optional<List<Check>> intended) {
        Entry(Route route, Target target) {
            this(route, target.application(), target.checks(), Optional.empty());
        }

        /** Returns the checks that the operator expects the route to have. */
        List<Check> expected() {
            return intended.orElse(checks);
        }

        Entry withIntended(Optional<List<Check>> left) {
            return new Entry(route, application, checks, left);
        }

        int chars() {
            return 100
                    + route.toString().length()
                    + application.length()
                    + checks.stream().mapToInt(Check::chars).sum();
        }
    }

    /**
     * What a route has lost.
     *
     * @param application the application that serves it now
     * @param partly whether a check of such a kind still applies to some of its requests
     * @param open whether some requests that met a check now meet none
     * @param unexpected whether it is open, and neither the console nor a command at this load balancer has asked for it
     */
    record Loss(
            Route route, String application, Set<Check.Kind> kinds, boolean partly, boolean open, boolean unexpected) {}

    /** The routes that were served most recently come first. */
    private Map<Route, Entry> entries = new LinkedHashMap<>();

    private Map<Route, Target> lastServed = Map.of();

    EnforcedRoutes(List<Entry> saved) {
        saved.forEach(entry -> entries.put(entry.route(), entry));
    }

    List<Entry> entries() {
        return List.copyOf(entries.values());
    }

    /** Records the routes that the proxy serves now, and returns what they have lost. */
    List<Loss> update(ServedRoutes routes) {
        Map<Route, Target> served = routes.served();
        Map<String, List<Entry>> former = formerRoutes(served);
        Map<Route, Target> targets = new LinkedHashMap<>(served);
        entries.keySet().forEach(route -> routes.targetOf(route).ifPresent(target -> targets.put(route, target)));

        List<Loss> losses = new ArrayList<>();
        Map<Route, Entry> next = new LinkedHashMap<>();
        targets.forEach((route, target) -> {
            Entry last = entries.get(route);
            // An application may move to another port, or to a part of its route, and lose protection on the way.
            List<Entry> before = last == null ? former.getOrDefault(target.application(), List.of()) : List.of(last);
            before.stream()
                    .flatMap(entry -> compare(entry, route, target, routes).stream())
                    .findFirst()
                    .ifPresent(losses::add);
            if (last != null && target.equals(lastServed.get(route))) {
                // An edit may be on its way, so what the operator intends is kept.
                next.put(route, last);
            } else if (last != null && !target.closed().isEmpty()) {
                // Like a closed route, a closed path keeps its checks until it is served again.
                Stream<Check> suspended = last.checks().stream()
                        .filter(check -> !check.isKeptBy(target.checks()) && check.isKeptBy(withClosed(target)));
                List<Check> checks =
                        Stream.concat(target.checks().stream(), suspended).toList();
                next.put(route, new Entry(route, target.application(), checks, last.intended()));
            } else if (!target.checks().isEmpty() || former.containsKey(target.application())) {
                next.put(route, new Entry(route, target));
            }
        });
        entries.values().stream()
                .filter(entry -> !targets.containsKey(entry.route()))
                .forEach(entry -> next.put(entry.route(), entry));
        entries = limited(next.values());
        lastServed = targets;
        return losses;
    }

    /** Returns the protected routes that are closed or gone, by application. */
    private Map<String, List<Entry>> formerRoutes(Map<Route, Target> served) {
        Map<String, List<Entry>> former = new HashMap<>();
        for (Entry entry : entries.values()) {
            if (!entry.checks().isEmpty() && !served.containsKey(entry.route())) {
                former.computeIfAbsent(entry.application(), name -> new ArrayList<>())
                        .add(entry);
            }
        }
        return former;
    }

    private static Optional<Loss> compare(Entry last, Route route, Target target, ServedRoutes routes) {
        Scope scope = Scope.of(last.route()).intersect(Scope.of(route)).orElse(null);
        if (scope == null || target.checks().containsAll(last.checks())) {
            return Optional.empty();
        }
        List<Check> own = within(scope, withClosed(target));
        List<Check> present =
                Stream.concat(own.stream(), routes.checksBelow(route)).toList();
        List<Check> lost = within(scope, last.checks()).stream()
                .filter(check -> !check.isKeptBy(present))
                .toList();
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        Set<Check.Kind> kinds = EnumSet.copyOf(lost.stream().map(Check::kind).toList());
        boolean partly = own.stream().map(Check::kind).anyMatch(kinds::contains);
        boolean open = !areCovered(lost, present);
        boolean unexpected = open && !areCovered(within(scope, last.expected()), present);
        return Optional.of(new Loss(route, target.application(), kinds, partly, open, unexpected));
    }

    private static List<Check> withClosed(Target target) {
        return Stream.concat(target.checks().stream(), target.closed().stream()).toList();
    }

    /** Returns the served routes of some applications that have a check which they did not have when they were last served. */
    Map<String, List<Route>> gains(ServedRoutes routes, Set<String> applications) {
        Map<String, List<Route>> gained = new TreeMap<>();
        routes.served().forEach((route, target) -> {
            Entry last = entries.get(route);
            if (applications.contains(target.application())
                    && !(last == null ? List.<Check>of() : last.checks()).containsAll(target.checks())) {
                gained.computeIfAbsent(target.application(), name -> new ArrayList<>())
                        .add(route);
            }
        });
        return gained;
    }

    private static List<Check> within(Scope scope, List<Check> checks) {
        return checks.stream().flatMap(check -> check.within(scope).stream()).toList();
    }

    private static boolean areCovered(List<Check> checks, List<Check> others) {
        return checks.stream().allMatch(check -> check.isCoveredBy(others));
    }

    private static Map<Route, Entry> limited(Collection<Entry> all) {
        Map<Route, Entry> kept = new LinkedHashMap<>();
        int room = MAX_CHARS;
        for (Entry entry : all) {
            int chars = entry.chars();
            if (chars <= room) {
                kept.put(entry.route(), entry);
                room -= chars;
            }
        }
        return kept;
    }

    /**
     * Records an edit that the console or a command is about to make. It accounts only for what it removes itself, so it
     * does not count for a route that had already lost something.
     *
     * @param before returns the checks of the named application without the edit
     * @param after returns them with the edit
     */
    void recordEdit(Function<String, List<Check>> before, Function<String, List<Check>> after) {
        entries.replaceAll((route, entry) -> {
            List<Check> had = before.apply(entry.application());
            List<Check> left = after.apply(entry.application());
            boolean counts = !had.equals(left)
                    && within(Scope.of(route), entry.expected()).stream().allMatch(check -> check.isKeptBy(had));
            return counts ? entry.withIntended(Optional.of(left)) : entry;
        });
    }

    /** Records that the console or a command is about to reopen routes, after which they may have any protection. */
    void recordReopening(Collection<Route> routes) {
        routes.forEach(
                route -> entries.computeIfPresent(route, (same, entry) -> entry.withIntended(Optional.of(List.of()))));
    }
}
