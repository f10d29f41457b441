package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * Decides which application gets which host and path. Of several claims for the same route, the one with the highest
 * priority wins.
 *
 * <p>A host belongs to those whose tokens allow it most specifically. Other tenants get nothing there: no other path and no other
 * port, since browsers send cookies to all of them. The operator's applications never lose a claim, and count as a token for just
 * what they claim. So a token for {@code *.example.com} does not get {@code shop.example.com/login} beside the operator's shop, and a
 * token for {@code shop.example.com} gets its host beside the operator's wildcard.
 */
final class RouteAssignment {
    /** The upstream of all {@link ClosedPaths} for HTTP. No application can have this name. */
    static final String CLOSED = "scrimp:closed";

    /** The upstream of all {@link ClosedPaths} for TLS passthrough. */
    static final String CLOSED_TLS = "scrimp:closed-tls";

    private static final List<String> ROOT = List.of("/");

    private final ClaimTable claims;
    private final boolean limitedWait;
    private final LoginPlaces logins;
    private final TokenDomains tokens;
    private final Map<String, Set<ClosedPaths.Key>> obstacles;
    private final ReservedPorts reservedPorts;
    private final Optional<String> console;
    private final SortedMap<Integer, List<RouteSpec>> routesByPort = new TreeMap<>();
    private final SortedMap<Integer, List<PassthroughSpec>> passthroughsByPort = new TreeMap<>();
    private final List<PassthroughSpec> passthroughs = new ArrayList<>();
    /** Claims that an application did not get, by application and reason. */
    private final Map<String, Map<Obstacle, Loss>> losses = new HashMap<>();
    /** Reasons why members with join tokens do not get a claim; filled on demand. */
    private final Map<ClaimOnHost, Optional<Obstacle>> refusals = new HashMap<>();

    /** The first closed path on each host, by application. */
    private final Map<String, List<Route>> closedRoutes = new HashMap<>();

    private final Set<String> decryptedForTrusted = new HashSet<>();
    private final SortedMap<Claimant, List<String>> decryptedForLimited = new TreeMap<>();

    /** The routes of the assignment before, for those that stay. */
    private final Map<Integer, EarlierRoutes> earlier = new HashMap<>();

    private record ClaimOnHost(String host, RouteClaim claim) {}

    private record PortPath(ListenPort port, String path) {}

    private static final class Loss {
        private final Route first;
        private int count;

        Loss(Route first) {
            this.first = first;
        }
    }

    /** Wildcards that members with join tokens claim, {@code *} included. */
    private final Set<String> limitedWildcards = new HashSet<>();

    /** The claims on wildcards. Each host asks for all wildcards above it, and few of them exist. */
    private final Map<String, List<RouteClaim>> wildcards = new HashMap<>();

    private RouteAssignment(
            ClaimTable claims,
            RegistryPolicy policy,
            TokenDomains tokens,
            Map<String, Set<ClosedPaths.Key>> obstacles,
            boolean limitedWait) {
        this.obstacles = obstacles;
        this.logins = new LoginPlaces(policy.forwarding().logins());
        this.console = policy.claims().consoleDomain();
        this.claims = claims;
        this.tokens = tokens;
        this.reservedPorts = new ReservedPorts(claims, policy);
        this.limitedWait = limitedWait;
        claims.hosts().subMap("*", "+").forEach((wildcard, onWildcard) -> {
            wildcards.put(wildcard, onWildcard);
            if (onWildcard.stream().anyMatch(claim -> claim.claimant().rank().limited())) {
                limitedWildcards.add(wildcard);
            }
        });
    }

    /**
     * @param obstacles as in {@link ClosedPaths#obstacles}
     * @param limitedWait whether members with join tokens get nothing yet, because members with the cluster secret may
     *     still come
     * @param before the last {@link #routesByPort}. Routes that stay are the same objects, which are quick to compare
     */
    static RouteAssignment of(
            ClaimTable claims,
            RegistryPolicy policy,
            TokenDomains tokens,
            Map<String, Set<ClosedPaths.Key>> obstacles,
            boolean limitedWait,
            Map<Integer, List<RouteSpec>> before) {
        claims.unshare();
        RouteAssignment assignment = new RouteAssignment(claims, policy, tokens, obstacles, limitedWait);
        claims.ports()
                .keySet()
                .forEach(port -> assignment.earlier.put(
                        port.number(),
                        new EarlierRoutes(port.number(), before.getOrDefault(port.number(), List.of()))));
        assignment.settlePorts();
        claims.hosts().forEach(assignment::assign);
        Stream.concat(assignment.logins.hosts().stream(), tokens.domains().stream())
                .filter(host -> !claims.hosts().containsKey(host) && !assignment.console.equals(Optional.of(host)))
                .distinct()
                .sorted()
                .forEach(host -> assignment.blockWildcards(host, List.of()));
        assignment.console.ifPresent(host -> assignment.routeConsole(host, policy.claims()));
        assignment.passthroughsByPort.forEach((port, ofPort) -> assignment.passthroughs.addAll(ofPort));
        assignment.earlier.clear();
        return assignment;
    }

