package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.filter.SharedServer;
import io.scrimplb.proxy.filter.TemporaryRedirect;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Turns assigned routes into the proxy's listeners and route tables, sorted by port, host and path. */
final class Listeners {

    private static final UpstreamSpec CLOSED = UpstreamSpec.local("scrimp:closed", ClosedFilter.DEFINITION_GONE);
    private static final UpstreamSpec CLOSED_SERVER =
            UpstreamSpec.local("scrimp:closed-server", ClosedFilter.DEFINITION_GONE, new SharedServer());
    private static final UpstreamSpec CLOSED_TLS = new UpstreamSpec(
                    "scrimp:closed-tls", BalancePolicy.ROUND_ROBIN, List.of(), ConnectionSpec.of(EndpointProtocol.RAW))
            .with(QueueSpec.DEFAULT.withoutWaiting())
            .with(ClosedFilter.DEFINITION_GONE);

    private static final FilterSpec UNKNOWN_PROTECTION =
            new ClosedFilter("this load balancer does not have all settings of its cluster");

    /** @param plain whether the route is served, and not redirected, on the port that redirects to HTTPS */
    private record Target(String upstream, boolean plain) {}

    private static final int HTTP_PORT = 80;

    private final RegistryPolicy policy;
    private final ClaimPolicy claims;
    private final ListenerTlsPolicy tls;
    private final TlsMaterial material;
    private final RouteAssignment assignment;
    private final Findings findings;
    private final SortedMap<ListenPort, ListenerSpec> listeners = new TreeMap<>();
    private final SortedMap<Route, Target> routes = new TreeMap<>(Route.ORDER);
    private final Map<Route, Target> localHttps;

    Listeners(PlanSettings settings, RouteAssignment assignment, Findings findings) {
        this.policy = settings.policy();
        this.claims = policy.claims();
        this.tls = claims.tls();
        this.material = settings.material();
        this.assignment = assignment;
        this.findings = findings;

        openHttp(claims.defaultListenPort());
        assignment.served().forEach((route, application) -> add(route, application.name()));
        assignment
                .closed()
                .keySet()
                .forEach(route -> add(route, closedUpstream(route).name()));
        claims.consoleDomain().ifPresent(this::addConsole);
        tls.redirectPort().stream().filter(tls::redirects).forEach(this::addRedirectPort);
        reportUselessPlainHttp();

        localHttps = findLocalHttps();
        if (material.localRootPublished() && !localHttps.isEmpty()) {
            listeners.put(ListenPort.tcp(tls.httpsPort()), httpListener(tls.httpsPort(), true));
            routes.putAll(localHttps);
            redirectLocalLogins(claims.defaultListenPort());
        }
    }

    private UpstreamSpec closedUpstream(Route route) {
        if (route.kind() != Route.Kind.HTTP) {
            return CLOSED_TLS;
        }
        return assignment.sharesServer(route) ? CLOSED_SERVER : CLOSED;
    }

    /** Sends the clients of local names to HTTPS if they must log in. The port serves its other routes as before. */
    private void redirectLocalLogins(int port) {
        SortedMap<Route, Target> onPort = at(port);
        // The other routes of such a host ask for the password too, at other spellings of the protected path.
        Set<String> hosts = onPort.keySet().stream()
                .filter(route -> mayRedirect(route) && hasLogin(route))
                .map(Route::host)
                .collect(Collectors.toSet());
        if (isEncrypted(port) || hosts.isEmpty()) {
            return;
        }
        onPort.forEach((route, target) -> routes.put(
                route, new Target(target.upstream(), !(hosts.contains(route.host()) && mayRedirect(route)))));
        listeners.put(
                ListenPort.tcp(port),
                new HttpListenerSpec(
                        Integer.toString(port),
                        bindAddresses(port),
                        false,
                        OptionalInt.of(tls.httpsPort()),
                        false,
                        Optional.empty()));
    }

    private boolean mayRedirect(Route route) {
        MergedApplication application = assignment.served().get(route);
        Target copy = localHttps.get(route.withPort(tls.httpsPort()));
        return application != null
                && copy != null
                && !copy.upstream().equals(RouteSpec.NOBODY)
                && !wantsPlainHttp(application.first().settings());
    }

    private boolean hasLogin(Route route) {
        MergedApplication application = assignment.served().get(route);
        return application != null
                && AuthSpec.protects(application.first().settings().filters(), List.of(route.host()));
    }

