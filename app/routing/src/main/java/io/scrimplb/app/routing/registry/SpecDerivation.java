package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the spec from the assigned routes: listeners by port, routes by port, host and path, upstreams by name,
 * endpoints by member and address. The order does not depend on the order of events.
 */
final class SpecDerivation {
    private static final Comparator<EndpointSpec> ENDPOINT_ORDER = Comparator.comparing(EndpointSpec::member)
            .thenComparing(endpoint -> endpoint.address().toString());

    /** The check of an application that sets {@code "health": {}}. */
    private static final Optional<HealthCheckSpec> CONNECT = ApplicationDefaults.BUILT_IN
            .with("{\"health\": {}}", refusal -> {})
            .flatMap(settings -> settings.health().check());

    /** The upstreams of {@link ClosedPaths}. */
    private static final List<UpstreamSpec> CLOSED = List.of(
            UpstreamSpec.local(
                    RouteAssignment.CLOSED, new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, "this path is closed\n")),
            new UpstreamSpec(
                            RouteAssignment.CLOSED_TLS,
                            BalancePolicy.ROUND_ROBIN,
                            List.of(),
                            ConnectionSpec.of(EndpointProtocol.RAW))
                    .with(QueueSpec.DEFAULT.withoutWaiting()));

    private final RegistryPolicy policy;
    private final OperatorDecisions decisions;
    private final EndpointAddressRules addresses;

    SpecDerivation(RegistryPolicy policy, OperatorDecisions decisions, EndpointAddressRules addresses) {
        this.policy = policy;
        this.decisions = decisions;
        this.addresses = addresses;
    }

    /**
     * @param ports use of each port
     * @param suspected handles of suspected members
     * @param leaving handles of members that are about to leave
     * @param material certificates for TLS listeners
     * @param findings endpoints that are left out are added here
     */
    ProxySpec derive(
            RouteAssignment assignment,
            Map<ListenPort, PortUsage> ports,
            ApplicationTable table,
            Set<String> suspected,
            Set<String> leaving,
            TlsMaterial material,
            List<ProblemFinder.Finding> findings) {
        SortedMap<ListenPort, ListenerSpec> listeners = new TreeMap<>();
        List<RouteSpec> routes = new ArrayList<>();
        Map<String, RegisteredApplication> applications = table.applications();
        ListenerTlsPolicy tls = policy.claims().tls();
        RegistryPolicy.Forwarding forwarding = policy.forwarding();
        int defaultPort = policy.claims().defaultListenPort();
        listeners.put(ListenPort.tcp(defaultPort), httpListener(defaultPort, tls.terminates(defaultPort)));
        tls.redirectPort().stream()
                .filter(tls::redirects)
                .forEach(port -> listeners.put(ListenPort.tcp(port), redirect(port)));
        ports.forEach((port, usage) -> usage.wholeHolder().ifPresent(holder -> {
            InetSocketAddress at = bindAddress(port.number());
            listeners.put(
                    port,
                    port.udp()
                            ? new UdpListenerSpec(port.toString(), at, holder)
                            : new TcpListenerSpec(port.toString(), at, holder));
        }));
        assignment.routesByPort().forEach((port, ofPort) -> {
            if (!tls.redirects(port)) {
                routes.addAll(ofPort);
            }

            open(port, ports, listeners);
        });
        routes.addAll(new RedirectPortRoutes(policy, assignment, applications, findings).derive());
        for (PassthroughSpec passed : assignment.passthroughs()) {

            open(Integer.parseInt(passed.listener()), ports, listeners);
        }
        table.deriveIn(new Derived.Surroundings(
                listeners, suspected, leaving, decisions.members(), decisions.maintenanceEnd()));

        List<UpstreamSpec> upstreams = new ArrayList<>(applications.size());
        applications.values().forEach(application -> {
            Derived derived = application.derived();
            if (derived.upstream == null && !application.routes().isEmpty()) {
                List<ProblemFinder.Finding> found = new ArrayList<>();
                UpstreamSpec spec =
                        upstream(application, application.routes().hosts(), suspected, leaving, listeners, found);
                derived.upstream = new Derived.Upstream(spec, List.copyOf(found));
            }
            if (derived.upstream != null) {
                upstreams.add(derived.upstream.spec());
                derived.upstream.findings().forEach(findings::add);
            }
        });
        if (!forwarding.logins().isEmpty()
                || upstreams.stream().anyMatch(one -> !one.filters().isEmpty() && AuthSpec.isAmong(one.filters()))) {
            new AuthBinding(policy, applications, findings).bind(upstreams);
        }
        addConsole(upstreams, findings);
        if (assignment.hasClosedRoutes()) {
            upstreams.addAll(CLOSED);
        }
        if (tls.http3() && encryptedListeners(listeners.values()).isEmpty()) {
            findings.add(new ProblemFinder.Finding(
                    new Subject("http3", ""), "is not served, because it needs HTTPS: " + howToGetHttps()));
        }
        List<CertificateSpec> certificates = certificates(listeners.values(), routes, material, findings);
        return new ProxySpec(
                0,
                List.copyOf(listeners.values()),
                routes,
                upstreams,
                new TlsSpec(certificates, assignment.passthroughs(), material.challenges(), tls.http2(), tls.http3()),
                forwarding.limits(),
                forwarding.timeouts(),
                forwarding.trustedProxies(),
                forwarding.identity());
    }

    /** Of the filters for all applications, only those that keep networks out apply to the console. */
    private void addConsole(List<UpstreamSpec> upstreams, List<ProblemFinder.Finding> findings) {
        ClaimPolicy claims = policy.claims();
        if (claims.servesConsole()) {
            upstreams.add(UpstreamSpec.local(
                    RoutingHints.CONSOLE_UPSTREAM,
                    claims.defaults().settings().filters().stream()
                            .filter(one ->
                                    one.unconditional() instanceof AllowSpec || one.unconditional() instanceof DenySpec)
                            .toArray(FilterSpec[]::new)));
        } else {
            claims.consoleDomain()
                    .ifPresent(domain -> findings.add(new ProblemFinder.Finding(
                            new Subject("console", ""),
                            "is not served at " + domain + ", because it needs HTTPS: " + howToGetHttps())));
        }
    }

    private String howToGetHttps() {
        return policy.claims().tls().on()
                ? "take port " + policy.claims().defaultListenPort() + " out of plain-ports"
                : "turn on acme, or set certificates";
    }

    private void open(int port, Map<ListenPort, PortUsage> ports, Map<ListenPort, ListenerSpec> listeners) {
        if (!policy.claims().tls().redirects(port)) {
            listeners.computeIfAbsent(
                    ListenPort.tcp(port),
                    tcp -> httpListener(
                            port, Objects.requireNonNull(ports.get(tcp)).speaksTls()));
        }
    }

    /** The known certificates, or a self-signed one if there is none. */
    private List<CertificateSpec> certificates(
            Collection<ListenerSpec> listeners,
            List<RouteSpec> routes,
            TlsMaterial material,
            List<ProblemFinder.Finding> findings) {
        Set<String> encrypted = encryptedListeners(listeners);
        if (encrypted.isEmpty() || !material.certificates().isEmpty()) {
            return material.certificates();
        }
        routes.stream()
                .map(RouteSpec::listener)
                .filter(encrypted::contains)
                .distinct()
                .forEach(listener -> findings.add(new ProblemFinder.Finding(
                        new Subject("listener", listener),
                        policy.claims().tls().on()
                                ? "no certificate can be used yet, so clients get a self-signed one; see certificates"
                                        + " in the status"
                                : "no certificate is configured, so clients get a self-signed one: set"
                                        + " tls-chain-location and tls-key-location, or acme, or put the port into"
                                        + " plain-ports",
                        null,
                        problem -> problem.called(
                                Problem.SELF_SIGNED + " " + listener, "There is no certificate for HTTPS yet"))));
        return List.of(material.fallback().get());
    }

    /** Names that are decrypted here and may have a certificate. */
    static Set<String> terminatedHosts(ProxySpec spec) {
        Set<String> encrypted = encryptedListeners(spec.listeners());
        Set<String> hosts = new HashSet<>();
        for (RouteSpec route : encrypted.isEmpty() ? List.<RouteSpec>of() : spec.routes()) {
            boolean name = !route.host().equals("*")
                    && !route.host().startsWith("[")
                    && !route.upstream().equals(RouteSpec.NOBODY)
                    && !route.upstream().equals(RouteAssignment.CLOSED);
            if (name && encrypted.contains(route.listener())) {
                hosts.add(route.host());
            }
        }
        return hosts;
    }

    private static Set<String> encryptedListeners(Collection<ListenerSpec> listeners) {
        return listeners.stream()
                .filter(listener -> listener instanceof HttpListenerSpec http && http.tls())
                .map(ListenerSpec::name)
                .collect(Collectors.toSet());
    }

    private ListenerSpec redirect(int port) {
        return new HttpListenerSpec(
                Integer.toString(port),
                bindAddress(port),
                false,
                OptionalInt.of(policy.claims().tls().httpsPort()));
    }

    private ListenerSpec httpListener(int port, boolean tls) {
        return new HttpListenerSpec(Integer.toString(port), bindAddress(port), tls, OptionalInt.empty());
    }

    private InetSocketAddress bindAddress(int port) {
        return new InetSocketAddress(policy.forwarding().listenAddress(), port);
    }

    /** @param hosts hosts whose HTTP requests it gets */
    private UpstreamSpec upstream(
            RegisteredApplication application,
            Set<String> hosts,
            Set<String> suspected,
            Set<String> leaving,
            Map<ListenPort, ListenerSpec> listeners,
            List<ProblemFinder.Finding> findings) {
        ApplicationProtocol protocol = Objects.requireNonNullElse(application.protocol(), ApplicationProtocol.HTTP);
        boolean http = protocol.isHttp();
        Optional<MaintenanceSpec> maintenance = decisions.maintenance(application.name());
        List<EndpointSpec> endpoints = new ArrayList<>();
        List<Offer> serving = application.servingOffers();
        Optional<Offer> decisive = application.decisiveOffer();
        ApplicationSettings settings = decisive.flatMap(offer -> offer.terms().settings())
                .or(() -> policy.claims().defaults().of(application.name(), null, refusal -> {}))
                .orElse(policy.claims().defaults().settings());
        List<FilterSpec> inForce = application
                .filters()
                .orElseGet(() -> ApplicationFilters.remembered(
                        application.lastFilters().orElse(settings.filters()), settings.filters()));
        // A request that waits has passed the filters, so none may wait while they are not known.
        QueueSpec queue = application.lastFilters().isPresent()
                ? settings.queue()
                : settings.queue().withoutWaiting();
        HealthSpec health = health(checked(application, settings.health()), protocol);
        double scale = weightScale(application.name(), serving);
        for (Offer offer : serving) {
            Branch branch = offer.terms().branch();
            // A new release may add a check or move its path. A less trusted member cannot replace the common check.
            Optional<HealthCheckSpec> ownCheck = offer.terms()
                    .settings()
                    .flatMap(own -> health(own.health(), protocol).check())
                    .filter(own -> !offer.isChild() && !health.check().equals(Optional.of(own)))
                    .filter(own -> settings.health().check().isEmpty()
                            || application.mostTrusted().contains(offer));
            for (InetSocketAddress endpoint : offer.endpoints()) {
                ListenerSpec listener = listenerAt(ListenPort.of(endpoint.getPort(), protocol), listeners);
                if (listener != null && addresses.isBoundAt(listener.address(), endpoint)) {
                    // A request would loop until all connections are taken.
                    findings.add(new ProblemFinder.Finding(
                            Subject.application(application.name()),
                            offer.source() + " is reached at port " + endpoint.getPort()
                                    + " of this host, which this load balancer itself listens on; that endpoint is left"
                                    + " out: give the application another port"));
                    continue;
                }
                int weight = decisions.weight(application.name(), offer, endpoint);
                endpoints.add(new EndpointSpec(
                        offer.source(),
                        endpoint,
                        weight == 0 ? 0 : (int) Math.max(1, Math.round(scale * weight)),
                        suspected.contains(offer.source())
                                || (branch != null && branch.state() == Branch.State.DOUBTED),
                        leaving.contains(offer.source()),
                        // Connections that are not HTTP cannot get a message. They are closed at once.
                        !http
                                        && maintenance
                                                .filter(spec -> spec.allowed().isEmpty())
                                                .isPresent()
                                ? AdminState.DISABLED
                                : decisions.state(application.name(), offer, endpoint),
                        offer.terms().version().text(),
                        Optional.ofNullable(branch).map(SpecDerivation::child),
                        ownCheck,
                        offer.terms().endpointName(),
                        offer.terms().content()));
            }
        }
        endpoints.sort(ENDPOINT_ORDER);

        ConnectionTerms terms = decisive.map(offer -> terms(application, offer, hosts, findings))
                .orElse(ConnectionTerms.DEFAULT);
        Optional<String> domain = decisive.flatMap(Offer::firstDomain);
        List<FilterSpec> filters = new ArrayList<>(inForce);
        filters.removeIf(PlainHttp.WANTED::equals);
        if (http) {
            maintenance.ifPresent(spec -> filters.add(afterAccessControl(filters), spec));
        } else {
            // Those of all applications are meant for HTTP. But without "allow" and "deny", everybody would reach the
            // application.
            // Undecrypted TLS keeps "auth" too, or a tenant could skip it by changing the protocol of its site.
            // The proxy refuses to serve one that has other filters left.
            policy.claims().defaults().settings().filters().stream()
                    .filter(common ->
                            !common.judgesConnections() || (protocol.takesWholePort() && AuthSpec.isAuth(common)))
                    .forEach(filters::remove);
            maintenance
                    .filter(spec -> !spec.allowed().isEmpty())
                    .ifPresent(spec -> filters.add(0, new AllowSpec(spec.allowed())));
        }
        terms.hsts().ifPresent(filters::add);
        filters.replaceAll(filter -> filter.map(each -> boundTo(application, each)));
        return new UpstreamSpec(
                application.name(),
                settings.balance(),
                endpoints,
                terms.toSpec(protocol, domain),
                health.with(decisive.map(offer -> site(offer.routes(), listeners))
                                .orElse(SiteSpec.UNKNOWN))
                        .with(decisive.map(offer -> TenantTimeouts.allowed(application.name(), offer, policy, findings))
                                .orElse(health.timeouts())),
                queue,
                filters,
                application.plan().split());
    }

    /** With HTTP/3, an https listener also has the UDP port. */
    private @Nullable ListenerSpec listenerAt(ListenPort port, Map<ListenPort, ListenerSpec> listeners) {
        return policy.claims().tls().http3()
                        && listeners.get(ListenPort.tcp(port.number())) instanceof HttpListenerSpec http
                        && http.tls()
                ? http
                : listeners.get(port);
    }

    /** Adds what a filter has to know of its application. */
    private static FilterSpec boundTo(RegisteredApplication application, FilterSpec filter) {
        if (filter instanceof CompressSpec compress) {
            return compress.of(application.tenant());
        }
        if (filter instanceof RewriteSpec rewrite) {
            return rewrite.orWith(application.paths());
        }
        return filter instanceof RateLimitSpec limit ? limit.of(application.tenant()) : filter;
    }

    private static SiteSpec site(RouteSet routes, Map<ListenPort, ListenerSpec> listeners) {
        boolean secure = listeners.get(routes.listenPort()) instanceof HttpListenerSpec http && http.tls();
        return new SiteSpec(checkedHost(routes.hosts()), routes.port(), secure);
    }

    /** The first exact domain, or else a name that the first wildcard covers. */
    static Optional<String> checkedHost(Collection<String> domains) {
        return domains.stream()
                .filter(host -> !host.startsWith("*") && !host.startsWith("["))
                .findFirst()
                .or(() -> domains.stream()
                        .filter(host -> host.startsWith("*."))
                        .findFirst()
                        .map(host -> "www" + host.substring(1)));
    }

    private static ChildSpec child(Branch branch) {
        return new ChildSpec(branch.endpoints(), branch.path().size(), branch.state() != Branch.State.STOPPED);
    }

    /** The weights of children are sums. All weights shrink alike until the largest one is in the proxy's range. */
    private double weightScale(String application, List<Offer> serving) {
        int largest = OfferValidator.MAX_WEIGHT;
        for (Offer offer : serving) {
            if (offer.isChild() && !offer.endpoints().isEmpty()) {
                largest = Math.max(
                        largest,
                        decisions.weight(application, offer, offer.endpoints().get(0)));
            }
        }
        return (double) OfferValidator.MAX_WEIGHT / largest;
    }

    /** Only checks notice that a server without a backend process has stopped. */
    private static HealthSpec checked(RegisteredApplication application, HealthSpec wanted) {
        boolean needed = wanted.check().isEmpty()
                && application.offersInUse().stream().anyMatch(offer -> LeasedEndpoint.isId(offer.source()));
        return needed ? wanted.with(CONNECT) : wanted;
    }

    /** Applications that do not speak HTTP with the load balancer get checks without a request, and those by UDP get none. */
    static HealthSpec health(HealthSpec wanted, ApplicationProtocol protocol) {
        return wanted.with(wanted.check()
                .filter(check -> protocol.usesTcp())
                .map(check -> new HealthCheckSpec(
                        check.path().filter(path -> protocol.isHttp()),
                        check.host(),
                        check.expectedStatus(),
                        check.interval(),
                        check.timeout(),
                        check.up(),
                        check.down())));
    }

    /**
     * The HSTS header's {@code includeSubDomains} affects all names below a domain. So only the operator and members
     * that may claim all of these names can set it. Not allowed with {@code *}, which would affect every domain.
     */
    private ConnectionTerms terms(
            RegisteredApplication application,
            Offer decisive,
            Set<String> hosts,
            List<ProblemFinder.Finding> findings) {
        ConnectionTerms terms = decisive.terms().connection();
        if (decisive.isStatic()
                || terms.hsts().filter(HstsSpec::includeSubDomains).isEmpty()
                || (!hosts.isEmpty() && hosts.stream().allMatch(host -> mayClaimBelow(host, decisive)))) {
            return terms;
        }
        findings.add(new ProblemFinder.Finding(
                Subject.application(application.name()),
                decisive.source()
                        + " sets include-subdomains of hsts but may not claim all names below the application's"
                        + " domains, so the header is sent without it"));
        return terms.withoutSubdomains();
    }

    private boolean mayClaimBelow(String host, Offer offer) {
        String below = host.startsWith("*.") ? host : "*." + host;
        return !host.equals(Claims.ANY_DOMAIN)
                && policy.claims().allowsDomain(below)
                && offer.rights().allowsDomain(below);
    }

    /** Returns the index after the last filter that controls access. Only clients who may use an application see its maintenance page. */
    private static int afterAccessControl(List<FilterSpec> filters) {
        int index = filters.size();
        while (index > 0 && filters.get(index - 1).protection() != FilterSpec.Protection.ACCESS) {
            index--;
        }
        return index;
    }
}
