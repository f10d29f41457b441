package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/** Where a backend finds its applications: for its tunnels, and for its own checks. Thread-safe. */
public final class ApplicationAddresses {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();
    private static final InetAddress LOOPBACK6 = IpLiteral.parse("::1").orElseThrow();

    /** A tunnel names a host by so many bits of a hash. */
    private static final int HOST_NUMBER_BITS = 48;

    /**
     * @param ports the plain ones for TCP
     * @param udpPorts the same for UDP
     * @param own the endpoints that have addresses of their own, by what a tunnel asks for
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

    /** Assumed until a view says otherwise, so that the first announcement is right where it matters. */
    private volatile boolean besideLoadBalancer = true;

    private volatile IntPredicate ownPorts = port -> false;
    private volatile Announced announced =
            new Announced(List.of(LOOPBACK), Set.of(), Set.of(), Map.of(), Instant.now());

    /**
     * @param configured {@code advertise-address}
     * @param admin this backend's admin address, which asks for no token on loopback and so is never offered
     */
    public ApplicationAddresses(
            Role role, Optional<InetAddress> configured, Supplier<Optional<InetSocketAddress>> admin) {
        this.role = role;
        this.configured = configured;
        this.admin = admin;
    }

    /**
     * Takes what the backend offers now.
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
     * The number by which a tunnel names the host of an endpoint; 0 for the backend itself. It depends on nothing else that is announced. And
     * a load balancer that has not heard of a change cannot reach another container that has got the same address.
     */
    static long hostNumber(Application application) {
        if (application.host() == null) {
            return 0;
        }
        String text = application.endpointName() + ' ' + application.host() + ' ' + application.applicationPort();
        return ByteBuffer.wrap(JdkCrypto.sha256(text.getBytes(StandardCharsets.UTF_8)))
                        .getLong()
                >>> (Long.SIZE - HOST_NUMBER_BITS);
    }

    /** Sets the ports at which this process serves applications itself. They are on loopback, wherever the others are. */
    public void ownPorts(IntPredicate these) {
        ownPorts = these;
    }

    /** Takes the addresses of the load balancers. Returns whether applications have to be looked for elsewhere now. */
    public boolean loadBalancersAt(Set<InetAddress> addresses) {
        boolean before = besideLoadBalancer;
        if (role == Role.BACKEND && !addresses.isEmpty()) {
            besideLoadBalancer = addresses.stream().anyMatch(HostAddresses::isLocal)
                    || configured.filter(addresses::contains).isPresent();
        }
        return before != besideLoadBalancer;
    }

    /** Whether a load balancer connects to the applications itself, so that it has to know at which address of this machine each one listens. */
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
            // The own address first, which load balancers on other machines can reach too.
            case OFF ->
                besideLoadBalancer && !elsewhere && !current.isLoopbackAddress()
                        ? List.of(current, LOOPBACK, LOOPBACK6)
                        : List.of(current);
            case ON -> configured.map(List::of).orElse(List.of(LOOPBACK, LOOPBACK6));
            case AUTO ->
                configured
                        .filter(other -> PrivateAddresses.isPrivate(other) && !HostAddresses.isLocal(other))
                        .map(List::of)
                        // The own address first, so that both ways lead to the same application. But never that of a
                        // NAT.
                        .orElseGet(() -> List.of(
                                HostAddresses.isLocal(current) ? current : PrivateAddresses.firstPrivate(),
                                LOOPBACK,
                                LOOPBACK6));
        };
    }

    /** The addresses at which an endpoint may listen, in the order of trying. Never empty. */
    public List<InetSocketAddress> of(Application application) {
        int port = application.applicationPort();
        String host = application.host();
        return host == null
                ? (application.protocol().usesTcp() ? of(port) : at(announced.hosts(), port))
                : List.of(new InetSocketAddress(IpLiteral.parse(host).orElseThrow(), port));
    }

    /** Where a tunnel leads. Empty for everything that is not announced now. */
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

    /** The same for a plain port. */
    public List<InetSocketAddress> of(int port) {
        return at(ownPorts.test(port) ? List.of(LOOPBACK) : announced.hosts(), port);
    }

    private static List<InetSocketAddress> at(List<InetAddress> hosts, int port) {
        return hosts.stream()
                .distinct()
                .map(host -> new InetSocketAddress(host, port))
                .toList();
    }

    /** Whether a tunnel may lead to a TCP port. */
    boolean offers(int port) {
        return ownPorts.test(port) || (announced.ports().contains(port) && !isAdminPort(port));
    }

    Optional<InetSocketAddress> admin() {
        return admin.get();
    }

    private boolean isAdminPort(int port) {
        return admin.get().filter(address -> address.getPort() == port).isPresent();
    }

    /** Announced ports to which no tunnel leads. */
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