    private void add(Route route, String upstream) {
        ListenPort port = ListenPort.of(route);
        switch (route.kind()) {
            case TCP ->
                listeners.put(
                        port,
                        new TcpListenerSpec(port.toString(), bindAddresses(route.port()), upstream, Optional.empty()));
            case UDP ->
                listeners.put(
                        port,
                        new UdpListenerSpec(port.toString(), bindAddresses(route.port()), upstream, Optional.empty()));
            case HTTP, PASSTHROUGH -> {
                openHttp(route.port());
                routes.put(route, new Target(upstream, tls.redirects(route.port())));
            }
        }
    }

    private void openHttp(int port) {
        listeners.computeIfAbsent(ListenPort.tcp(port), absent -> httpListener(port, assignment.usesTls(port)));
    }

    private ListenerSpec httpListener(int port, boolean encrypted) {
        OptionalInt redirectTo = tls.redirects(port) ? OptionalInt.of(tls.httpsPort()) : OptionalInt.empty();
        return new HttpListenerSpec(
                Integer.toString(port), bindAddresses(port), encrypted, redirectTo, true, Optional.empty());
    }

    private List<InetSocketAddress> bindAddresses(int port) {
        return policy.forwarding().addressesOf(port);
    }

    private static Route root(int port, String host) {
        return new Route(Route.Kind.HTTP, port, host, "/");
    }

    /** Returns a copy of the routes of one port. */
    private SortedMap<Route, Target> at(int port) {
        return new TreeMap<>(routes.subMap(root(port, ""), root(port + 1, "")));
    }

    /** Takes the console's host on every port, because browsers would send its cookie to a wildcard on any of them. */
    private void addConsole(String host) {
        for (int port : routes.keySet().stream().map(Route::port).distinct().toList()) {
            routes.put(root(port, host), new Target(RouteSpec.NOBODY, false));
        }
        if (claims.servesConsole()) {
            add(root(claims.defaultListenPort(), host), RoutingHints.CONSOLE_UPSTREAM);
        }
    }

    /**
     * Opens the port that redirects to HTTPS. If it treats any request differently, it needs all routes of the HTTPS
     * port. Otherwise a {@code /} with {@code plain-http} would receive the requests for another application's {@code
     * /admin}.
     */
    private void addRedirectPort(int port) {
        openHttp(port);
        boolean needsRoutes = !at(port).isEmpty()
                || !policy.forwarding().trustedProxies().isEmpty()
                || assignment.served().values().stream()
                        .flatMap(application -> application.first().settings().filters().stream())
                        .anyMatch(filter -> filter instanceof TemporaryRedirect || filter.equals(PlainHttp.WANTED));
        if (!needsRoutes) {
            return;
        }
        at(tls.httpsPort()).forEach((route, target) -> {
            if (route.kind() == Route.Kind.HTTP) {
                MergedApplication application = assignment.served().get(route);
                routes.putIfAbsent(
                        route.withPort(port),
                        new Target(target.upstream(), application != null && grantPlainHttp(application, port)));
            } else {
                routes.putIfAbsent(root(port, route.host()), new Target(RouteSpec.NOBODY, false));
            }
        });
    }

    private boolean grantPlainHttp(MergedApplication application, int port) {
        boolean wanted = wantsPlainHttp(application.first().settings());
        if (wanted && !application.allowsPort(port)) {
            findings.add(application, RegistryProblem.PLAIN_HTTP_NOT_IN_TOKEN.of(arg("port", port)));
            return false;
        }
        return wanted;
    }

    private static boolean wantsPlainHttp(ApplicationSettings settings) {
        return settings.filters().contains(PlainHttp.WANTED);
    }

    private void reportUselessPlainHttp() {
        if (!tls.on() || wantsPlainHttp(claims.defaults().settings())) {
            return;
        }
        assignment.served().forEach((route, application) -> {
            if (tls.terminates(route.port())
                    && wantsPlainHttp(application.first().settings())) {
                if (tls.redirectPort().stream().noneMatch(tls::redirects)) {
                    findings.add(application, RegistryProblem.PLAIN_HTTP_WITHOUT_REDIRECT.of());
                } else if (route.port() != tls.httpsPort()) {
                    findings.add(
                            application, RegistryProblem.PLAIN_HTTP_ON_OTHER_PORT.of(arg("port", tls.httpsPort())));
                }
            }
        });
    }

