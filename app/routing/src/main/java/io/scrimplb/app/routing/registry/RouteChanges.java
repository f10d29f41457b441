package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.routing.registry.RouteLookup.Target;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares two proxy specs from a client's point of view: which application serves each URL, and with what protection.
 * The comparison also finds indirect effects. For example, a new route for {@code /api} takes requests away from {@code
 * /}, and removing a host sends its requests to a wildcard route.
 */
public final class RouteChanges {
    /** Maximum number of lines to report. Further lines are only counted. */
    public static final int MAX_LINES = 100;

    /** Maximum number of URLs or applications listed in one line. */
    private static final int MAX_LISTED = 20;

    /** A message template. A list of items is inserted between {@code start} and {@code end}. */
    private record Sentence(String start, String end) {}

    private final RouteLookup oldRoutes;
    private final RouteLookup newRoutes;
    private final Map<String, UpstreamSpec> before = new TreeMap<>();
    private final Map<String, UpstreamSpec> after = new TreeMap<>();
    private final Map<String, Set<String>> oldHosts = new HashMap<>();
    private final Set<String> changed;
    private final Map<Sentence, Set<String>> toConfirm = new LinkedHashMap<>();
    private final Map<Sentence, Set<String>> losses = new LinkedHashMap<>();
    private final Map<Sentence, Set<String>> gains = new LinkedHashMap<>();

    private RouteChanges(ProxySpec old, ProxySpec next, Set<String> changed) {
        this.oldRoutes = new RouteLookup(old);
        this.newRoutes = new RouteLookup(next);
        this.changed = changed;
        old.upstreams().forEach(one -> before.put(one.name(), one));
        next.upstreams().forEach(one -> after.put(one.name(), one));
        old.routes().stream()
                .filter(route -> changed.contains(route.upstream()))
                .forEach(route -> oldHosts.computeIfAbsent(route.upstream(), first -> new HashSet<>())
                        .add(route.host()));
    }

    /**
     * Describes how replacing {@code old} with {@code next} affects clients.
     *
     * @param changed the applications that the user is editing. Taking a route from any other application may require
     *     confirmation
     */
    static Effects of(ProxySpec old, ProxySpec next, Set<String> changed) {
        if (!old.listeners().equals(next.listeners())
                || !old.tls().passthroughs().equals(next.tls().passthroughs())) {
            return ofAll(old, next, changed);
        }
        Set<String> hosts =
                Difference.by(RouteSpec::host, old.routes(), next.routes()).keys(RouteSpec::host);
        Set<String> names = Difference.by(UpstreamSpec::name, old.upstreams(), next.upstreams())
                .keys(UpstreamSpec::name);
        Predicate<RouteSpec> matters = route ->
                hosts.contains(route.host()) || route.host().startsWith("*") || changed.contains(route.upstream());
        return ofAll(part(old, matters, names), part(next, matters, names), changed);
    }

    /**
     * Returns a reduced copy of {@code spec} that is faster to compare. All listeners and TLS passthroughs are kept.
     *
     * @param matters selects the routes to keep, along with their upstreams
     * @param named the names of additional upstreams to keep
     */
    private static ProxySpec part(ProxySpec spec, Predicate<RouteSpec> matters, Set<String> named) {
        List<RouteSpec> routes = spec.routes().stream().filter(matters).toList();
        Set<String> names = new HashSet<>(named);
        routes.forEach(route -> names.add(route.upstream()));
        spec.tls().passthroughs().forEach(one -> names.add(one.upstream()));
        List<UpstreamSpec> upstreams = spec.upstreams().stream()
                .filter(one -> names.contains(one.name()))
                .toList();
        return spec.withRouting(routes, upstreams);
    }

    /** Compares two specs in full, without first filtering out their unchanged parts. */
    static Effects ofAll(ProxySpec old, ProxySpec next, Set<String> changed) {
        RouteChanges changes = new RouteChanges(old, next, changed);
        Stream.concat(changes.oldRoutes.ports().stream(), changes.newRoutes.ports().stream())
                .distinct()
                .sorted()
                .forEach(changes::comparePort);
        changes.before.values().forEach(changes::compareApplication);
        next.routes().forEach(route -> changes.compareNewHost(route.upstream(), route.host()));
        return new Effects(
                Effects.limited(
                        Stream.concat(lines(changes.toConfirm), lines(changes.losses))
                                .toList(),
                        MAX_LINES),
                Effects.limited(lines(changes.gains).toList(), MAX_LISTED),
                !changes.toConfirm.isEmpty());
    }

