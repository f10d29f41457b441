package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Keeps applications from ports that the load balancer needs itself: those of its name server, and the UDP ports of HTTP/3. */
record ReservedPorts(ClaimTable claims, RegistryPolicy policy) {
    /** Why no application may have all of a port. The use of the TCP ports has to be settled. */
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

    /** Why a tenant may not open an https listener: it would take the UDP port from somebody with a better right to it. */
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