    /** No wildcard answers for the host of the console, at any port. */
    private void routeConsole(String host, ClaimPolicy policy) {
        int own = policy.servesConsole() ? policy.defaultListenPort() : -1;
        routesByPort.forEach((port, routes) -> {
            if (port != own) {
                routes.add(new RouteSpec(Integer.toString(port), host, ROOT, RouteSpec.NOBODY));
            }
        });
        if (policy.servesConsole()) {
            add(own, new RouteSpec(Integer.toString(own), host, ROOT, RoutingHints.CONSOLE_UPSTREAM));
            decryptedForTrusted.add(host);
        }
    }

    /** By port, in the order of hosts and paths. */
    SortedMap<Integer, List<RouteSpec>> routesByPort() {
        return routesByPort;
    }

    /** Returns the routes of some applications, by application and port. */
    Map<String, Map<Integer, List<RouteSpec>>> routesOf(Set<String> applications) {
        if (applications.isEmpty()) {
            return Map.of();
        }
        Map<String, Map<Integer, List<RouteSpec>>> found = new HashMap<>();
        routesByPort.forEach((port, routes) -> {
            for (RouteSpec route : routes) {
                if (applications.contains(route.upstream())) {
                    found.computeIfAbsent(route.upstream(), name -> new TreeMap<>())
                            .computeIfAbsent(port, first -> new ArrayList<>())
                            .add(route);
                }
            }
        });
        return found;
    }

    /** In the order of ports and hosts. */
    List<PassthroughSpec> passthroughs() {
        return passthroughs;
    }

    SortedMap<Integer, List<PassthroughSpec>> passthroughsByPort() {
        return passthroughsByPort;
    }

    /** One route for each host on which something is closed for an application. */
    List<Route> closedRoutes(String application) {
        return closedRoutes.getOrDefault(application, List.of());
    }

    boolean hasClosedRoutes() {
        return !closedRoutes.isEmpty();
    }

    /** What an application claims and does not get, one problem for each reason. */
    List<Problem> losses(String application) {
        if (!losses.containsKey(application)) {
            return List.of();
        }
        List<Problem> problems = new ArrayList<>();
        losses.get(application).forEach((obstacle, loss) -> {
            String routes = loss.first + (loss.count > 1 ? " and " + (loss.count - 1) + " more" : "");
            problems.add(obstacle.toProblem(application, routes));
        });
        return problems;
    }

    /**
     * Decrypted hosts for which no certificate is ordered, because the quota of members with join tokens is used up.
     *
     * @return application by host
     */
    Map<String, String> withoutCertificate(CertificateQuota quota) {
        Map<String, String> refused = new LinkedHashMap<>();
        for (boolean known : new boolean[] {true, false}) {
            decryptedForLimited.forEach((claimant, hosts) -> hosts.stream()
                    .filter(host -> !decryptedForTrusted.contains(host) && quota.has(claimant.rights(), host) == known)
                    .filter(host -> !quota.grant(claimant.rights(), host))
                    .forEach(host -> refused.put(host, claimant.application())));
        }
        return refused;
    }

    /** The rights of those who hold decrypted hosts. A host that tenants share with the operator has no limits. */
    Map<String, Claims> rightsByHost() {
        Map<String, Claims> rights = new HashMap<>();
        decryptedForTrusted.forEach(host -> rights.put(host, Claims.UNLIMITED));
        decryptedForLimited.forEach(
                (claimant, hosts) -> hosts.forEach(host -> rights.putIfAbsent(host, claimant.rights())));
        return rights;
    }

