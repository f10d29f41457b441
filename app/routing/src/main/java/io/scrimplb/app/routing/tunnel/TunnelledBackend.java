package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.tunnel.TunnelHub;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A member of the cluster that asks for a tunnel, as one load balancer knows it. Changed by {@link TunnelledBackends}. */
final class TunnelledBackend {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();

    /**
     * The two ways to an endpoint.
     *
     * @param hostNumber as {@link ApplicationAddresses#hostNumber}
     */
    record Ways(InetSocketAddress direct, long hostNumber) {
        InetSocketAddress through(InetAddress tunnel) {
            return new InetSocketAddress(TunnelAddress.behind(tunnel, hostNumber), direct.getPort());
        }
    }

    final Member member;
    final PathChoice<Ways> path = new PathChoice<>();

    /** Empty if there are too many tunnels. */
    Optional<InetAddress> address = Optional.empty();

    /** Null while its tunnel is open. */
    @Nullable
    Instant downSince;

    boolean probing;
    private Optional<InetAddress> direct = Optional.empty();

    /** The networks of containers that this load balancer shares with the backend. Empty unless both are on one machine. */
    private Set<AddressRange> sharedNetworks = Set.of();

    private Announcement announcement;
    private MemberFacts facts;

    TunnelledBackend(Member member, Announcement announcement, MemberFacts facts) {
        this.member = member;
        this.announcement = announcement;
        this.facts = facts;
    }

    /** @param ownMachine the host name of this load balancer */
    void announced(Announcement next, MemberFacts nextFacts, String ownMachine) {
        announcement = next;
        facts = nextFacts;
        direct = findDirectAddress();
        sharedNetworks = isOperatorOnThisHost() && ClusterIdentity.isNamedAfter(member.name(), ownMachine)
                ? findSharedNetworks()
                : Set.of();
        Set<Ways> candidates = new LinkedHashSet<>();
        next.applications().forEach(one -> ways(one).ifPresent(candidates::add));
        path.endpoints(candidates);
    }

    /** The direct address is loopback only if both the connection and the address of the backend are those of this host. */
    private boolean isOperatorOnThisHost() {
        return facts.claims().isOperator()
                && direct.filter(InetAddress::isLoopbackAddress).isPresent();
    }

    /** A backend in a network namespace of its own has networks in which this process has no address. */
    private Set<AddressRange> findSharedNetworks() {
        Set<AddressRange> networks = new HashSet<>();
        for (Application application : announcement.applications()) {
            NamedEndpoint endpoint = application.endpoint();
            if (endpoint != null && endpoint.network() != null) {
                networks.add(endpoint.network());
            }
        }
        if (!networks.isEmpty()) {
            List<InetAddress> own = HostAddresses.all();
            networks.removeIf(network -> own.stream().noneMatch(network::contains));
        }
        return networks;
    }

    /** Such a container needs no probe, because the backend has reached it from this machine. So it never uses the tunnel. */
    private boolean isInSharedNetwork(Application application) {
        NamedEndpoint endpoint = application.endpoint();
        return endpoint != null && endpoint.network() != null && sharedNetworks.contains(endpoint.network());
    }

    private boolean isAnyDirect() {
        return path.isAnyDirect() || !sharedNetworks.isEmpty();
    }

    boolean hasToken() {
        return !facts.claims().unlimited();
    }

    boolean isLeaving() {
        return announcement.leaving();
    }

    /** Whether no endpoint needs the tunnel. */
    boolean isDirect() {
        return isAnyDirect() && announcement.applications().stream().allMatch(one -> !one.hasPort() || isDirect(one));
    }

    private boolean isDirect(Application application) {
        return isInSharedNetwork(application)
                || ways(application).filter(path::isDirect).isPresent();
    }

