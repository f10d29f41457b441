package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Derives the spec from the assigned routes. The spec is sorted so that it does not depend on the order of events:
 * listeners by port, routes by port, host and path, upstreams by name, and endpoints by member and address.
 */
final class SpecDerivation {

    /**
     * The upstreams behind blocked routes. One answers HTTP requests with 503, and the other rejects TLS connections.
     * See {@link ClosedPaths}.
     */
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
    private final AssignedRoutes assigned;
    private final RouteAssignment assignment;
    private final Map<String, RegisteredApplication> applications;
    private final ProblemFinder problems;
    private final SortedMap<ListenPort, ListenerSpec> listeners = new TreeMap<>();
    private final List<RouteSpec> routes = new ArrayList<>();

    /**
     * Derives the listeners and the routes. The caller uses them to build the upstreams, and then passes the upstreams
     * to {@link #derive}.
     */
    SpecDerivation(RegistryPolicy policy, AssignedRoutes assigned, ApplicationTable table, ProblemFinder problems) {
        this.problems = problems;
        this.applications = table.applications();
        this.policy = policy;
        this.assigned = assigned;
        this.assignment = assigned.assignment();
        Map<ListenPort, PortUsage> ports = table.claims().ports();
        ListenerTlsPolicy tls = policy.claims().tls();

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

            open(port, ports);
        });
        routes.addAll(new RedirectPortRoutes(policy, assignment, applications, problems).derive());
        for (int port : assignment.passthroughsByPort().keySet()) {

            open(port, ports);
        }
    }

    /**
     * Serves local names over HTTPS as well, if the default port is unencrypted.
     *
     * @return the added routes
     */
    List<RouteSpec> addLocalHttps(ClaimTable claims) {
        List<RouteSpec> added = new LocalHttpsRoutes(policy.claims(), assignment, claims).derive();
        if (!added.isEmpty()) {
            int port = policy.claims().tls().httpsPort();
            listeners.put(ListenPort.tcp(port), httpListener(port, true));
            routes.addAll(added);
        }
        return added;
    }

    Map<ListenPort, ListenerSpec> listeners() {
        return listeners;
    }

    /** @param upstreams the applications' upstreams, sorted by name. This method modifies the list */
    ProxySpec derive(List<UpstreamSpec> upstreams, TlsMaterial material) {

        ListenerTlsPolicy tls = policy.claims().tls();
        RegistryPolicy.Forwarding forwarding = policy.forwarding();
        if (!forwarding.logins().isEmpty()
                || upstreams.stream().anyMatch(one -> !one.filters().isEmpty() && AuthSpec.isAmong(one.filters()))) {
            new AuthBinding(policy, assigned, applications, problems).bind(upstreams);
        }
        addConsole(upstreams);
        if (assignment.hasClosedRoutes()) {
            upstreams.addAll(CLOSED);
        }
        if (tls.http3() && encryptedListeners(listeners.values()).isEmpty()) {
            problems.add(RegistryProblem.HTTP3_NEEDS_HTTPS.of().withCause(whyHttpsIsOff()));
        }
        List<CertificateSpec> certificates = new ArrayList<>(certificates(material));
        certificates.addAll(material.local());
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

    /**
     * Adds the upstream that serves the web console. Of the filters that the operator has configured for all
     * applications, the console inherits only {@code allow} and {@code deny}.
     */
    private void addConsole(List<UpstreamSpec> upstreams) {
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
                    .ifPresent(domain -> problems.add(
                            RegistryProblem.CONSOLE_NEEDS_HTTPS.of(domain).withCause(whyHttpsIsOff())));
        }
    }

    private Problem whyHttpsIsOff() {
        return policy.claims().tls().on()
                ? RegistryProblem.HTTPS_PORT_IS_PLAIN.of(policy.claims().defaultListenPort())
                : RegistryProblem.HTTPS_NOT_CONFIGURED.of();
    }

    private void open(int port, Map<ListenPort, PortUsage> ports) {
        if (!policy.claims().tls().redirects(port)) {
            listeners.computeIfAbsent(
                    ListenPort.tcp(port),
                    tcp -> httpListener(
                            port, Objects.requireNonNull(ports.get(tcp)).speaksTls()));
        }
    }

    /** Returns the certificates from files and ACME, or a self-signed certificate if there are none. */
    private List<CertificateSpec> certificates(TlsMaterial material) {

        Set<String> encrypted = encryptedListeners(listeners.values());
        if (encrypted.isEmpty() || !material.certificates().isEmpty()) {
            return material.certificates();
        }
        RegistryProblem code = policy.claims().tls().on()
                ? RegistryProblem.CERTIFICATE_NOT_READY
                : RegistryProblem.CERTIFICATE_NOT_CONFIGURED;
        routes.stream()
                .filter(route -> !CertificateNames.isLocal(route.host()))
                .map(RouteSpec::listener)
                .filter(encrypted::contains)
                .distinct()
                .forEach(listener -> problems.add(code.about(listener).withKey(listener)));
        return List.of(material.fallback().get());
    }

    /**
     * Returns the host names that this load balancer serves over HTTPS, excluding names that cannot get a certificate.
     */
    static Set<String> terminatedHosts(ProxySpec spec) {
        Set<String> encrypted = encryptedListeners(spec.listeners());
        Set<String> hosts = new HashSet<>();
        for (RouteSpec route : encrypted.isEmpty() ? List.<RouteSpec>of() : spec.routes()) {
            boolean name = !route.host().equals("*")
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
}