    private void comparePort(ListenPort port) {
        Set<String> hosts = new TreeSet<>(oldRoutes.hosts(port));
        hosts.addAll(newRoutes.hosts(port));
        hosts.removeIf(host -> oldRoutes.isSameAt(newRoutes, port, host));
        for (String host : hosts) {
            Stream.concat(oldRoutes.paths(port, host), newRoutes.paths(port, host))
                    .distinct()
                    .sorted()
                    .forEach(path -> compare(host, oldRoutes.find(port, host, path), newRoutes.find(port, host, path)));
        }
    }

    private void compare(String host, Optional<Target> old, Optional<Target> next) {
        if (old.isPresent()
                && next.isPresent()
                && isSame(old.get().application(), next.get().application())) {
            if (!old.get().url().equals(next.get().url())) {
                add(gains, called(next.get()) + " is served at ", next.get().url(), "");
                if (old.get().port().equals(next.get().port())) {
                    // The port has switched protocols, for example from HTTP to HTTPS, so the old URL stops working.
                    add(
                            losses,
                            called(old.get()) + " is no longer served at ",
                            old.get().url(),
                            "");
                }
            }
        } else if (old.filter(target -> isLive(before.get(target.application())))
                .isPresent()) {
            lose(host, old.get(), next);
        } else {
            next.filter(target -> !isClosed(target))
                    .ifPresent(target -> add(gains, called(target) + " is served at ", target.url(), ""));
        }
    }

    private static boolean isClosed(Target target) {
        return target.application().equals(RouteAssignment.CLOSED)
                || target.application().equals(RouteAssignment.CLOSED_TLS);
    }

    private void lose(String host, Target old, Optional<Target> next) {
        String loser = called(old);
        boolean taken = !changed.contains(old.application()) && !old.byDefault();
        if (next.isEmpty() || isClosed(next.get())) {
            add(
                    taken ? toConfirm : losses,
                    loser + " is no longer served at ",
                    old.url(),
                    next.isEmpty() ? "" : ", which stays closed until you run 'scrimp remove " + loser + "'");
            return;
        }
        Set<String> dropped = kinds(before.get(old.application()), Set.of(host));
        dropped.removeAll(kinds(after.get(next.get().application()), Set.of(host)));
        boolean exposes = !dropped.isEmpty() && !old.byDefault();
        // Ask for confirmation before exposing a protected URL or taking over another application's route. Adding
        // "/api" beside an existing "/" is not a takeover.
        add(
                (taken && !old.byShorterPath()) || exposes ? toConfirm : losses,
                loser + " loses ",
                old.url(),
                " to " + called(next.get()) + (exposes ? ", which lacks its " + String.join(" and ", dropped) : ""));
    }

    /**
     * Returns whether two names refer to the same application. The names can differ because an operator can rename a
     * tenant's application, for example from {@code blog@example.com} to {@code blog}.
     */
    private boolean isSame(String old, String next) {
        return old.equals(next)
                || (UpstreamSpec.localName(old).equals(UpstreamSpec.localName(next))
                        && !Collections.disjoint(addresses(before.get(old)), addresses(after.get(next))));
    }

    private static Set<InetSocketAddress> addresses(@Nullable UpstreamSpec upstream) {
        return upstream == null
                ? Set.of()
                : upstream.endpoints().stream().map(EndpointSpec::address).collect(Collectors.toSet());
    }

    private static boolean isLive(@Nullable UpstreamSpec upstream) {
        return upstream != null
                && (!upstream.endpoints().isEmpty()
                        || upstream.name().equals(RoutingHints.CONSOLE_UPSTREAM)
                        || upstream.filters().stream()
                                .anyMatch(filter -> filter instanceof RespondSpec respond && respond.status() < 500));
    }

    private static String called(Target target) {
        return target.application().equals(RoutingHints.CONSOLE_UPSTREAM) ? "the console" : target.application();
    }

    private void compareApplication(UpstreamSpec old) {
        UpstreamSpec next = after.get(old.name());
        if (next == null) {
            return;
        }
        if (isLive(old) && !isLive(next)) {
            add(losses, old.name(), "", " has no endpoint left, so its clients get 503");
        }
        lostProtection(old.filters(), next.filters())
                .forEach(loss -> add(losses, loss.start(), old.name(), loss.end()));
    }

    /**
     * Describes the access restrictions that may be lost if an application's filters change from {@code old} to {@code
     * next}.
     */
    public static List<String> lostProtection(String application, List<FilterSpec> old, List<FilterSpec> next) {
        return lostProtection(old, next)
                .map(loss -> loss.start() + application + loss.end())
                .toList();
    }