    /** Empty if there is no choice. UDP has none, because no probe can show that the direct way works. */
    private Optional<Ways> ways(Application application) {
        String own = application.host();
        return direct.filter(backend ->
                        application.hasPort() && application.protocol().usesTcp() && !isInSharedNetwork(application))
                .flatMap(backend ->
                        own == null ? direct : IpLiteral.parse(own).filter(host -> meansTheSame(host, backend)))
                .map(host -> new Ways(
                        new InetSocketAddress(host, application.applicationPort()),
                        ApplicationAddresses.hostNumber(application)));
    }

    /**
     * Whether an endpoint's own address surely leads to the same host from here as from the backend. On another machine, 172.17.0.2 is
     * another container. A tenant gains no address that it could not have without one of its own.
     */
    private boolean meansTheSame(InetAddress host, InetAddress backend) {
        return host.equals(backend)
                || (isOperatorOnThisHost() && PrivateAddresses.isPrivate(host) && !host.isLinkLocalAddress());
    }

    /** Where {@code auto} may try to reach it. Never a public address, because requests would travel there in clear text. */
    Optional<InetAddress> directAddress() {
        return direct;
    }

    private Optional<InetAddress> findDirectAddress() {
        String advertised = announcement.advertiseAddress();
        InetAddress own = advertised == null
                ? member.address().getAddress()
                : IpLiteral.parse(advertised).orElse(null);
        InetAddress seen = facts.address().orElse(null);
        if (announcement.tunnel() != TunnelMode.AUTO || own == null || seen == null) {

            return Optional.empty();
        }
        if (HostAddresses.isLocal(own) && HostAddresses.isLocal(seen)) {
            // A child could not tell its parent from other users of this machine.
            boolean child = announcement.applications().stream().anyMatch(one -> one.branch() != null);
            return child ? Optional.empty() : Optional.of(own.isLoopbackAddress() ? own : LOOPBACK);
        }
        // If the two differ, there is a NAT, and whatever answers at either address is another machine.
        return Optional.of(own)
                .filter(at -> at.equals(seen) && PrivateAddresses.isPrivate(at) && !at.isLinkLocalAddress());
    }

    /** The UDP applications on this machine that have the port of their own listener. The registry cannot see that behind a tunnel. */
    List<Application> atOwnListener() {
        List<Application> same = announcement.applications().stream()
                .filter(one -> !one.protocol().usesTcp()
                        && one.host() == null
                        && Objects.equals(one.listenPort(), one.applicationPort()))
                .toList();
        return !same.isEmpty()
                        && facts.address().filter(HostAddresses::isLocal).isPresent()
                        && HostAddresses.isLocal(member.address().getAddress())
                ? same
                : List.of();
    }

    /** Whether its tunnel confirms the direct address. Another load balancer may have reported that, from another network. */
    boolean isConfirmedBy(TunnelHub.Ends tunnel) {
        return direct.filter(at -> at.isLoopbackAddress()
                        ? HostAddresses.isLocal(tunnel.remote())
                        : at.equals(tunnel.remote()) && PrivateAddresses.isPrivate(tunnel.local()))
                .isPresent();
    }

    /** Passes the announcement on, with each endpoint at the address of the way that is in use. */
    void announceTo(MembershipEvents next) {
        List<Application> applications = address.map(tunnel -> announcement.applications().stream()
                        .map(one -> !one.hasPort() || isDirect(one) ? one : through(tunnel, one))
                        .toList())
                .orElseGet(() -> announcement.applications().stream()
                        .filter(Application::isClosed)
                        .toList());
        if (isAnyDirect()) {
            // It keeps its mode, which shows that only this load balancer has proved the address.
            next.announced(
                    member,
                    announcement.via(direct.orElseThrow().getHostAddress(), applications, announcement.tunnel()),
                    facts);
            return;
        }
        next.announced(
                member,
                announcement.via(address.map(InetAddress::getHostAddress).orElse(null), applications, TunnelMode.OFF),
                facts.at(address));
    }

    private static Application through(InetAddress tunnel, Application application) {
        InetAddress host = TunnelAddress.behind(tunnel, ApplicationAddresses.hostNumber(application));
        return application.withHost(host.getHostAddress());
    }
}
