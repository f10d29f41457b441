package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.seed.address.PrivateAddresses;
import io.scrimplb.seed.io.IpLiteral;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the address of an announced application, and refuses addresses to which a member must not send this load balancer's
 * clients (CWE-918, server-side request forgery). Decides by what the load balancer sees itself: where the member connects
 * from, and the addresses of this host and of other load balancers. What the member says of itself does not count. Accepts no
 * host names, because the control thread must not wait for a name server. Immutable.
 *
 * @param local the addresses of this host
 * @param ownPorts the ports of this load balancer's directories and sockets, which tokens and containers may not announce
 */
record EndpointAddressRules(
        Set<InetAddress> local,
        Set<InetSocketAddress> forbidden,
        Set<InetAddress> otherLoadBalancers,
        Set<Integer> ownPorts) {

    /**
     * Services that give credentials to machines in a cloud, at addresses that are not link-local: AWS over IPv6, Google Cloud
     * over IPv6, Azure, Alibaba Cloud, Oracle Cloud.
     */
    private static final Set<InetAddress> METADATA = Set.of(
            literal("fd00:ec2::254"),
            literal("fd20:ce::254"),
            literal("168.63.129.16"),
            literal("100.100.100.200"),
            literal("192.0.0.192"));

    /** A prefix of 96 bits before an IPv4 address (RFC 6052). */
    private static final byte[] NAT64 = literal("64:ff9b::").getAddress();

    private static final int IPV4_AT_END = 12;
    private static final int IPV4_BYTES = 4;

    /**
     * Reads the addresses of the network interfaces. Empty if that fails, for example because the process has no file
     * descriptor left. Takes about 100 µs, more with many interfaces.
     */
    static Set<InetAddress> readInterfaces() {
        try {
            // Without the zone of their interface, since an address with a zone does not equal the same one without.
            return NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .map(address -> IpLiteral.fromBytes(address.getAddress()))
                    .collect(Collectors.toUnmodifiableSet());
        } catch (SocketException e) {
            return Set.of();
        }
    }

    /** Adds addresses that members must not announce; a wildcard stands for every address of this host. */
    EndpointAddressRules withForbidden(Set<InetSocketAddress> more) {
        Set<InetSocketAddress> all = new HashSet<>(forbidden);
        all.addAll(more);
        return new EndpointAddressRules(local, all, otherLoadBalancers, ownPorts);
    }

    EndpointAddressRules withOwnPorts(Set<Integer> ports) {
        return new EndpointAddressRules(local, forbidden, otherLoadBalancers, Set.copyOf(ports));
    }

    EndpointAddressRules withLocal(Set<InetAddress> addresses) {
        return new EndpointAddressRules(addresses, forbidden, otherLoadBalancers, ownPorts);
    }

    EndpointAddressRules withLoadBalancersOf(ClusterView view) {
        Set<InetAddress> present = new HashSet<>();
        for (Member member : view.members()) {
            InetAddress address = member.address().getAddress();
            if (member.role() == Role.LOAD_BALANCER && address != null && !member.equals(view.self())) {
                present.add(address);
            }
        }
        return new EndpointAddressRules(local, forbidden, present, ownPorts);
    }

    /**
     * The outcome for one application; at most one component is present.
     *
     * @param address null if it is refused
     * @param refusal why it is refused
     */
    record Verdict(
            @Nullable InetSocketAddress address, @Nullable Problem refusal) {
        static final Verdict NO_PORT = new Verdict(null, null);

        static Verdict refused(Problem why) {
            return new Verdict(null, why);
        }
    }

    /** Checks the address of an endpoint: its own, or else that of its backend. Both have to pass the same rules. */
    Verdict check(
            @Nullable InetAddress memberAddress,
            Announcement announcement,
            Application application,
            MemberFacts facts) {
        NamedEndpoint endpoint = application.endpoint();
        int port = application.applicationPort();
        if (endpoint == null || endpoint.host() == null) {
            return check(memberAddress, announcement.advertiseAddress(), application, facts);
        }
        InetAddress seen = facts.address().orElse(null);
        InetAddress host = IpLiteral.parse(endpoint.host()).orElse(null);
        // In an announcement that asks for a tunnel, only this load balancer has written such addresses.
        if (host != null
                && TunnelAddress.is(host)
                && (announcement.tunnel() != TunnelMode.OFF
                        || TunnelAddress.backendOf(host).equals(seen))) {
            return new Verdict(new InetSocketAddress(host, port), null);
        }
        AddressRange network = endpoint.network();
        if (network != null && (seen == null || !(isThisHost(seen) || network.contains(seen)))) {
            return Verdict.refused(RegistryProblem.ADDRESS_IN_CONTAINER_NETWORK.of(endpoint.host()));
        }
        return check(memberAddress, endpoint.host(), application, facts);
    }

    /**
     * Checks the advertised address, or without one the member's own.
     *
     * @param memberAddress the member's address in the cluster, as it says
     * @param facts what its connection proves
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
            return Verdict.refused(RegistryProblem.ADDRESS_PORT_INVALID.of(port));
        }
        Optional<Problem> refusal = reserved(host).or(() -> embeddedIpv4(host).flatMap(EndpointAddressRules::reserved));
        if (refusal.isPresent()) {
            return Verdict.refused(refusal.get());
        }
        String shown = host.getHostAddress();
        if (TunnelAddress.is(host) && !host.equals(seen)) {
            return Verdict.refused(RegistryProblem.ADDRESS_OF_OTHER_TUNNEL.of(shown));
        }
        boolean onThisHost = seen != null && isThisHost(seen);
        if (!onThisHost
                && (reachesThisHost(host)
                        || embeddedIpv4(host).filter(this::reachesThisHost).isPresent())) {
            return Verdict.refused(
                    host.isLoopbackAddress() && seen != null && !host.equals(memberAddress)
                            ? RegistryProblem.ADDRESS_NEEDS_TUNNEL.of(shown)
                            : RegistryProblem.ADDRESS_OF_THIS_HOST.of(shown));
        }
        boolean named = !limited || facts.claims().allowsAddress(host);
        // An operator's backend on this host reaches the same private addresses as this process, such as those of
        // containers.
        boolean sameNetworks = onThisHost
                && facts.claims().isOperator()
                && application.host() != null
                && PrivateAddresses.isPrivate(host);
        boolean proven = host.equals(seen) || (onThisHost && reachesThisHost(host)) || sameNetworks;
        if (!named && !proven) {
            return Verdict.refused(RegistryProblem.ADDRESS_NOT_PROVEN.of(
                    shown, seen == null ? "an address that is not known yet" : seen.getHostAddress()));
        }
        // A member behind another load balancer's forwarded port seems to be there, but is not.
        if (!named && otherLoadBalancers.contains(host)) {
            return Verdict.refused(RegistryProblem.ADDRESS_OF_OTHER_BALANCER.of(shown));
        }
        InetSocketAddress endpoint = new InetSocketAddress(host, port);
        if (application.protocol().usesTcp()
                && (forbidden.stream().anyMatch(bound -> isBoundAt(bound, endpoint))
                        || ((limited || application.isContainer())
                                && ownPorts.contains(port)
                                && reachesThisHost(host)))) {
            return Verdict.refused(RegistryProblem.ADDRESS_OF_INTERNAL_PORT.of(port, shown));
        }
        return new Verdict(endpoint, null);
    }

    private boolean isThisHost(InetAddress address) {
        return address.isLoopbackAddress() || local.contains(address);
    }

    /** Whether packets to an address reach this host, maybe after a translation. */
    private boolean reachesThisHost(InetAddress address) {
        return isThisHost(address) || forbidden.stream().anyMatch(one -> address.equals(one.getAddress()));
    }

    /** Whether a connection to an endpoint reaches a socket that is bound on this host. */
    boolean isBoundAt(InetSocketAddress bound, InetSocketAddress endpoint) {
        InetAddress at = bound.getAddress();
        InetAddress host = endpoint.getAddress();
        if (at == null || host == null || bound.getPort() != endpoint.getPort()) {
            return false;
        }
        return at.isAnyLocalAddress() ? isThisHost(host) : at.equals(host);
    }

    /**
     * The address from which a member with a join token connects. If its token names its own address, that one is used: behind
     * a NAT all connections seem to come from the translator.
     */
    private static @Nullable InetAddress ofLimitedMember(
            @Nullable InetAddress own, @Nullable InetAddress seen, MemberFacts facts) {
        return seen == null || (own != null && facts.claims().allowsAddress(own)) ? own : seen;
    }

    /** Why no application can have an address. */
    static Optional<Problem> reserved(InetAddress host) {
        String shown = host.getHostAddress();
        if (host.isLinkLocalAddress()) {
            // 169.254/16 has the metadata services of clouds; fe80::/10 is another host on each link.
            return Optional.of(RegistryProblem.ADDRESS_LINK_LOCAL.of(shown));
        }
        if (host.isAnyLocalAddress() || host.isMulticastAddress()) {
            return Optional.of(RegistryProblem.ADDRESS_NOT_UNICAST.of(shown));
        }
        if (METADATA.contains(host)) {
            return Optional.of(RegistryProblem.ADDRESS_OF_METADATA_SERVICE.of(shown));
        }
        return Optional.empty();
    }

    /** The IPv4 address to which a gateway translates an IPv6 address (RFC 6052, RFC 4291 2.5.5.1, RFC 3056). */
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