    private static Stream<Sentence> lostProtection(List<FilterSpec> old, List<FilterSpec> next) {
        List<FilterSpec> inForce = reached(next);
        return reached(old).stream()
                .filter(filter -> inForce.stream().noneMatch(other -> keeps(other, filter)))
                .flatMap(filter -> kind(filter).stream())
                .map(kind -> new Sentence(
                        "the " + kind + " of ",
                        kinds(inForce.stream()).contains(kind)
                                ? " changes, and might let in requests that are currently refused"
                                : " is removed"))
                .distinct();
    }

    /**
     * Returns the filters that precede the first unconditional {@code respond}, because requests never reach later
     * filters.
     */
    public static List<FilterSpec> reached(List<FilterSpec> filters) {
        return filters.stream()
                .takeWhile(filter -> !(filter instanceof RespondSpec))
                .toList();
    }

    /**
     * Warns if a newly added host is less protected than the application's existing hosts. For example, a password
     * filter may list all existing hosts but not the new host.
     */
    private void compareNewHost(String application, String host) {
        Set<String> hosts = oldHosts.getOrDefault(application, Set.of());
        if (hosts.isEmpty() || hosts.contains(host)) {
            return;
        }
        Set<String> dropped = kinds(before.get(application), hosts);
        dropped.removeAll(kinds(after.get(application), Set.of(host)));
        dropped.forEach(kind -> add(losses, "the " + kind + " of " + application + " does not apply at ", host, ""));
    }

    /** Returns the display name of an access control filter, or empty for other filters. */
    private static Optional<String> kind(FilterSpec any) {
        FilterSpec filter = any.unconditional();
        if (filter instanceof AuthSpec auth) {
            return Optional.of(auth.login().isEmpty() ? "password" : "login");
        }
        if (filter instanceof RespondSpec respond) {
            return Optional.of("closed path")
                    .filter(closed -> respond.status() >= 400 && any instanceof ConditionalSpec);
        }
        if (filter instanceof ClientCertificateSpec) {
            return Optional.of("client certificate");
        }
        if (filter instanceof AllowSpec) {
            return Optional.of("allow list");
        }
        return filter instanceof DenySpec ? Optional.of("deny list") : Optional.empty();
    }

    /**
     * Returns the kinds of access control, such as "password" or "allow list", that {@code upstream} applies on every
     * one of the {@code hosts}.
     */
    private static Set<String> kinds(@Nullable UpstreamSpec upstream, Set<String> hosts) {
        List<FilterSpec> filters = upstream == null ? List.of() : reached(upstream.filters());
        Set<String> kinds = kinds(filters.stream());
        for (String host : hosts) {
            kinds.retainAll(kinds(filters.stream()
                    .filter(filter -> !AuthSpec.hostsOf(filter, List.of(host)).isEmpty())));
        }
        return kinds;
    }

    private static Set<String> kinds(Stream<FilterSpec> filters) {
        return filters.flatMap(filter -> kind(filter).stream()).collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns whether the filter {@code next} is at least as strict as {@code old}, or false if that cannot be
     * determined. Individual users and passwords are not compared, so adding a user does not count as making a filter
     * less strict.
     */
    private static boolean keeps(FilterSpec next, FilterSpec old) {
        boolean sameRequests = !(next instanceof ConditionalSpec)
                || next.map(filter -> old.unconditional()).equals(old);
        if (!sameRequests || !kind(next).equals(kind(old))) {
            return false;
        }
        FilterSpec was = old.unconditional();
        FilterSpec now = next.unconditional();
        if (was instanceof AllowSpec allowed && now instanceof AllowSpec narrower) {
            return allowed.networks().containsAll(narrower.networks());
        }
        if (was instanceof DenySpec denied && now instanceof DenySpec wider) {
            return wider.networks().containsAll(denied.networks());
        }
        if (was instanceof AuthSpec rule && now instanceof AuthSpec other) {
            return rule.login().equals(other.login())
                    && narrows(other.emails(), rule.emails())
                    && narrows(other.groups(), rule.groups());
        }
        return was instanceof RespondSpec || was.equals(now);
    }

    /** Returns whether the new allow list is at least as strict as the old list. An empty list allows everything. */
    private static boolean narrows(List<String> next, List<String> old) {
        return old.isEmpty() || (!next.isEmpty() && old.containsAll(next));
    }

    private static void add(Map<Sentence, Set<String>> to, String start, String item, String end) {
        to.computeIfAbsent(new Sentence(start, end), first -> new LinkedHashSet<>())
                .add(item);
    }

    private static Stream<String> lines(Map<Sentence, Set<String>> sentences) {
        return sentences.entrySet().stream().map(one -> {
            int rest = one.getValue().size() - MAX_LISTED;
            return one.getKey().start()
                    + one.getValue().stream().limit(MAX_LISTED).collect(Collectors.joining(", "))
                    + (rest > 0 ? " and " + rest + " more" : "")
                    + one.getKey().end();
        });
    }
}
