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

/** A load balancer's state for one cluster member that requests a tunnel. Modified by {@link TunnelledBackends}. */
final class TunnelledBackend {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();

    /**
     * The two ways to reach an endpoint: at its real address, or through the backend's tunnel.
     *
     * @param hostNumber selects the endpoint's host at the far end of the tunnel; see {@link
     *     ApplicationAddresses#hostNumber}
     */
    record Ways(InetSocketAddress direct, long hostNumber) {
        InetSocketAddress through(InetAddress tunnel) {
            return new InetSocketAddress(TunnelAddress.behind(tunnel, hostNumber), direct.getPort());
        }
    }

    final Member member;
    final PathChoice<Ways> path = new PathChoice<>();

    /** The backend's tunnel address, or empty if the tunnel limit has been reached. */
    Optional<InetAddress> address = Optional.empty();

    /** When the tunnel went down, or null while it is open. */
    @Nullable
    Instant downSince;

    boolean probing;
    private Optional<InetAddress> direct = Optional.empty();

    /**
     * The backend's container networks that this load balancer can reach directly. Empty unless both run on the same
     * machine.
     */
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

    /**
     * Returns whether this backend belongs to the operator and runs on the load balancer's machine. A loopback address
     * in {@code direct} proves the latter, because {@code findDirectAddress} returns one only for a local backend.
     */
    private boolean isOperatorOnThisHost() {
        return facts.claims().isOperator()
                && direct.filter(InetAddress::isLoopbackAddress).isPresent();
    }

    /**
     * Returns the announced container networks in which this process has an address. This excludes the networks of a
     * backend in a separate network namespace.
     */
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

    /**
     * Returns whether an endpoint is a container in a network that this load balancer shares with the backend. Such an
     * endpoint needs neither a probe nor the tunnel, because the backend runs on this machine and has already reached
     * the container.
     */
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

    /** Returns true if no endpoint needs the tunnel. */
    boolean isDirect() {
        return isAnyDirect() && announcement.applications().stream().allMatch(one -> !one.hasPort() || isDirect(one));
    }

    private boolean isDirect(Application application) {
        return isInSharedNetwork(application)
                || ways(application).filter(path::isDirect).isPresent();
    }

    /**
     * Returns the direct and the tunnelled address of an endpoint, if a test connection should decide between them.
     * Returns empty if the choice is fixed. For example, a direct UDP path cannot be tested.
     */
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
     * Returns whether the announced endpoint address {@code host} leads to the same place from this load balancer as
     * from the backend. Not every address does: 172.17.0.2 is a different container on each machine.
     *
     * <p>For a tenant, {@code host} must equal {@code backend}, the backend's own address. Otherwise a tenant could
     * make the load balancer connect to arbitrary hosts.
     */
    private boolean meansTheSame(InetAddress host, InetAddress backend) {
        return host.equals(backend)
                || (isOperatorOnThisHost() && PrivateAddresses.isPrivate(host) && !host.isLinkLocalAddress());
    }

    /**
     * Returns the address at which tunnel mode {@code auto} may try to reach the backend directly. It is never a public
     * address, because direct requests are not encrypted.
     */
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
            // A child load balancer on this host always uses the tunnel. Over a direct loopback connection, it could
            // not distinguish its parent from other local users.
            boolean child = announcement.applications().stream().anyMatch(one -> one.branch() != null);
            return child ? Optional.empty() : Optional.of(own.isLoopbackAddress() ? own : LOOPBACK);
        }
        // The address that the backend reports must equal the source address of its connection. Otherwise the backend
        // is behind a NAT, and neither address would reach it.
        return Optional.of(own)
                .filter(at -> at.equals(seen) && PrivateAddresses.isPrivate(at) && !at.isLinkLocalAddress());
    }

    /**
     * Returns the UDP applications on this machine whose application port equals their listen port. The application and
     * the load balancer then compete for the same port. The registry cannot detect this, because it sees only the
     * tunnel address.
     */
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

    /**
     * Returns whether the backend's tunnel connection comes from the address intended for direct connections. This
     * proves that the address really is the backend's. Proof is needed because a load balancer in another network may
     * have supplied the address, and a private address can belong to a different machine here.
     */
    boolean isConfirmedBy(TunnelHub.Ends tunnel) {
        return direct.filter(at -> at.isLoopbackAddress()
                        ? HostAddresses.isLocal(tunnel.remote())
                        : at.equals(tunnel.remote()) && PrivateAddresses.isPrivate(tunnel.local()))
                .isPresent();
    }

    /**
     * Passes the backend's announcement on to {@code next}. Each endpoint that is not reached directly gets an address
     * that leads through the tunnel.
     */
    void announceTo(MembershipEvents next) {
        List<Application> applications = address.map(tunnel -> announcement.applications().stream()
                        .map(one -> !one.hasPort() || isDirect(one) ? one : through(tunnel, one))
                        .toList())
                .orElseGet(() -> announcement.applications().stream()
                        .filter(Application::isClosed)
                        .toList());
        if (isAnyDirect()) {
            // Keep the tunnel mode in the announcement. It tells the registry not to share the direct address with
            // other load balancers, because only this load balancer has verified that address.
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
