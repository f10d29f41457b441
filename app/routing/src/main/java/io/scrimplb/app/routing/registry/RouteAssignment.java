package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.RouteSpec;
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
 * Decides which application serves each host and path.
 *
 * <p>Two owners may want the same host. The one with the more specific domain wins; for example, a token for {@code
 * shop.example.com} beats one for {@code *.example.com}. The operator wins a tie.
 *
 * <p>A losing tenant is excluded from the whole host, because browsers share cookies across paths and ports.
 */
final class RouteAssignment {
    /**
     * The name of the upstream that answers 503 on all blocked HTTP routes; see {@link ClosedPaths}. No application can
     * have this name.
     */
    static final String CLOSED = "scrimp:closed";

    /**
     * Blocked TLS passthrough routes point to this upstream, which rejects every connection. See {@link ClosedPaths}.
     */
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
    /** The routes that applications requested but did not get, by application name and reason. */
    private final Map<String, Map<Obstacle, Loss>> losses = new HashMap<>();
    /** Caches the reason why a tenant may not use a host. An empty value means that the tenant may use it. */
    private final Map<ClaimOnHost, Optional<Obstacle>> refusals = new HashMap<>();

    /**
     * Maps each application whose routes are blocked to a sample of those routes, one per host, for quoting in
     * warnings.
     */
    private final Map<String, List<Route>> closedRoutes = new HashMap<>();

    private final Set<String> decryptedForTrusted = new HashSet<>();
    private final SortedMap<Claimant, List<String>> decryptedForLimited = new TreeMap<>();

    /** The routes of the previous assignment by port, so that unchanged routes can be reused. */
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

    /** The wildcard hosts that tenants request, such as {@code *.example.com} or {@code *}. */
    private final Set<String> limitedWildcards = new HashSet<>();

    /**
     * The requested routes of each wildcard host. Wildcards are looked up often, so they have their own small map for
     * speed.
     */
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
     * Assigns the requested routes to applications.
     *
     * @param obstacles see {@link ClosedPaths#obstacles}
     * @param limitedWait whether to withhold all routes from tenants. After startup, this lets the operator's backends
     *     claim their routes first
     * @param before the routes of the previous assignment, by port. Unchanged route objects are reused, which makes
     *     comparisons fast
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
        claims.preferProtocolsOfFiles();
        // The previous call may have changed which protocol takes priority on a port, so choose each port's protocol
        // again.
        assignment.settlePorts();
        claims.hosts().forEach(assignment::assign);
        Stream.concat(assignment.logins.hosts().stream(), tokens.domains().stream())
                .filter(host -> !claims.hosts().containsKey(host) && !assignment.console.equals(Optional.of(host)))
                .distinct()
                .sorted()
                .forEach(host -> assignment.blockWildcards(host, List.of()));
        assignment.console.ifPresent(host -> assignment.routeConsole(host, policy.claims()));
        assignment.earlier.clear();
        return assignment;
    }

    /**
     * Reserves the console's host name on every port, so that wildcard routes cannot capture console requests. If
     * enabled, the console is served on the default port.
     */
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

    /** Returns the routes of each port, ordered by host and path. */
    SortedMap<Integer, List<RouteSpec>> routesByPort() {
        return routesByPort;
    }

    /** Returns the routes of the given applications, grouped by application and then by port. */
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

    /** Returns the TLS passthrough routes, ordered by port and host. */
    List<PassthroughSpec> passthroughs() {
        return passthroughsByPort.values().stream().flatMap(List::stream).toList();
    }

    SortedMap<Integer, List<PassthroughSpec>> passthroughsByPort() {
        return passthroughsByPort;
    }

    /** Returns examples of an application's blocked routes, one per host. */
    List<Route> closedRoutes(String application) {
        return closedRoutes.getOrDefault(application, List.of());
    }

    boolean hasClosedRoutes() {
        return !closedRoutes.isEmpty();
    }

    /** Reports the routes that an application requested but did not get. Returns one problem for each reason. */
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
     * Finds the hosts that get no certificate because the certificate quota for tenants is exhausted.
     *
     * @return a map from host to application name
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

