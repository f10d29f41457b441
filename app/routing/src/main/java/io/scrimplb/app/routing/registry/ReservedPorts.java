package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Prevents applications from claiming the ports that the load balancer needs for its name server and for HTTP/3. */
record ReservedPorts(ClaimTable claims, RegistryPolicy policy) {
    /**
     * Returns why a port is reserved, or empty if applications may use it. Assign the TCP ports first, because each
     * HTTPS port also reserves a UDP port for HTTP/3.
     */
    Optional<Obstacle> reason(ListenPort port) {
        if (policy.forwarding()
                .nameServer()
                .filter(server -> overlaps(server, port))
                .isPresent()) {
            return Optional.of(RegistryProblem.PORT_RESERVED_FOR_DNS.obstacle());
        }
        PortUsage tcp = claims.ports().get(ListenPort.tcp(port.number()));
        boolean https = port.number() == policy.claims().defaultListenPort()
                ? tls().terminates(port.number())
                : tcp != null && tcp.isInUse() && tcp.speaksTls();
        return port.udp() && tls().http3() && https
                ? Optional.of(RegistryProblem.PORT_RESERVED_FOR_HTTP3.obstacle())
                : Optional.empty();
    }

    /**
     * Refuses a tenant's HTTPS route if HTTP/3 conflicts with a higher-priority UDP application. For example, HTTPS on
     * port 8443 also needs UDP port 8443.
     *
     * @return the reason for the refusal, or empty if the route is allowed
     */
    Optional<Obstacle> refusal(RouteClaim claim) {
        if (!tls().http3()
                || claim.port() == policy.claims().defaultListenPort()
                || !(claim.kind() == Route.Kind.PASSTHROUGH || tls().terminates(claim.port()))) {
            return Optional.empty();
        }
        return claims.at(RouteSet.NO_HOST).stream()
                .filter(other -> other.kind() == Route.Kind.UDP && other.port() == claim.port())
                .map(RouteClaim::claimant)
                .filter(other -> !other.rank().limited()
                        || (other.rights().namesPorts()
                                && !claim.claimant().rights().namesPorts()))
                .findFirst()
                .map(other -> RegistryProblem.PORT_NEEDED_FOR_HTTP3.obstacle(other.application()));
    }

    private boolean overlaps(InetSocketAddress bound, ListenPort port) {
        InetAddress own = policy.forwarding().listenAddress();
        InetAddress other = bound.getAddress();
        return bound.getPort() == port.number()
                && (own.isAnyLocalAddress() || other.isAnyLocalAddress() || own.equals(other));
    }

    private ListenerTlsPolicy tls() {
        return policy.claims().tls();
    }
}