    /**
     * Decides the use of ports that only tenants claim. Refused claims do not count. A token that names the port comes before one
     * that allows all ports. Then HTTP and TLS come before raw TCP, which would take the port from the domains of other tenants.
     */
    private void settlePorts() {
        Map<ListenPort, List<RouteClaim>> admitted = new HashMap<>();
        if (claims.ports().values().stream().anyMatch(PortUsage::hasLimitedClaims)) {
            claims.hosts()
                    .forEach((host, onHost) -> onHost.stream()
                            .filter(claim -> claim.claimant().rank().limited()
                                    && refusal(host, claim).isEmpty())
                            .forEach(claim -> admitted.computeIfAbsent(claim.listenPort(), port -> new ArrayList<>())
                                    .add(claim)));
        }
        claims.ports().forEach((port, usage) -> {
            List<RouteClaim> onPort = admitted.getOrDefault(port, List.of());
            int best =
                    onPort.stream().mapToInt(RouteAssignment::rightToPort).max().orElse(0);
            Map<Route.Kind, Claimant> firsts = new EnumMap<>(Route.Kind.class);
            onPort.stream()
                    .filter(claim -> rightToPort(claim) == best)
                    .forEach(claim -> firsts.merge(
                            claim.kind(), claim.claimant(), BinaryOperator.minBy(Comparator.naturalOrder())));
            usage.settleAmongLimited(firsts);
        });
        claims.ports().forEach((port, usage) -> usage.reserve(reservedPorts.reason(port)));
    }

    private static int rightToPort(RouteClaim claim) {
        return !claim.claimant().rights().namesPorts() ? 0 : claim.kind().takesWholePort() ? 1 : 2;
    }

    private void assign(String host, List<RouteClaim> onHost) {
        RouteClaim first = onHost.get(0);
        // Most hosts have one claim, and nothing is in its way.
        if (onHost.size() == 1
                && refusal(host, first).isEmpty()
                && claims.port(first).forwards(first.kind(), host)) {
            route(host, first);
            blockWildcards(host, onHost);
            return;
        }
        List<RouteClaim> held = new ArrayList<>(onHost.size());
        Map<PortPath, String> holders = new HashMap<>();
        List<RouteClaim> admitted =
                onHost.stream().filter(claim -> refusal(host, claim).isEmpty()).toList();
        if (admitted.size() < onHost.size()) {
            // Refused claims do not decide whether the host is decrypted.
            onHost.stream().map(claims::port).distinct().forEach(port -> port.settle(host, admitted));
        }
        for (RouteClaim claim : onHost) {
            List<String> granted = granted(host, claim, admitted, holders);
            if (granted.isEmpty()) {
                continue;
            }
            held.add(
                    granted == claim.paths()
                            ? claim
                            : new RouteClaim(claim.port(), claim.kind(), granted, claim.claimant()));
            if (onHost.size() > 1) {
                granted.forEach(path -> holders.put(
                        new PortPath(claim.listenPort(), path), claim.claimant().application()));
            }
        }
        if (held.size() > 1) {
            held.sort(Comparator.comparing(claim -> claim.paths().get(0)));
        }
        held.forEach(claim -> route(host, claim));
        blockWildcards(host, held);
    }

    /**
     * Paths of a host that nobody has would go to a wildcard. If the holder of the wildcard may have nothing on that
     * host, they answer 404 instead. This holds for every port of the wildcard, since browsers send the host's cookies
     * to all of them.
     */
    private void blockWildcards(String host, List<RouteClaim> held) {
        if (limitedWildcards.isEmpty()) {
            return;
        }
        Set<Integer> settled = new HashSet<>();
        for (RouteClaim claim : held) {
            if (claim.kind() != Route.Kind.HTTP || claim.paths().contains("/")) {
                settled.add(claim.port());
            }
        }
        List<String> hosts = covering(host);
        for (String above : hosts.subList(1, hosts.size())) {
            boolean owned = tokens.domains().contains(host);
            boolean matters = limitedWildcards.contains(above) || logins.hosts().contains(host) || owned;
            for (RouteClaim other : matters ? claims.at(above) : List.<RouteClaim>of()) {
                if (logins.hosts().contains(host)
                        && logins.refusal(host, other).isEmpty()
                        && other.paths().contains("/")) {
                    settled.add(other.port());
                } else if (!settled.contains(other.port()) && isKeptFrom(host, held, above, other)) {
                    settled.add(other.port());
                    add(other.port(), new RouteSpec(Integer.toString(other.port()), host, ROOT, RouteSpec.NOBODY));
                } else if (owned
                        && other.paths().contains("/")
                        && claims.port(other).forwards(other.kind(), above)
                        && refusal(above, other).isEmpty()) {
                    // This wildcard is allowed to serve the host, so no request reaches a wider wildcard.
                    settled.add(other.port());
                }
            }
        }
    }

