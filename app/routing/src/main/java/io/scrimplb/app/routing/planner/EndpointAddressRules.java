package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Validates the addresses that backends announce, to prevent server-side request forgery (CWE-918). Immutable.
 *
 * <p>The checks rely on the source address of the backend's connection, because anything the backend reports could be
 * false. Host names are rejected because the control thread must not block on DNS.
 *
 * @param local the addresses of this host
 * @param listening the addresses on which clients are served. This host may get them at any moment
 * @param ownPorts this load balancer's internal ports for serving files and Unix sockets. They are off limits to
 *     containers and to backends that use a join token
 */
public record EndpointAddressRules(
        Set<InetAddress> local,
        Set<InetAddress> listening,
        Set<InetSocketAddress> forbidden,
        Set<InetAddress> otherLoadBalancers,
        Set<Integer> ownPorts) {
    /**
     * Cloud metadata services that are not at a link-local address: AWS (IPv6), Google Cloud (IPv6), Azure, Alibaba
     * Cloud and Oracle Cloud. These services hand out credentials.
     */
    private static final Set<InetAddress> METADATA = Set.of(
            literal("fd00:ec2::254"),
            literal("fd20:ce::254"),
            literal("168.63.129.16"),
            literal("100.100.100.200"),
            literal("192.0.0.192"));

    /** The 96-bit prefix of IPv6 addresses that embed an IPv4 address (RFC 6052). */
    private static final byte[] NAT64 = literal("64:ff9b::").getAddress();

    private static final int IPV4_AT_END = 12;
    private static final int IPV4_BYTES = 4;

    /**
     * Returns the addresses of the network interfaces, or an empty set on failure, for example if the process is out of
     * file descriptors. Takes about 100 µs, or longer with many interfaces.
     */
    public static Set<InetAddress> readInterfaces() {
        try {
            // Strip the zone IDs so that addresses can be compared.
            return NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .map(address -> IpLiteral.fromBytes(address.getAddress()))
                    .collect(Collectors.toUnmodifiableSet());
        } catch (SocketException e) {
            return Set.of();
        }
    }

    /** Adds addresses that members must not announce; a wildcard stands for every address of this host. */
    public EndpointAddressRules withForbidden(Set<InetSocketAddress> more) {
        Set<InetSocketAddress> all = new HashSet<>(forbidden);
        all.addAll(more);
        return new EndpointAddressRules(local, listening, all, otherLoadBalancers, ownPorts);
    }

    public EndpointAddressRules withOwnPorts(Set<Integer> ports) {
        return new EndpointAddressRules(local, listening, forbidden, otherLoadBalancers, Set.copyOf(ports));
    }

    public EndpointAddressRules withLocal(Set<InetAddress> addresses) {
        return new EndpointAddressRules(addresses, listening, forbidden, otherLoadBalancers, ownPorts);
    }

    public EndpointAddressRules withListening(Collection<InetAddress> addresses) {
        return new EndpointAddressRules(local, Set.copyOf(addresses), forbidden, otherLoadBalancers, ownPorts);
    }

    public EndpointAddressRules withLoadBalancersOf(ClusterView view) {
        Set<InetAddress> present = new HashSet<>();
        for (Member member : view.members()) {
            InetAddress address = member.address().getAddress();
            if (member.role() == Role.LOAD_BALANCER && address != null && !member.equals(view.self())) {
                present.add(address);
            }
        }
        return new EndpointAddressRules(local, listening, forbidden, present, ownPorts);
    }

    /**
     * The result of checking an application's address.
     *
     * @param address the address to connect to, or null if it was refused
     * @param refusal why the address was refused, or null
     */
    record Verdict(
            @Nullable InetSocketAddress address, @Nullable Problem refusal) {
        static Verdict refused(Problem why) {
            return new Verdict(null, why);
        }
    }

    /**
     * Determines an announced application's address, and checks that the backend is allowed to use that address. Most
     * applications share their backend's IP address, but a container can have its own.
     */
    Verdict check(Source source, Application application) {
        InetAddress memberAddress = source.address();
        MemberFacts facts = source.facts();
        NamedEndpoint endpoint = application.endpoint();
        int port = application.applicationPort();
        if (endpoint == null || endpoint.host() == null) {
            return check(memberAddress, source.advertised(), application, facts);
        }
        InetAddress seen = facts.address().orElse(null);
        InetAddress host = IpLiteral.parse(endpoint.host()).orElse(null);
        // If the member uses a tunnel, its tunnel address can be trusted. The address was filled in by this load
        // balancer, not by the member.
        if (host != null
                && TunnelAddress.is(host)
                && (source.tunnel() != TunnelMode.OFF
                        || TunnelAddress.backendOf(host).equals(seen))) {
            return new Verdict(new InetSocketAddress(host, port), null);
        }
        AddressRange network = endpoint.network();
        if (network != null && (seen == null || !(isThisHost(seen) || network.contains(seen)))) {
            return Verdict.refused(RegistryProblem.ADDRESS_IN_CONTAINER_NETWORK.of(arg("address", endpoint.host())));
        }
        return check(memberAddress, endpoint.host(), application, facts);
    }

    /**
     * Checks the advertised address, or the member's address if none is advertised.
     *
     * @param memberAddress the cluster address that the member reports
     * @param facts the facts verified from the member's connection
     */
    Verdict check(
            @Nullable InetAddress memberAddress,
            @Nullable String advertised,
            Application application,
            MemberFacts facts) {
        int port = application.applicationPort();
        boolean limited = !facts.claims().unlimited();
        InetAddress seen = facts.address().orElse(null);
        InetAddress host = advertised != null
                ? IpLiteral.parse(advertised).orElse(null)
                : limited ? ofLimitedMember(memberAddress, seen, facts) : memberAddress;
        if (host == null) {
            return Verdict.refused(RegistryProblem.ADDRESS_NOT_NUMERIC.of());
        }
        if (port < 1 || port > 65_535) {
            return Verdict.refused(RegistryProblem.ADDRESS_PORT_INVALID.of(arg("port", port)));
        }
        Optional<Problem> refusal = reserved(host).or(() -> embeddedIpv4(host).flatMap(EndpointAddressRules::reserved));
        if (refusal.isPresent()) {
            return Verdict.refused(refusal.get());
        }
        String shown = host.getHostAddress();
        if (TunnelAddress.is(host) && !host.equals(seen)) {
            return Verdict.refused(RegistryProblem.ADDRESS_OF_OTHER_TUNNEL.of(arg("address", shown)));
        }
        boolean named = !limited || facts.claims().allowsAddress(host);
        if (!named && seen == null) {
            return Verdict.refused(RegistryProblem.ADDRESS_BEHIND_RELAY.of(arg("address", shown)));
        }
        boolean onThisHost = seen != null && isThisHost(seen);
        if (!onThisHost
                && (reachesThisHost(host)
                        || embeddedIpv4(host).filter(this::reachesThisHost).isPresent())) {
            return Verdict.refused(
                    host.isLoopbackAddress() && seen != null && !host.equals(memberAddress)
                            ? RegistryProblem.ADDRESS_NEEDS_TUNNEL.of(arg("address", shown))
                            : RegistryProblem.ADDRESS_OF_THIS_HOST.of(arg("address", shown)));
        }
        // An operator's backend on this host may announce any private address, such as a container's. This is safe
        // because the backend can already reach the same networks.
        boolean sameNetworks = onThisHost
                && facts.claims().allowsAllRoutes()
                && application.host() != null
                && PrivateAddresses.isPrivate(host);
        boolean proven = host.equals(seen) || (onThisHost && reachesThisHost(host)) || sameNetworks;
        if (seen != null && !named && !proven) {
            return Verdict.refused(
                    RegistryProblem.ADDRESS_NOT_PROVEN.of(arg("address", shown), arg("origin", seen.getHostAddress())));
        }
        // Do not let a backend claim another load balancer's address. Connecting from that address proves nothing,
        // because every connection that the load balancer forwards comes from there too.
        if (!named && otherLoadBalancers.contains(host)) {
            return Verdict.refused(RegistryProblem.ADDRESS_OF_OTHER_BALANCER.of(arg("address", shown)));
        }
        InetSocketAddress endpoint = new InetSocketAddress(host, port);
        if (application.protocol().usesTcp()
                && (isBoundAt(forbidden, endpoint)
                        || ((limited || application.hasContainerAddress())
                                && ownPorts.contains(port)
                                && reachesThisHost(host)))) {
            return Verdict.refused(
                    RegistryProblem.ADDRESS_OF_INTERNAL_PORT.of(arg("port", port), arg("address", shown)));
        }
        return new Verdict(endpoint, null);
    }

    private boolean isThisHost(InetAddress address) {
        return address.isLoopbackAddress() || local.contains(address);
    }

    /** Returns whether packets sent to an address reach this host, possibly through NAT. */
    private boolean reachesThisHost(InetAddress address) {
        return isThisHost(address)
                || listening.contains(address)
                || forbidden.stream().anyMatch(socket -> address.equals(socket.getAddress()));
    }

    /** Returns whether a connection to {@code endpoint} would reach one of these local sockets. */
    boolean isBoundAt(Collection<InetSocketAddress> sockets, InetSocketAddress endpoint) {
        return sockets.stream().anyMatch(bound -> isBoundAt(bound, endpoint));
    }

    private boolean isBoundAt(InetSocketAddress bound, InetSocketAddress endpoint) {
        InetAddress at = bound.getAddress();
        InetAddress host = endpoint.getAddress();
        if (at == null || host == null || bound.getPort() != endpoint.getPort()) {
            return false;
        }
        return at.isAnyLocalAddress() ? isThisHost(host) : at.equals(host);
    }

    /**
     * Chooses the address of a backend with a join token. We prefer the reported address if the token allows it,
     * because the observed address may be a NAT gateway's.
     *
     * @param own the address that the backend reports
     * @param seen the observed source address of its connection
     */
    private static @Nullable InetAddress ofLimitedMember(
            @Nullable InetAddress own, @Nullable InetAddress seen, MemberFacts facts) {
        return seen == null || (own != null && facts.claims().allowsAddress(own)) ? own : seen;
    }

    /** Returns an error for addresses that no application may use, such as link-local or multicast addresses. */
    static Optional<Problem> reserved(InetAddress host) {
        String shown = host.getHostAddress();
        if (host.isLinkLocalAddress()) {
            // Reject link-local addresses. 169.254/16 contains cloud metadata services, and an fe80::/10 address means
            // a different host on each link.
            return Optional.of(RegistryProblem.ADDRESS_LINK_LOCAL.of(arg("address", shown)));
        }
        if (host.isAnyLocalAddress() || host.isMulticastAddress()) {
            return Optional.of(RegistryProblem.ADDRESS_NOT_UNICAST.of(arg("address", shown)));
        }
        if (METADATA.contains(host)) {
            return Optional.of(RegistryProblem.ADDRESS_OF_METADATA_SERVICE.of(arg("address", shown)));
        }
        return Optional.empty();
    }

    /**
     * Returns the IPv4 address to which a gateway would translate an IPv6 address (RFC 6052, RFC 4291 2.5.5.1, RFC
     * 3056).
     */
    private static Optional<InetAddress> embeddedIpv4(InetAddress host) {
        if (!(host instanceof Inet6Address) || host.isLoopbackAddress()) {
            return Optional.empty();
        }
        byte[] bytes = host.getAddress();
        if (bytes[0] == 0x20 && bytes[1] == 0x02) {
            return Optional.of(IpLiteral.fromBytes(Arrays.copyOfRange(bytes, 2, 2 + IPV4_BYTES)));
        }
        boolean translated = Arrays.equals(bytes, 0, IPV4_AT_END, NAT64, 0, IPV4_AT_END)
                || Arrays.equals(bytes, 0, IPV4_AT_END, new byte[IPV4_AT_END], 0, IPV4_AT_END);
        return translated
                ? Optional.of(IpLiteral.fromBytes(Arrays.copyOfRange(bytes, IPV4_AT_END, bytes.length)))
                : Optional.empty();
    }

    private static InetAddress literal(String address) {
        return IpLiteral.parse(address).orElseThrow();
    }
}