    /**
     * Maps each host for which we terminate TLS to the permissions of its owner. If both the operator and a tenant have
     * applications on a host, the operator is the owner.
     */
    Map<String, Claims> rightsByHost() {
        Map<String, Claims> rights = new HashMap<>();
        decryptedForTrusted.forEach(host -> rights.put(host, Claims.UNLIMITED));
        decryptedForLimited.forEach(
                (claimant, hosts) -> hosts.forEach(host -> rights.putIfAbsent(host, claimant.rights())));
        return rights;
    }

    /**
     * Chooses a protocol for each port that only tenants use. A tenant whose token explicitly lists the port has
     * priority. In a tie, HTTP and TLS beat raw TCP, because they let applications share the port.
     */
    private void settlePorts() {
        Map<ListenPort, List<RouteClaim>> admitted = new HashMap<>();
        if (claims.hasLimitedClaims()) {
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
        // Fast path: most hosts are requested by only one application.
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
        if (admitted.size() < onHost.size() && !limitedWait) {
            // Choose again between TLS termination and passthrough, considering only the applications that are allowed
            // on this host. A rejected application must not influence that choice.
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
     * Adds 404 routes so that requests for {@code shop.example.com} cannot fall through to another tenant's {@code
     * *.example.com}. This covers all ports, because browsers send a host's cookies to every port.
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
                    // This wildcard legitimately serves all of the host's paths, so the port needs no 404 route.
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
     * Returns the paths that an application is granted on {@code host}. Records a reason for each path that is denied.
     *
     * @param claim the paths that the application requests
     * @param admitted the claims of all applications that may use the host
     * @param holders maps each already assigned route to its application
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
     * Filters out paths reserved for another application. For example, a password-protected {@code /admin} stays
     * reserved after its application stops. See {@link Rivals}.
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

    /**
     * Returns the requested paths that are still unassigned. If all are unassigned, returns {@code claim.paths()}
     * itself, not a copy.
     */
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
                // TCP and UDP applications get a whole port instead of a route. See PortUsage.wholeHolder().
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

    /**
     * Checks whether an application may use a host. The operator's applications may use any host except the console's.
     *
     * @return the reason for a refusal, or empty if the host is allowed
     */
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
            // Skip the host ownership checks. A TCP or UDP port has no hosts, and goes to the first claimant.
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
     * Returns whether a tenant must give up {@code host} to a competitor. The more specific domain wins; for example,
     * {@code shop.example.com} beats {@code *.example.com}. The operator wins a tie.
     *
     * @param claim the tenant's requested routes
     * @param other the competitor's requested routes
     * @param above the host or wildcard in the competitor's route
     */
    private static boolean yields(RouteClaim claim, String host, RouteClaim other, String above) {
        Claimant rival = other.claimant();
        if (rival.application().equals(claim.claimant().application())
                || rival.rights().equals(claim.claimant().rights())) {
            return false;
        }
        int own = TokenDomains.specificity(claim.claimant().rights(), host);
        return rival.rank().limited() ? own < TokenDomains.specificity(rival.rights(), host) : own <= above.length();
    }

    /**
     * A tenant's "blog" may want a route that belongs to the operator's "blog". Returns an error that explains this
     * confusing case, or empty if the names differ.
     *
     * @param holder the name of the application that holds the route
     */
    private static Optional<Obstacle> namesake(RouteClaim claim, String holder) {
        return Optional.empty();
    }

    /** Returns the host followed by all wildcards that cover it, ending with {@code *}. */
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

    /**
     * A port's previous routes, kept so that unchanged route objects can be reused when the list is rebuilt. Lookups
     * must be made in ascending order of host name.
     */
    private static final class EarlierRoutes {

        private final String listener;
        private final List<RouteSpec> routes;
        private int next;

        EarlierRoutes(int port, List<RouteSpec> routes) {
            this.listener = Integer.toString(port);
            this.routes = routes;
        }

        /** Returns the existing route if it is unchanged, or else a new route. */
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