    /**
     * Returns copies of the routes of local names for the HTTPS port, if the local CA is the only source of
     * certificates. Applications that ask for the HTTPS port themselves take precedence over a copy.
     */
    private Map<Route, Target> findLocalHttps() {
        int port = tls.httpsPort();
        boolean available = port != claims.defaultListenPort()
                && !tls.plainPorts().contains(port)
                && (!listeners.containsKey(ListenPort.tcp(port)) || isEncrypted(port))
                && !(tls.http3() && listeners.containsKey(new ListenPort(port, true)));
        if (tls.on() || !available) {
            return Map.of();
        }
        Set<String> taken = at(port).keySet().stream().map(Route::host).collect(Collectors.toSet());
        Map<Route, Target> copies = new HashMap<>();
        at(claims.defaultListenPort()).forEach((route, target) -> {
            String host = route.host();
            // If a host is left out, so are the wildcards that cover it. They would receive its protected paths.
            if (CertificateNames.isLocal(host)
                    && taken.stream().noneMatch(other -> Claims.covers(host, other) || Claims.covers(other, host))) {
                MergedApplication application = assignment.served().get(route);
                boolean allowed = application == null || application.allowsPort(port);
                copies.put(route.withPort(port), allowed ? target : new Target(RouteSpec.NOBODY, false));
            }
        });
        return copies.values().stream().allMatch(target -> target.upstream().equals(RouteSpec.NOBODY))
                ? Map.of()
                : copies;
    }

    /** Returns the routes of an application's local names on the HTTPS port, which need a published local CA. */
    List<Route> localHttpsOf(String application) {
        return localHttps.entrySet().stream()
                .filter(copy -> copy.getValue().upstream().equals(application))
                .map(Map.Entry::getKey)
                .sorted(Route.ORDER)
                .toList();
    }

    /**
     * Returns the application that answers a URL, after any redirect to HTTPS. Local names count as if the root of their
     * CA had been fetched.
     *
     * @param port empty for the standard port of the scheme, or the one that this load balancer uses in its place
     */
    Optional<String> applicationAt(boolean https, String host, OptionalInt port, String path) {
        int number = port.orElseGet(() -> standardPort(https));
        if (!https && isEncrypted(number)) {
            return Optional.empty();
        }
        Map<Route, Target> table = https && !isEncrypted(number) ? localHttps : routes;
        Optional<Target> target = RouteAssignment.enclosing(new Route(Route.Kind.HTTP, number, host, path)).stream()
                .map(table::get)
                .filter(Objects::nonNull)
                .findFirst();
        return !https && tls.redirects(number) && target.filter(Target::plain).isEmpty()
                ? applicationAt(true, host, OptionalInt.of(tls.httpsPort()), path)
                : target.map(Target::upstream);
    }

    private int standardPort(boolean https) {
        int standard = https ? ListenerTlsPolicy.HTTPS_PORT : HTTP_PORT;
        if (listeners.containsKey(ListenPort.tcp(standard))) {
            return standard;
        }
        if (https) {
            return tls.httpsPort();
        }
        return tls.on() ? tls.redirectPort().orElse(standard) : claims.defaultListenPort();
    }

    boolean isEncrypted(int port) {
        return listeners.get(ListenPort.tcp(port)) instanceof HttpListenerSpec http && http.tls();
    }

    /** Returns the listener that occupies a port. With HTTP/3, an HTTPS listener also occupies the UDP port. */
    Optional<ListenerSpec> find(ListenPort port) {
        return Optional.ofNullable(
                listeners.get(tls.http3() && isEncrypted(port.number()) ? ListenPort.tcp(port.number()) : port));
    }

    /** See {@link Plan#certificateHosts}. */
    Map<String, Claims> certificateHosts() {
        Map<String, Claims> hosts = new HashMap<>();
        routes.forEach((route, target) -> {
            Route asked = localHttps.containsKey(route) ? route.withPort(claims.defaultListenPort()) : route;
            MergedApplication application = assignment.served().get(asked);
            Candidate owner = application != null
                    ? application.first()
                    : assignment.heldBack().get(asked);
            if (owner != null
                    && route.kind() == Route.Kind.HTTP
                    && isEncrypted(route.port())
                    && !target.upstream().equals(RouteSpec.NOBODY)) {
                String wildcard = CertificateNames.wildcard(route.host());
                boolean covered =
                        owner.settings().wildcards().contains(wildcard) && !CertificateNames.isLocal(wildcard);
                String name = covered ? wildcard : route.host();
                hosts.merge(
                        name,
                        owner.source().isLimited() ? owner.source().claims() : Claims.UNLIMITED,
                        (first, next) -> next.unlimited() || !first.allowsDomain(name) ? next : first);
            }
        });
        if (claims.servesConsole()) {
            hosts.put(claims.consoleDomain().orElseThrow(), Claims.UNLIMITED);
        }
        hosts.remove(Claims.ANY_DOMAIN);
        return hosts;
    }