    private boolean isKeptFrom(String host, List<RouteClaim> held, String above, RouteClaim wildcard) {
        return wildcard.claimant().rank().limited()
                && claims.port(wildcard).forwards(wildcard.kind(), above)
                && (held.stream().anyMatch(claim -> yields(wildcard, host, claim, host))
                        || ((logins.refusal(host, wildcard).isPresent()
                                        || tokens.isOutranked(
                                                wildcard.claimant().rights(), host))
                                && refusal(above, wildcard).isEmpty()));
    }

    /**
     * Returns the paths of a claim that its application gets.
     *
     * @param admitted claims on the host that are not refused
     * @param holders applications that already have a part of the host, by port and path
     */
    private List<String> granted(
            String host, RouteClaim claim, List<RouteClaim> admitted, Map<PortPath, String> holders) {
        PortUsage port = claims.port(claim);
        if (!port.forwards(claim.kind(), host)) {
            lose(
                    host,
                    claim,
                    claim.paths(),
                    refusal(host, claim).orElseGet(() -> port.obstacle(claim, host, admitted)));
            return List.of();
        }
        List<String> free = holders.isEmpty() ? claim.paths() : free(host, claim, holders);
        Optional<Obstacle> refusal = free.isEmpty() ? Optional.empty() : refusal(host, claim);
        if (refusal.isPresent()) {
            lose(host, claim, free, refusal.get());
            return List.of();
        }
        return withoutClosed(host, claim, free, admitted);
    }

    /**
     * Returns {@code paths} without those that the claimant must not get because it is one of the {@link Rivals} of a
     * protected application.
     */
    private List<String> withoutClosed(String host, RouteClaim claim, List<String> paths, List<RouteClaim> admitted) {
        Set<ClosedPaths.Key> entries = obstacles.get(claim.claimant().application());
        if (entries == null) {
            return paths;
        }
        List<String> open = paths;
        for (RouteClaim other : admitted) {
            ClosedPaths.Key key = new ClosedPaths.Key(other.claimant());
            if (other.claimant().rank().closed()
                    && other.port() == claim.port()
                    && entries.contains(key)
                    && !key.equals(new ClosedPaths.Key(claim.claimant()))) {
                List<String> closed = ClaimTable.common(open, other.paths());
                if (!closed.isEmpty()) {
                    lose(host, claim, closed, RegistryProblem.ROUTE_PROTECTED.obstacle(key.name()));
                    open = ClaimTable.without(open, closed);
                }
            }
        }
        return open;
    }

    /** The paths of a claim that nobody has yet; the claim's own list if that is all of them. */
    private List<String> free(String host, RouteClaim claim, Map<PortPath, String> holders) {
        List<String> free = new ArrayList<>(claim.paths().size());
        for (String path : claim.paths()) {
            String holder = holders.get(new PortPath(claim.listenPort(), path));
            if (holder == null) {
                free.add(path);
            } else if (!holder.equals(claim.claimant().application())) {
                lose(
                        host,
                        claim,
                        List.of(path),
                        namesake(claim, holder).orElse(RegistryProblem.ROUTE_TAKEN.obstacle(holder)));
            }
        }
        return free.size() == claim.paths().size() ? claim.paths() : free;
    }

    private void route(String host, RouteClaim claim) {
        String application = claim.claimant().application();
        boolean closed = claim.claimant().rank().closed();
        if (closed) {
            closedRoutes
                    .computeIfAbsent(application, first -> new ArrayList<>())
                    .add(new Route(
                            claim.kind(), claim.port(), host, claim.paths().get(0)));
            application = claim.kind() == Route.Kind.HTTP ? CLOSED : CLOSED_TLS;
        }
        switch (claim.kind()) {
            case HTTP -> {
                add(
                        claim.port(),
                        Objects.requireNonNull(earlier.get(claim.port())).route(host, claim.paths(), application));
                if (!closed && claims.port(claim).decrypts()) {
                    certify(host, claim.claimant());
                }
            }
            case PASSTHROUGH ->
                passthroughsByPort
                        .computeIfAbsent(claim.port(), port -> new ArrayList<>())
                        .add(new PassthroughSpec(Integer.toString(claim.port()), host, application));
            case TCP, UDP -> {
                // See PortUsage.wholeHolder.
            }
        }
    }

