package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.process.PortOwner;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Checks whether {@code auth} can be bypassed, and whether passwords are sent in clear text. Stateless. */
final class AuthCheck {

    static final String NAME = "auth";

    private AuthCheck() {}

    /**
     * Runs the check on a load balancer.
     *
     * @param listensEverywhere tests whether the program at a local address listens on all interfaces
     */
    static List<Problem> run(ProxySpec spec, Predicate<InetSocketAddress> listensEverywhere) {
        Map<String, Set<String>> hosts = spec.routes().stream()
                .collect(Collectors.groupingBy(
                        RouteSpec::upstream, Collectors.mapping(RouteSpec::host, Collectors.toSet())));
        Map<Boolean, List<UpstreamSpec>> byAuth = spec.upstreams().stream()
                .collect(Collectors.partitioningBy(upstream ->
                        AuthSpec.protects(upstream.filters(), hosts.getOrDefault(upstream.name(), Set.of()))));
        List<UpstreamSpec> guarded = byAuth.getOrDefault(true, List.of());
        Set<Problem> warnings = new LinkedHashSet<>();
        for (UpstreamSpec upstream : guarded) {
            for (EndpointSpec endpoint : upstream.endpoints()) {
                InetSocketAddress address = endpoint.address();
                byAuth.getOrDefault(false, List.of()).stream()
                        .filter(other -> other.endpoints().stream()
                                .anyMatch(candidate -> candidate.address().equals(address)))
                        .filter(other -> !isProtectedPathOf(spec, upstream.name(), other.name()))
                        .forEach(other -> warnings.add(DoctorFinding.AUTH_SHARED_ENDPOINT.of(
                                arg("application", upstream.name()), arg("other", other.name()))));
                if (TunnelAddress.is(address.getAddress()) || endpoint.child().isPresent()) {
                    continue;
                }
                if (!PrivateAddresses.isPrivate(address.getAddress())) {
                    warnings.add(DoctorFinding.AUTH_PUBLIC_ENDPOINT.of(
                            arg("application", upstream.name()), arg("address", AddressText.of(address))));
                } else if (address.getAddress().isLoopbackAddress() && listensEverywhere.test(address)) {
                    warnings.add(DoctorFinding.AUTH_OPEN_PORT.of(
                            arg("application", upstream.name()), arg("port", address.getPort())));
                }
            }
            clearTextPort(spec, upstream.name())
                    .ifPresent(port -> warnings.add(
                            DoctorFinding.AUTH_CLEAR_TEXT.of(arg("application", upstream.name()), arg("port", port))));
        }
        return warnings.isEmpty() && !guarded.isEmpty()
                ? List.of(DoctorFinding.AUTH_ENFORCED.of())
                : List.copyOf(warnings);
    }

    /** Returns whether an application has a path on every domain of a site. The proxy protects that path for both. */
    private static boolean isProtectedPathOf(ProxySpec spec, String application, String site) {
        List<RouteSpec> paths = routesOf(spec, application).stream()
                .filter(route -> !route.pathPrefixes().contains("/"))
                .toList();
        Predicate<RouteSpec> hasPath = route -> paths.stream()
                .anyMatch(path ->
                        path.listener().equals(route.listener()) && path.host().equals(route.host()));
        List<RouteSpec> open = routesOf(spec, site);
        return !open.isEmpty() && open.stream().allMatch(hasPath);
    }

    private static List<RouteSpec> routesOf(ProxySpec spec, String application) {
        return spec.routes().stream()
                .filter(route -> route.upstream().equals(application))
                .toList();
    }

    /**
     * Finds a port on which clients reach the application without TLS. If trusted proxies are configured, a plain HTTP
     * listener does not count, because clients may be using TLS to a proxy in front of it.
     */
    private static Optional<String> clearTextPort(ProxySpec spec, String application) {
        Set<String> unencrypted = spec.listeners().stream()
                .filter(listener -> listener instanceof HttpListenerSpec http
                        && !http.tls()
                        && http.redirectPort().isEmpty()
                        && spec.trustedProxies().isEmpty())
                .map(ListenerSpec::name)
                .collect(Collectors.toSet());
        return spec.routes().stream()
                .filter(route -> route.upstream().equals(application)
                        && (route.plain() || unencrypted.contains(route.listener())))
                .map(RouteSpec::listener)
                .findFirst();
    }

    /**
     * Warns about a backend's applications that require a login but listen on all interfaces. Clients could bypass the
     * login by connecting directly. Auth filters configured on the load balancer are not visible to this check.
     */
    static List<Problem> run(List<Application> applications, IntPredicate isOpen) {
        return applications.stream()
                .filter(application -> application.hasPort()
                        && application.host() == null
                        && AuthSpec.isAmong(application.options().settings().filters())
                        && isOpen.test(application.applicationPort()))
                .map(application -> DoctorFinding.AUTH_OPEN_PORT.of(
                        arg("application", application.name()), arg("port", application.applicationPort())))
                .toList();
    }

    /**
     * Returns whether another program exposes {@code port} on all interfaces, letting clients bypass the load
     * balancer's authentication. Scrimp LB's own application ports are safe, because they admit only load balancers.
     */
    static boolean listensEverywhere(int port) {
        return SocketTable.tcpListeners(port).stream()
                .anyMatch(socket -> socket.local().getAddress().isAnyLocalAddress() && !PortOwner.isOwn(socket));
    }
}