    /**
     * Returns the complete spec, with revision 0.
     *
     * @param lacksProtection tests whether the upstream with a given name must answer 503
     */
    ProxySpec toSpec(List<UpstreamSpec> ofApplications, Predicate<String> lacksProtection) {
        List<UpstreamSpec> upstreams = new ArrayList<>(ofApplications);
        if (claims.servesConsole()) {
            upstreams.add(consoleUpstream());
        } else {
            claims.consoleDomain()
                    .ifPresent(domain -> findings.add(RegistryProblem.CONSOLE_NEEDS_HTTPS
                            .of(arg("domain", domain))
                            .withCause(whyHttpsIsOff())));
        }
        upstreams.replaceAll(upstream ->
                lacksProtection.test(upstream.name()) ? upstream.withOnly(List.of(UNKNOWN_PROTECTION)) : upstream);
        assignment.closed().keySet().stream()
                .map(this::closedUpstream)
                .distinct()
                .forEach(upstreams::add);
        boolean anyEncrypted = listeners.keySet().stream().anyMatch(port -> isEncrypted(port.number()));
        if (tls.http3() && !anyEncrypted) {
            findings.add(RegistryProblem.HTTP3_NEEDS_HTTPS.of().withCause(whyHttpsIsOff()));
        }
        List<CertificateSpec> certificates = new ArrayList<>(material.certificates());
        if (anyEncrypted && certificates.isEmpty()) {
            reportSelfSigned();
        }
        if (anyEncrypted && !material.hasDefault()) {
            certificates.add(0, material.fallback().get());
        }
        certificates.addAll(material.local());

        RegistryPolicy.Forwarding forwarding = policy.forwarding();
        return new ProxySpec(
                0,
                List.copyOf(listeners.values()),
                httpRoutes(),
                upstreams,
                new TlsSpec(certificates, passthroughs(), material.challenges(), tls.http2(), tls.http3()),
                forwarding.limits(),
                forwarding.timeouts(),
                forwarding.trustedProxies(),
                forwarding.identity());
    }

    private List<RouteSpec> httpRoutes() {
        record Group(int port, String host, Target target) {}
        Map<Group, List<String>> paths = new LinkedHashMap<>();
        routes.forEach((route, target) -> {
            if (route.kind() == Route.Kind.HTTP) {
                paths.computeIfAbsent(new Group(route.port(), route.host(), target), absent -> new ArrayList<>())
                        .add(route.path());
            }
        });
        List<RouteSpec> specs = new ArrayList<>();
        paths.forEach((group, prefixes) -> specs.add(new RouteSpec(
                Integer.toString(group.port()),
                group.host(),
                prefixes,
                group.target().upstream(),
                group.target().plain())));
        return specs;
    }

    private List<PassthroughSpec> passthroughs() {
        List<PassthroughSpec> specs = new ArrayList<>();
        routes.forEach((route, target) -> {
            if (route.kind() == Route.Kind.PASSTHROUGH) {
                specs.add(new PassthroughSpec(Integer.toString(route.port()), route.host(), target.upstream()));
            }
        });
        return specs;
    }

    /** Of the default filters, the console inherits only {@code allow} and {@code deny}. */
    private UpstreamSpec consoleUpstream() {
        return UpstreamSpec.local(
                RoutingHints.CONSOLE_UPSTREAM,
                claims.defaults().settings().filters().stream()
                        .filter(filter -> filter.unconditional() instanceof AllowSpec
                                || filter.unconditional() instanceof DenySpec)
                        .toArray(FilterSpec[]::new));
    }

    private Problem whyHttpsIsOff() {
        return tls.on()
                ? RegistryProblem.HTTPS_PORT_IS_PLAIN.of(arg("port", claims.defaultListenPort()))
                : RegistryProblem.HTTPS_NOT_CONFIGURED.of();
    }

    private void reportSelfSigned() {
        RegistryProblem code =
                tls.on() ? RegistryProblem.CERTIFICATE_NOT_READY : RegistryProblem.CERTIFICATE_NOT_CONFIGURED;
        routes.keySet().stream()
                .filter(route -> route.kind() == Route.Kind.HTTP
                        && isEncrypted(route.port())
                        && !CertificateNames.isLocal(route.host()))
                .map(route -> Integer.toString(route.port()))
                .distinct()
                .forEach(listener -> findings.add(code.about(listener).withKey(listener)));
    }
}