    private void add(int port, RouteSpec route) {
        routesByPort.computeIfAbsent(port, number -> new ArrayList<>()).add(route);
    }

    private void certify(String host, Claimant claimant) {
        if (claimant.rank().limited()) {
            decryptedForLimited
                    .computeIfAbsent(claimant, key -> new ArrayList<>())
                    .add(host);
        } else {
            decryptedForTrusted.add(host);
        }
    }

    private void lose(String host, RouteClaim claim, List<String> paths, Obstacle obstacle) {
        if (claim.claimant().rank().remembered()) {
            return;
        }
        losses.computeIfAbsent(claim.claimant().application(), name -> new LinkedHashMap<>())
                        .computeIfAbsent(
                                obstacle, first -> new Loss(new Route(claim.kind(), claim.port(), host, paths.get(0))))
                        .count +=
                paths.size();
    }

    /** Why an application may not have a claim; empty if it may. Except on the host of the console, only tenants are refused. */
    private Optional<Obstacle> refusal(String host, RouteClaim claim) {
        if (console.isPresent() && console.get().equals(host)) {
            return Optional.of(RegistryProblem.ROUTE_OF_CONSOLE.obstacle());
        }
        if (!claim.claimant().rank().limited()) {
            return Optional.empty();
        }
        ClaimOnHost key = new ClaimOnHost(host, claim);
        Optional<Obstacle> known = refusals.get(key);
        if (known == null) {
            known = findRefusal(host, claim);
            refusals.put(key, known);
        }
        return known;
    }

    private Optional<Obstacle> findRefusal(String host, RouteClaim claim) {
        if (limitedWait && !claim.claimant().rank().closed()) {
            return Optional.of(RegistryProblem.ROUTE_WAITS_FOR_STARTUP.obstacle());
        }
        if (claim.kind().takesWholePort()) {
            // The first claimant gets the port.
            return Optional.empty();
        }
        Optional<Obstacle> reserved = logins.refusal(host, claim).or(() -> reservedPorts.refusal(claim));
        if (reserved.isPresent()) {
            return reserved;
        }
        for (String above : covering(host)) {
            for (RouteClaim other :
                    above.startsWith("*") ? wildcards.getOrDefault(above, List.of()) : claims.at(above)) {
                if (logins.intrudes(claim, other)) {
                    return Optional.of(RegistryProblem.ROUTE_OF_LOGIN.obstacle(
                            other.claimant().application()));
                }
                if (yields(claim, host, other, above)) {
                    String holder = other.claimant().application();
                    String owner = other.claimant().rank().limited() ? "another tenant" : "the operator";
                    Route route = new Route(
                            other.kind(), other.port(), above, other.paths().get(0));
                    return Optional.of(namesake(claim, holder)
                            .orElse(RegistryProblem.HOST_OF_OTHER_OWNER.obstacle(holder, owner, route, host)));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a tenant's claim gets nothing on a host because of another claim.
     *
     * @param above what the other one claims: the host, or a wildcard that covers it
     */
    private static boolean yields(RouteClaim claim, String host, RouteClaim other, String above) {
        Claimant rival = other.claimant();
        if (rival.application().equals(claim.claimant().application())
                || rival.rights().equals(claim.claimant().rights())) {
            return false;
        }
        int own = claim.claimant().rights().specificity(host);
        return rival.rank().limited() ? own < rival.rights().specificity(host) : own <= above.length();
    }

    /** Advice for a tenant that offers an application with the same name as the operator's. */
    private static Optional<Obstacle> namesake(RouteClaim claim, String holder) {
        String name = claim.claimant().application();
        return UpstreamSpec.localName(name).equals(holder)
                ? Optional.of(RegistryProblem.NAME_OF_OPERATOR.obstacle(holder, ApplicationNames.ownerOf(name)))
                : Optional.empty();
    }

    /** The host, the wildcards that cover it, and {@code *}. */
    static List<String> covering(String host) {
        List<String> hosts = new ArrayList<>();
        hosts.add(host);
        if (host.equals(Claims.ANY_DOMAIN) || host.equals(RouteSet.NO_HOST)) {
            return hosts;
        }
        String name = host.startsWith("*.") ? host.substring(2) : host;
        for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
            hosts.add("*" + name.substring(dot));
        }
        hosts.add(Claims.ANY_DOMAIN);
        return hosts;
    }

    /** Finds the routes that a port had before, while its new ones are made in the order of their hosts. */
    private static final class EarlierRoutes {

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
}
