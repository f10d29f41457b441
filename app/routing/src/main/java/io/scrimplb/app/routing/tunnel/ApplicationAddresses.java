package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines the addresses at which a backend connects to its applications, for tunnels and local health checks.
 * Thread-safe.
 */
public final class ApplicationAddresses implements LocalEndpoint.Finder {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();
    private static final InetAddress LOOPBACK6 = IpLiteral.parse("::1").orElseThrow();

    /**
     * The destinations in the backend's current announcement.
     *
     * @param ports the announced TCP ports on the backend's host
     * @param udpPorts the announced UDP ports on the backend's host
     * @param own the endpoints with an IP address of their own, such as containers
     */
    private record Announced(
            List<InetAddress> hosts,
            Set<Integer> ports,
            Set<Integer> udpPorts,
            Map<TunnelTarget, Application> own,
            Instant at) {}

    private final Optional<InetAddress> configured;
    private final Supplier<Optional<InetSocketAddress>> admin;
    private final Role role;

    /**
     * Whether a load balancer runs on this machine, and can therefore reach applications that listen only on loopback.
     * Assumed to be true until the load balancers' addresses are known.
     */
    private volatile boolean besideLoadBalancer = true;

    private volatile LocalEndpoint.@Nullable Finder local;
    private volatile Announced announced =
            new Announced(List.of(LOOPBACK), Set.of(), Set.of(), Map.of(), Instant.now());

    /**
     * @param configured the value of {@code advertise-address}
     * @param admin the address of this backend's admin API, which must never be exposed as an application
     */
    public ApplicationAddresses(
            Role role, Optional<InetAddress> configured, Supplier<Optional<InetSocketAddress>> admin) {
        this.role = role;
        this.configured = configured;
        this.admin = admin;
    }

    /**
     * Updates the addresses from the backend's current announcement.
     *
     * @param own this host's address in the cluster
     */
    public void announced(Announcement announcement, InetAddress own) {
        InetAddress current = Optional.ofNullable(announcement.advertiseAddress())
                .flatMap(IpLiteral::parse)
                .orElse(own);
        Set<Integer> ports = new HashSet<>();
        Set<Integer> udpPorts = new HashSet<>();
        Map<TunnelTarget, Application> elsewhere = new HashMap<>();
        for (Application application : announcement.applications()) {
            boolean udp = !application.protocol().usesTcp();
            if (application.hasPort() && application.host() == null) {
                (udp ? udpPorts : ports).add(application.applicationPort());
            } else if (application.hasPort()) {
                elsewhere.putIfAbsent(
                        new TunnelTarget(hostNumber(application), application.applicationPort(), udp), application);
            }
        }
        announced = new Announced(hosts(announcement.tunnel(), current), ports, udpPorts, elsewhere, Instant.now());
    }

    /**
     * Returns the number that identifies an endpoint's host in a tunnel, or 0 for the backend's own host.
     *
     * <p>Its upper half is a hash of the address, by which a load balancer recognizes applications that share a server. Its
     * lower half is a hash of the endpoint's name and address, and of a container's origin. A new container that
     * reuses a name or an address therefore gets a different number, and no requests meant for the old one.
     */
    static long hostNumber(Application application) {
        if (application.host() == null) {
            return 0;
        }
        String text = application.endpointName() + ' ' + application.host() + ' ' + application.applicationPort();
        if (application.isContainer()) {
            text += ' ' + application.origin().id() + ' ' + application.origin().timeMillis();
        }
        boolean ownMachine = IpLiteral.parse(application.host())
                .filter(Set.of(LOOPBACK, LOOPBACK6)::contains)
                .isPresent();
        return (ownMachine ? 0 : hash(application.host())) << TunnelAddress.DEFINITION_BITS | hash(text);
    }

    /** Returns {@link TunnelAddress#DEFINITION_BITS} bits that are not all 0. */
    private static long hash(String text) {
        long bits = ByteBuffer.wrap(Sha256.hash(text)).getLong();
        return Math.max(1, bits >>> (Long.SIZE - TunnelAddress.DEFINITION_BITS));
    }

    /**
     * Sets the lookup for endpoints that are directories or Unix sockets. They have no network address, so each is
     * represented by a stand-in loopback address.
     */
    public void setLocalEndpoints(LocalEndpoint.Finder endpoints) {
        local = endpoints;
    }

    @Override
    public Optional<LocalEndpoint> find(InetSocketAddress address) {
        LocalEndpoint.Finder endpoints = local;
        return endpoints == null ? Optional.empty() : endpoints.find(address);
    }

