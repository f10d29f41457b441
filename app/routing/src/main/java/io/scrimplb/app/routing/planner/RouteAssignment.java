package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.planner.RegistryProblem.Obstacle;
import io.scrimplb.membership.Claims;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives each route to the application that comes first in {@link Candidate#ORDER}, and closes the routes that must not
 * fall through.
 */
final class RouteAssignment {

    private record Site(int port, String host) {}

    private final RegistryPolicy policy;
    private final ListenerTlsPolicy tls;
    private final Guards guards;
    private final Findings findings;

    private final Map<Route, MergedApplication> served = new HashMap<>();
    private final Map<String, List<Route>> byApplication = new HashMap<>();

    /** The routes that answer 503, each with the name of the application that they are closed for. */
    private final SortedMap<Route, String> closed = new TreeMap<>(Route.ORDER);

    /** The routes that a guard keeps from an application, each with the definition of that application. */
    private final Map<Route, Candidate> heldBack = new TreeMap<>(Route.ORDER);

    /** The served routes that have lost protection: for some paths, or to a redirect. */
    private final SortedMap<Route, Guards.Requirement> lacking = new TreeMap<>(Route.ORDER);

    /** The rules that close the paths whose protection is lost, by the name of their application. */
    private final Map<String, List<AccessRule>> closedPaths = new HashMap<>();

    /** The guarded routes that no application serves with their protection. */
    private final SortedMap<Route, Guards.Requirement> unserved = new TreeMap<>(Route.ORDER);

    /** The routes that are closed because their definitions are refused. */
    private final Set<Route> invalid = new HashSet<>();

    /** The served applications that rewrite paths, by host and name. */
    private final Map<String, Map<String, MergedApplication>> rewriting = new HashMap<>();

    // The first route of a port, or of a host on a port, decides its protocol.
    private final Map<ListenPort, Route> firstOnPort = new HashMap<>();
    private final Map<Site, Route> firstOnSite = new HashMap<>();

    RouteAssignment(RegistryPolicy policy, Guards guards, Findings findings) {
        this.policy = policy;
        this.tls = policy.claims().tls();
        this.guards = guards;
        this.findings = findings;
    }

    void assign(Collection<MergedApplication> applications) {
        List<MergedApplication> ordered = new ArrayList<>(applications);
        ordered.sort(
                Comparator.comparingInt(this::turnOfProtocol).thenComparing(MergedApplication::first, Candidate.ORDER));
        Set<String> absent = ordered.stream()
                .filter(application -> application.first().source().isAbsent()
                        || application.first().isDormant())
                .map(MergedApplication::name)
                .collect(Collectors.toSet());
        for (MergedApplication application : ordered) {
            Candidate first = application.first();
            List<Route> won = new ArrayList<>();
            Map<Obstacle, List<Route>> lost = new LinkedHashMap<>();
            for (Route route : first.routes()) {
                Optional<Obstacle> obstacle = reservation(route)
                        .or(() -> entryBefore(first, route))
                        .or(() -> rival(route))
                        .or(() -> login(application, route))
                        .or(() -> guard(first, route));
                if (obstacle.isPresent()) {
                    lost.computeIfAbsent(obstacle.get(), key -> new ArrayList<>())
                            .add(route);
                } else {
                    won.add(route);
                    served.put(route, application);
                    occupy(route);
                    guards.loss(first, route).ifPresent(required -> lacking.put(route, required));
                    guards.recordServed(route, application, absent);
                }
            }
            byApplication.put(application.name(), List.copyOf(won));
            if (!first.isDormant()) {
                lost.forEach((obstacle, routes) -> findings.add(application, obstacle.toProblem(routes)));
            }
        }
        served.forEach((route, application) -> {
            if (application.rewritesPaths()) {
                rewriting.computeIfAbsent(route.host(), host -> new HashMap<>()).put(application.name(), application);
            }
        });
    }

    /**
     * Records the guarded routes whose server another application reaches through a rewrite. A definition that is held
     * back names that server too. Call this after {@link #assign}.
     */
    void recordSharedServers(List<Candidate> accepted) {
        served.forEach((route, application) -> {
            if (application.first().isProtected() && isReachedByRewrite(route, application.members())) {
                guards.recordSharedServer(route);
            }
        });
        for (Candidate candidate : accepted) {
            for (Route route : candidate.routes()) {
                if (guards.obstacle(candidate, route).isPresent() && isReachedByRewrite(route, List.of(candidate))) {
                    guards.recordSharedServer(route);
                }
            }
        }
    }

    private boolean isReachedByRewrite(Route route, List<Candidate> definitions) {
        return rewritingBeside(route)
                .anyMatch(other -> other.sharesServerWith(definitions)
                        && !other.name().equals(definitions.get(0).name()));
    }

    /** Returns the applications that rewrite paths on a host that the route also serves. */
    Stream<MergedApplication> rewritingBeside(Route route) {
        Stream<String> covered = route.host().startsWith("*")
                ? rewriting.keySet().stream().filter(host -> Claims.covers(route.host(), host))
                : Stream.empty();
        return Stream.concat(covering(route.host()).stream(), covered)
                .flatMap(host -> rewriting.getOrDefault(host, Map.of()).values().stream());
    }

    /** Returns whether the access filters of a route must also apply to rewritten requests; see {@link Guard#sharesServer}. */
    boolean sharesServer(Route route) {
        return guards.sharesServer(route);
    }

    /**
     * Protocols that can share a port come before those that cannot. UDP is last, because HTTP/3 may need its port.
     * An application that is only remembered yields its port to any other that uses TCP.
     */
    private int turnOfProtocol(MergedApplication application) {
        Route route = application.first().routes().get(0);
        return switch (route.kind()) {
            case HTTP -> application.first().isRemembered() ? 3 : 0;
            case PASSTHROUGH -> tls.terminates(route.port()) ? 0 : 1;
            case TCP -> 2;
            case UDP -> 4;
        };
    }

    private void occupy(Route route) {
        firstOnPort.putIfAbsent(ListenPort.of(route), route);
        firstOnSite.putIfAbsent(new Site(route.port(), route.host()), route);
    }

    /** Returns why the load balancer needs a route for itself. */
    private Optional<Obstacle> reservation(Route route) {
        if (policy.claims().consoleDomain().filter(route.host()::equals).isPresent()) {
            return Optional.of(RegistryProblem.ROUTE_OF_CONSOLE.obstacle());
        }
        if (policy.forwarding()
                .nameServer()
                .filter(server -> occupies(server, route.port()))
                .isPresent()) {
            return Optional.of(RegistryProblem.PORT_RESERVED_FOR_DNS.obstacle());
        }
        if (policy.claims().isHttpOnly(ListenPort.of(route)) && !canShare(route, Route.Kind.HTTP)) {
            return Optional.of(RegistryProblem.PORT_RESERVED_FOR_HTTP.obstacle(arg("port", route.port())));
        }
        if (route.kind() == Route.Kind.UDP && tls.http3() && usesTls(route.port())) {
            return Optional.of(RegistryProblem.PORT_RESERVED_FOR_HTTP3.obstacle());
        }
        return Optional.empty();
    }

    private boolean occupies(InetSocketAddress server, int port) {
        InetAddress other = server.getAddress();
        return server.getPort() == port
                && policy.forwarding().listenAddresses().stream()
                        .anyMatch(own -> own.isAnyLocalAddress() || other.isAnyLocalAddress() || own.equals(other));
    }

    /** Returns the operator's entry that keeps a route from a container. It is often left over after the container has moved. */
    private Optional<Obstacle> entryBefore(Candidate candidate, Route route) {
        MergedApplication holder = served.get(route);
        if (holder == null || !candidate.application().isContainer()) {
            return Optional.empty();
        }
        return holder.first()
                .adviceOnReplacing(candidate)
                .map(removal -> RegistryProblem.ROUTE_TAKEN_BY_ENTRY.obstacle(
                        arg("holder", holder.name()), arg("removal", removal)));
    }

    /** Returns which earlier application has the route, or uses its port or host for another protocol. */
    private Optional<Obstacle> rival(Route route) {
        Route onPort = firstOnPort.get(ListenPort.of(route));
        if (onPort != null && !canShare(route, onPort.kind())) {
            String protocol = onPort.kind() == Route.Kind.PASSTHROUGH
                    ? "TLS"
                    : onPort.kind().name();
            return Optional.of(RegistryProblem.PORT_TAKEN.obstacle(
                    arg("port", ListenPort.of(route)), arg("holder", holder(onPort)), arg("protocol", protocol)));
        }
        Route onSite = firstOnSite.get(new Site(route.port(), route.host()));
        if (onSite != null && onSite.kind() != route.kind() && !route.kind().takesWholePort()) {
            RegistryProblem code = onSite.kind() == Route.Kind.HTTP
                    ? RegistryProblem.HOST_SERVED_BY_HTTP
                    : RegistryProblem.HOST_PASSED_THROUGH;
            return Optional.of(code.obstacle(arg("holder", holder(onSite))));
        }
        return served.containsKey(route)
                ? Optional.of(RegistryProblem.ROUTE_TAKEN.obstacle(arg("holder", holder(route))))
                : Optional.empty();
    }

    private boolean canShare(Route route, Route.Kind other) {
        return !route.kind().takesWholePort()
                && !other.takesWholePort()
                && (route.kind() == other || tls.terminates(route.port()));
    }

    private String holder(Route route) {
        MergedApplication application = served.get(route);
        return application != null ? application.name() : Objects.requireNonNull(closed.get(route));
    }

    /** Keeps a limited credential from the paths below a login service's route, such as {@code /oauth2/callback}. */
    private Optional<Obstacle> login(MergedApplication application, Route route) {
        if (!application.isLimited()) {
            return Optional.empty();
        }
        return fallback(route)
                .map(MergedApplication::name)
                .filter(name -> policy.forwarding().logins().stream().anyMatch(login -> login.isServedBy(name)))
                .map(name -> RegistryProblem.ROUTE_OF_LOGIN.obstacle(arg("holder", name)));
    }

    private Optional<Obstacle> guard(Candidate candidate, Route route) {
        Optional<Guards.Requirement> requirement = guards.obstacle(candidate, route);
        requirement.ifPresent(required -> heldBack.putIfAbsent(route, candidate));
        return requirement.map(required -> RegistryProblem.ROUTE_PROTECTED.obstacle(
                arg("guarded", required.route().equals(route) ? "that route" : tls.url(required.route())),
                arg("holder", required.application()),
                arg("protection", required.protection()),
                arg("offered", ProtectionText.of(candidate.offer().protections())),
                arg("advice", guards.adviceOnAge(candidate, route)),
                arg("remedy", ProtectionText.wayOut(candidate.definition(), required.lost(), tls.url(route)))));
    }

    /** Closes the paths whose protection a served application has lost, and returns the applications that change. */
    List<MergedApplication> closePaths() {
        Map<String, Map<Restriction, List<Route>>> lost = new TreeMap<>();
        lacking.forEach((route, required) -> {
            MergedApplication application = Objects.requireNonNull(served.get(route));
            if (application.first().onlyRedirects()) {
                unserved.put(route, required);
                return;
            }
            Map<Restriction, List<Route>> routes =
                    lost.computeIfAbsent(application.name(), name -> new LinkedHashMap<>());
            if (routes.isEmpty()) {
                reportClosedPaths(application, required);
            }
            required.lost()
                    .forEach(entry -> routes.computeIfAbsent(entry.restriction(), first -> new ArrayList<>())
                            .add(route));
        });
        List<MergedApplication> changed = new ArrayList<>();
        lost.forEach((name, restrictions) -> {
            List<AccessRule> rules = new ArrayList<>();
            restrictions.forEach((restriction, routes) -> {
                List<String> hosts = routes.stream().map(Route::host).distinct().toList();
                AccessRule.closing(restriction, name, Optional.of(routes.get(0)))
                        .within(Conditions.of(hosts.size() == hostsOf(name).size() ? List.of() : hosts, List.of()))
                        .forEach(rules::add);
            });
            closedPaths.put(name, rules);
            MergedApplication application =
                    Objects.requireNonNull(served.get(routesOf(name).get(0)));
            changed.add(application.withFilters(Stream.concat(
                            rules.stream().map(AccessRule::filter), application.first().settings().filters().stream())
                    .toList()));
        });
        return changed;
    }

    private void reportClosedPaths(MergedApplication application, Guards.Requirement required) {
        Candidate first = application.first();
        String url = tls.url(required.route());
        List<String> paths = required.lost().stream()
                .flatMap(entry -> entry.coverage().names().stream())
                .distinct()
                .toList();
        findings.add(
                application,
                RegistryProblem.PATHS_CLOSED.of(
                        arg("paths", Findings.listed(paths)),
                        arg("url", url),
                        arg("protection", required.protection()),
                        arg("advice", guards.adviceOnAge(first, required.route())),
                        arg("remedy", ProtectionText.wayOut(first.definition(), required.lost(), url))));
    }

    List<AccessRule> closedPathsOf(String application) {
        return closedPaths.getOrDefault(application, List.of());
    }

    SortedMap<Route, Guards.Requirement> lacking() {
        return lacking;
    }

    /** Closes the routes of refused definitions and of guards, unless they are served. Call this after {@link #assign}. */
    void close(List<Admission.Refusal> refusals) {
        for (Admission.Refusal refusal : refusals) {
            refusal.routes()
                    .forEach(route ->
                            close(route, refusal.definition().application().name()));
        }
        invalid.addAll(closed.keySet());

        for (Route route : guards.routes().stream()
                .filter(guarded -> !served.containsKey(guarded))
                .toList()) {
            boolean wanted = heldBack.containsKey(route) || invalid.contains(route);
            boolean covered = !wanted
                    && fallback(route)
                            .filter(covering -> guards.passToCovering(route, covering))
                            .isPresent();
            if (!covered) {
                unserved.put(route, guards.requirement(route));
            }
            // A guard alone opens no port.
            if (!covered && (wanted || isOpen(ListenPort.of(route)))) {
                close(route, guards.of(route).application());
            }
        }

        // A definition can also be held back on a route that has no guard, by those of its other routes.
        heldBack.forEach((route, candidate) -> {
            if (!served.containsKey(route) && guards.rivals(route).findAny().isEmpty()) {
                guards.loss(candidate, route).ifPresent(required -> unserved.putIfAbsent(route, required));
                close(route, candidate.name());
            }
        });

        closed.forEach((route, name) -> {
            if (!heldBack.containsKey(route)) {
                fallback(route)
                        .ifPresent(other ->
                                findings.add(closedFinding(route, name, other.name(), invalid.contains(route))));
            }
            if (sharesServer(route)) {
                rewritingBeside(route)
                        .filter(other -> !other.name().equals(name))
                        .forEach(other -> findings.add(RegistryProblem.CLOSED_BEHIND_REWRITE.about(
                                other.name(), arg("url", tls.url(route)), arg("holder", name))));
            }
        });
        closeLoginHosts();
    }

    private Problem closedFinding(Route route, String name, String other, boolean invalid) {
        String url = tls.url(route);
        return invalid
                ? RegistryProblem.CLOSED_DEFINITION_INVALID.about(name, arg("url", url), arg("other", other))
                : RegistryProblem.CLOSED_APPLICATION_GONE.about(
                        name,
                        arg("url", url),
                        arg("protection", guards.requirement(route).protection()),
                        arg("other", other));
    }

    /** Keeps the wildcards of limited credentials from receiving the requests of a login service. */
    private void closeLoginHosts() {
        for (LoginConfig login : policy.forwarding().logins()) {
            served.forEach((route, application) -> {
                if (route.host().startsWith("*") && application.isLimited()) {
                    login.hosts().stream()
                            .filter(host -> Claims.covers(route.host(), host))
                            .forEach(host -> closeLoginHost(
                                    new Route(route.kind(), route.port(), host, "/"), login, application));
                }
            });
        }
    }

    private void closeLoginHost(Route route, LoginConfig login, MergedApplication limited) {
        close(route, login.name());
        if (closed.containsKey(route)) {
            findings.add(RegistryProblem.LOGIN_HOST_CLOSED.about(
                    login.name(), arg("host", route.host()), arg("other", limited.name())));
        }
    }

    private void close(Route route, String name) {
        if (!route.kind().takesWholePort()
                && reservation(route).isEmpty()
                && rival(route).isEmpty()) {
            closed.putIfAbsent(route, name);
            occupy(route);
        }
    }

    /** Returns the application to which the proxy would send the traffic of a route that nobody has. */
    Optional<MergedApplication> fallback(Route route) {
        return enclosing(route).stream()
                .map(served::get)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /** Returns a route followed by all that would get its requests in its absence, in the order of the proxy. */
    static List<Route> enclosing(Route route) {
        List<Route> routes = new ArrayList<>();
        for (String host : covering(route.host())) {
            prefixes(route.path()).forEach(path -> routes.add(new Route(route.kind(), route.port(), host, path)));
        }
        return routes;
    }

    /** Returns the route with the last segment of its path removed, or empty if that path is {@code /}. */
    static Optional<Route> parent(Route route) {
        return prefixes(route.path()).stream()
                .skip(1)
                .findFirst()
                .map(path -> new Route(route.kind(), route.port(), route.host(), path));
    }

    /** Returns the path followed by its shorter prefixes, ending with {@code /}. */
    private static List<String> prefixes(String path) {
        List<String> prefixes = new ArrayList<>();
        for (int end = path.length(); end > 1; end = path.lastIndexOf('/', end - 1)) {
            prefixes.add(path.substring(0, end));
        }
        prefixes.add("/");
        return prefixes;
    }

    /** Returns the host followed by all wildcards that cover it, ending with {@code *}. */
    static Set<String> covering(String host) {
        Set<String> hosts = new LinkedHashSet<>();
        hosts.add(host);
        for (int dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) {
            hosts.add("*" + host.substring(dot));
        }
        hosts.add(Claims.ANY_DOMAIN);
        return hosts;
    }

    /** Returns the files and documents among the candidates that are older than their guards. */
    List<OutdatedDefinition> outdated(List<Candidate> candidates) {
        Set<Origin.Kind> editable = Set.of(Origin.Kind.FILE, Origin.Kind.DOCUMENT);
        List<OutdatedDefinition> found = new ArrayList<>();
        for (Candidate candidate : candidates) {
            if (editable.contains(candidate.application().origin().kind())) {
                candidate
                        .routes()
                        .forEach(route -> guards.outdated(candidate, route)
                                .forEach(required -> found.add(new OutdatedDefinition(
                                        candidate.definition(), route, tls.url(route), required))));
            }
        }
        return found;
    }

    private boolean isOpen(ListenPort port) {
        return firstOnPort.containsKey(port) || policy.claims().isHttpOnly(port);
    }

    /** Returns whether a TCP port is open for HTTPS or TLS passthrough. */
    boolean usesTls(int port) {
        Route first = firstOnPort.get(ListenPort.tcp(port));
        Route.Kind kind = first == null ? Route.Kind.HTTP : first.kind();
        return kind == Route.Kind.PASSTHROUGH
                || (kind == Route.Kind.HTTP && isOpen(ListenPort.tcp(port)) && tls.terminates(port));
    }

    Map<Route, MergedApplication> served() {
        return served;
    }

    SortedMap<Route, Guards.Requirement> unserved() {
        return unserved;
    }

    /** Replaces an application by a copy with other filters. */
    void replace(MergedApplication application) {
        routesOf(application.name()).forEach(route -> served.put(route, application));
    }

    SortedMap<Route, String> closed() {
        return closed;
    }

    boolean isInvalid(Route route) {
        return invalid.contains(route);
    }

    Map<Route, Candidate> heldBack() {
        return heldBack;
    }

    /** Returns the routes that an application has won, in the order of its definition. */
    List<Route> routesOf(String application) {
        return byApplication.getOrDefault(application, List.of());
    }

    Set<String> hostsOf(String application) {
        return routesOf(application).stream().map(Route::host).collect(Collectors.toSet());
    }
}
