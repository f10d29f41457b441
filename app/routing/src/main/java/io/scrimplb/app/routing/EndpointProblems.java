package io.scrimplb.app.routing;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.PortWatch;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.Prober;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Builds the problem reports that explain why an endpoint is failing and how to fix it. Stateless. */
public final class EndpointProblems {
    /**
     * The key under which a problem names its endpoint. The value starts out as an address and is later replaced with a
     * display name.
     */
    public static final String ENDPOINT = "endpoint";

    private EndpointProblems() {}

    /** Returns the endpoint failures that the proxy has detected, keyed by {@code "application address"}. */
    public static Map<String, Problem> causes(ProxyEngine proxy) {
        Map<String, Problem> causes = causes(proxy.refusedEndpoints(), proxy.failing(), proxy.unhealthy());
        proxy.failedToStart()
                .forEach(endpoint -> causes.put(
                        endpoint.application() + ' ' + endpoint.address(),
                        RoutingProblem.ENDPOINT_NOT_STARTED.about(
                                endpoint.application(), arg("endpoint", endpoint.address()))));
        return causes;
    }

    /**
     * Returns a warning for each endpoint that has sent bytes beyond the end of a response. Such an endpoint still gets
     * requests.
     */
    public static List<Problem> surplus(ProxyEngine proxy) {
        return proxy.sendingSurplus().stream().map(EndpointProblems::surplus).toList();
    }

    private static Problem surplus(Endpoint endpoint) {
        return RoutingProblem.ENDPOINT_SENDS_SURPLUS
                .about(
                        endpoint.key().upstream(),
                        arg("endpoint", Endpoint.label(endpoint.address())),
                        arg("minutes", EndpointState.SURPLUS_MEMORY.toMinutes()))
                .withKey(endpoint.shown());
    }

    /**
     * Returns one problem for each endpoint in the arguments, keyed by application and address. If an endpoint appears
     * in several arguments, {@code refused} takes precedence, followed by {@code unhealthy}.
     */
    static Map<String, Problem> causes(
            Map<String, Set<String>> refused, List<FailingEndpoint> failing, List<UnhealthyEndpoint> unhealthy) {
        Map<String, Problem> causes = new HashMap<>();
        for (FailingEndpoint endpoint : failing) {
            causes.put(endpoint.application() + ' ' + endpoint.address(), cause(endpoint));
        }
        for (UnhealthyEndpoint endpoint : unhealthy) {
            RoutingProblem code =
                    endpoint.used() ? RoutingProblem.ALL_ENDPOINTS_UNHEALTHY : RoutingProblem.ENDPOINT_UNHEALTHY;
            causes.put(
                    endpoint.application() + ' ' + endpoint.address(),
                    code.about(
                            endpoint.application(),
                            arg("endpoint", endpoint.address()),
                            arg("error", endpoint.reason())));
        }
        refused.forEach((application, addresses) -> addresses.forEach(address -> causes.put(
                application + ' ' + address,
                RoutingProblem.ENDPOINT_IS_ADMIN_ADDRESS.about(application, arg("endpoint", address)))));
        return causes;
    }

    /**
     * Returns the problem for an unresponsive port that a {@link PortWatch} has detected.
     *
     * @param here whether the application runs on the machine that probed the port
     */
    public static Problem cause(
            String application, String label, PortWatch.Silence silence, InetSocketAddress address, boolean here) {
        String host = address.getAddress().getHostAddress();
        if (silence.instead().isPresent()) {
            return RoutingProblem.WRONG_LISTEN_ADDRESS.about(
                    application,
                    arg("endpoint", label),
                    arg("address", host),
                    arg("actual", silence.instead().get().getHostAddress()));
        }
        return unreachable(application, label, address, here, silence.result() == Prober.Result.REFUSED);
    }