    private boolean isLocalEndpoint(int port) {
        return find(new InetSocketAddress(LOOPBACK, port)).isPresent();
    }

    /**
     * Records whether any load balancer runs on this machine.
     *
     * @param addresses the addresses of all load balancers
     * @return true if the answer has changed, so that the applications' addresses must be recomputed
     */
    public boolean loadBalancersAt(Set<InetAddress> addresses) {
        boolean before = besideLoadBalancer;
        if (role == Role.BACKEND && !addresses.isEmpty()) {
            besideLoadBalancer = addresses.stream().anyMatch(HostAddresses::isLocal)
                    || configured.filter(addresses::contains).isPresent();
        }
        return before != besideLoadBalancer;
    }

    /**
     * Returns whether a load balancer on this machine connects to the applications without a tunnel. If so, it needs to
     * know which of the machine's addresses each application listens on.
     */
    public boolean areReachedDirectly(TunnelMode mode) {
        return role == Role.LOAD_BALANCER || (mode == TunnelMode.OFF && besideLoadBalancer);
    }

    private List<InetAddress> hosts(TunnelMode mode, InetAddress current) {
        if (role == Role.LOAD_BALANCER) {
            return List.of(
                    LOOPBACK, LOOPBACK6, HostAddresses.isLocal(current) ? current : PrivateAddresses.firstPrivate());
        }
        boolean elsewhere = PrivateAddresses.isPrivate(current) && !HostAddresses.isLocal(current);
        return switch (mode) {
            // Prefer this host's network address to loopback, which load balancers on other machines cannot reach.
            case OFF ->
                besideLoadBalancer && !elsewhere && !current.isLoopbackAddress()
                        ? List.of(current, LOOPBACK, LOOPBACK6)
                        : List.of(current);
            case ON -> configured.map(List::of).orElse(List.of(LOOPBACK, LOOPBACK6));
            case AUTO ->
                configured
                        .filter(other -> PrivateAddresses.isPrivate(other) && !HostAddresses.isLocal(other))
                        .map(List::of)
                        // Look for the application on this host's network address first. On loopback, the same port
                        // might belong to a different program.
                        .orElseGet(() -> List.of(
                                HostAddresses.isLocal(current) ? current : PrivateAddresses.firstPrivate(),
                                LOOPBACK,
                                LOOPBACK6));
        };
    }

    /**
     * Returns the addresses at which an endpoint may be listening, in the order in which to try them. The list is never
     * empty.
     */
    public List<InetSocketAddress> of(Application application) {
        int port = application.applicationPort();
        String host = application.host();
        return host == null
                ? (application.protocol().usesTcp() ? of(port) : at(announced.hosts(), port))
                : List.of(new InetSocketAddress(IpLiteral.parse(host).orElseThrow(), port));
    }

    /**
     * Resolves a requested tunnel target to the addresses to try. Returns an empty list if this backend has not
     * announced the target.
     */
    List<InetSocketAddress> offered(TunnelTarget asked) {
        Announced now = announced;
        int port = asked.port();
        if (asked.host() != 0) {
            Application endpoint = now.own().get(asked);
            return endpoint == null ? List.of() : of(endpoint);
        }
        if (asked.udp()) {
            return now.udpPorts().contains(port) ? at(now.hosts(), port) : List.of();
        }
        return offers(port) ? of(port) : List.of();
    }

    /** Returns the candidate addresses for a TCP port on this backend, in the order in which to try them. */
    public List<InetSocketAddress> of(int port) {
        return at(isLocalEndpoint(port) ? List.of(LOOPBACK) : announced.hosts(), port);
    }

    private static List<InetSocketAddress> at(List<InetAddress> hosts, int port) {
        return hosts.stream()
                .distinct()
                .map(host -> new InetSocketAddress(host, port))
                .toList();
    }

    /** Returns whether a tunnel may connect to a TCP port. */
    boolean offers(int port) {
        return isLocalEndpoint(port) || (announced.ports().contains(port) && !isAdminPort(port));
    }

    Optional<InetSocketAddress> admin() {
        return admin.get();
    }

    private boolean isAdminPort(int port) {
        return admin.get().filter(address -> address.getPort() == port).isPresent();
    }

    /** Reports applications announced on the admin API's port. For security, tunnels never connect to this port. */
    public List<Problem> problems() {
        Announced now = announced;
        return now.ports().stream()
                .filter(this::isAdminPort)
                .map(refused -> RoutingProblem.TUNNEL_TO_ADMIN_PORT
                        .about(String.valueOf(refused))
                        .withSince(now.at()))
                .toList();
    }
}