    /**
     * Returns the problem to report for an unreachable endpoint.
     *
     * @param here true if the caller knows that the application runs on this machine; if false, this is inferred from
     *     the address
     * @param refused true if the connection was actively refused, rather than dropped by a packet filter
     */
    public static Problem unreachable(
            String application, String label, InetSocketAddress address, boolean here, boolean refused) {
        InetAddress host = address.getAddress();
        if (ContainerBridges.IS_BRIDGED && !TunnelAddress.is(host) && PortWatch.isLocal(host)) {
            return RoutingProblem.PORT_CLOSED_IN_OWN_CONTAINER.about(application, arg("port", address.getPort()));
        }
        // For a local or tunnelled application, just report the closed port. The hint about listening only on 127.0.0.1
        // is useful only for remote applications.
        if (here || TunnelAddress.is(host) || PortWatch.isLocal(host)) {
            return RoutingProblem.PORT_CLOSED.about(application, arg("endpoint", label));
        }
        return refused
                ? RoutingProblem.REMOTE_PORT_CLOSED.about(
                        application, arg("endpoint", label), arg("address", host.getHostAddress()))
                : RoutingProblem.ENDPOINT_UNREACHABLE.about(
                        application,
                        arg("endpoint", label),
                        arg("address", host.getHostAddress()),
                        arg("port", address.getPort()));
    }

    /**
     * Returns why a new target is refused if it is a port of this process's own container at which nothing listens.
     * Users write {@code localhost} and mean the host. Reads the socket table.
     */
    public static Optional<String> refusalInContainer(Application target) {
        if (!ContainerBridges.IS_BRIDGED || !target.hasPort() || target.local().isPresent()) {
            return Optional.empty();
        }
        String host = target.host();
        boolean isOwn = host == null
                ? target.endpoint() == null
                : NetworkTypes.isLoopback(host)
                        || IpLiteral.parse(host)
                                .filter(InetAddress::isAnyLocalAddress)
                                .isPresent();
        if (!isOwn || SocketTable.hasListener(new InetSocketAddress(target.applicationPort()), target.protocol())) {
            return Optional.empty();
        }
        Problem problem =
                RoutingProblem.PORT_CLOSED_IN_OWN_CONTAINER.about(target.name(), arg("port", target.applicationPort()));
        return Optional.of(problem.message() + " " + problem.hint());
    }

    /** Returns whether the problem is a failure to connect to an endpoint. */
    public static boolean isUnreachable(Problem cause) {
        return Stream.of(
                        RoutingProblem.PORT_CLOSED,
                        RoutingProblem.PORT_CLOSED_IN_OWN_CONTAINER,
                        RoutingProblem.REMOTE_PORT_CLOSED,
                        RoutingProblem.ENDPOINT_UNREACHABLE,
                        RoutingProblem.WRONG_LISTEN_ADDRESS)
                .anyMatch(cause::is);
    }

    /**
     * Why an endpoint is ejected or unhealthy.
     *
     * @param unreachable whether the endpoint was ejected because it cannot be reached
     */
    public record Reason(String text, boolean unreachable) {
        /**
         * Returns the reason as text. An unreachable UDP endpoint gets its own wording, because the usual text talks
         * of connections.
         */
        public String describe(boolean udp) {
            return udp && unreachable ? "takes no datagrams" : text;
        }
    }

    /** Returns the reasons why endpoints are ejected or unhealthy, keyed by {@code "application address"}. */
    public static Map<String, Reason> reasons(ProxyEngine proxy) {
        Map<String, Reason> reasons = new HashMap<>();
        for (FailingEndpoint endpoint : proxy.failing()) {
            reasons.put(
                    endpoint.application() + ' ' + endpoint.address(),
                    new Reason(endpoint.reason().description(), endpoint.reason() == EjectionReason.UNREACHABLE));
        }
        for (UnhealthyEndpoint endpoint : proxy.unhealthy()) {
            reasons.put(
                    endpoint.application() + ' ' + endpoint.address(),
                    new Reason("fails its health check: " + endpoint.reason(), false));
        }
        proxy.failedToStart()
                .forEach(endpoint -> reasons.put(
                        endpoint.application() + ' ' + endpoint.address(), new Reason(endpoint.reason(), false)));
        return reasons;
    }

    private static Problem cause(FailingEndpoint endpoint) {
        String application = endpoint.application();
        String address = endpoint.address();
        return switch (endpoint.reason()) {
            case UNREACHABLE -> unreachable(application, address, endpoint.socketAddress(), false, false);
            case HANDSHAKE -> RoutingProblem.ENDPOINT_HANDSHAKE_FAILED.about(application, arg("endpoint", address));
            case SILENT -> RoutingProblem.ENDPOINT_NOT_RESPONDING.about(application, arg("endpoint", address));
            case CLOSING -> RoutingProblem.ENDPOINT_CLOSES_CONNECTIONS.about(application, arg("endpoint", address));
            case ERRORS -> RoutingProblem.ENDPOINT_RETURNS_ERRORS.about(application, arg("endpoint", address));
        };
    }
}
