package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.tunnel.TunnelHub;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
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

/** The state that a load balancer keeps for each tunnelled backend. Modified by {@link TunnelledBackends}. */
final class TunnelledBackend {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();

    /**
     * The two ways to reach an endpoint: at its real address, or through the backend's tunnel.
     *
     * @param hostNumber selects the endpoint's host at the far end of the tunnel; see {@link
     *     ApplicationAddresses#hostNumber}
     */
    record EndpointPaths(InetSocketAddress direct, long hostNumber) {
        InetSocketAddress through(InetAddress tunnel) {
            return new InetSocketAddress(TunnelAddress.behind(tunnel, hostNumber), direct.getPort());
        }
    }

    final Member member;
    final PathChoice<EndpointPaths> path = new PathChoice<>();

    /** The backend's tunnel address, or empty if the tunnel limit has been reached. */
    Optional<InetAddress> address = Optional.empty();

    /** When the tunnel went down, or null while it is open. */
    @Nullable
    Instant downSince;

    boolean probing;
    private Optional<InetAddress> direct = Optional.empty();

    /**
     * The backend's container networks that this load balancer can reach directly. Empty if the backend is on another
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
        sharedNetworks =
                isUnrestrictedOnThisHost() && member.name().equals(ownMachine) ? findSharedNetworks() : Set.of();
        Set<EndpointPaths> candidates = new LinkedHashSet<>();
        next.applications().forEach(application -> paths(application).ifPresent(candidates::add));
        path.setEndpoints(candidates);
    }

    /** Returns whether this backend may use all routes and runs on the load balancer's machine. */
    private boolean isUnrestrictedOnThisHost() {
        return facts.claims().allowsAllRoutes()
                && direct.filter(InetAddress::isLoopbackAddress).isPresent();
    }

    /**
     * Returns the container networks that this process shares with the backend. An announced network counts as shared
     * if it contains one of this process's addresses.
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
     * Returns whether the endpoint is in a container network that this load balancer is also attached to. Such an
     * endpoint is directly reachable, so it needs no probe or tunnel.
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

    boolean needsTunnel() {
        return announcement.applications().stream()
                .anyMatch(application -> application.hasPort() && !isDirect(application));
    }

    /** Returns true if no endpoint needs the tunnel. */
    boolean isDirect() {
        return isAnyDirect()
                && announcement.applications().stream()
                        .allMatch(application -> !application.hasPort() || isDirect(application));
    }

    /** All applications of one server take the same way, because shared protection is recognized by the address. */
    private boolean isDirect(Application application) {
        return isInSharedNetwork(application)
                || paths(application)
                        .filter(own -> path.isAnyDirect(other -> other.direct().equals(own.direct())))
                        .isPresent();
    }

    /**
     * Returns the two ways to reach an endpoint, directly and through the tunnel, so that a probe can choose between
     * them. Returns empty if there is nothing to probe, as with UDP.
     */
    private Optional<EndpointPaths> paths(Application application) {
        String own = application.host();
        return direct.filter(backend ->
                        application.hasPort() && application.protocol().usesTcp() && !isInSharedNetwork(application))
                .flatMap(backend ->
                        own == null ? direct : IpLiteral.parse(own).filter(host -> meansTheSame(host, backend)))
                .map(host -> new EndpointPaths(
                        new InetSocketAddress(host, application.applicationPort()),
                        ApplicationAddresses.hostNumber(application)));
    }

    /**
     * Returns whether we may connect directly to an announced address. The backend's own address is always allowed.
     *
     * <p>A private address, such as a container's 172.17.0.2, is also allowed for unrestricted backends on this
     * machine. Limited backends are excluded so that they cannot point us at arbitrary hosts.
     */
    private boolean meansTheSame(InetAddress host, InetAddress backend) {
        return host.equals(backend)
                || (isUnrestrictedOnThisHost() && PrivateAddresses.isPrivate(host) && !host.isLinkLocalAddress());
    }

    /**
     * Returns the address to try for direct connections when the tunnel mode is "auto". Public addresses are never
     * used, because direct connections are unencrypted.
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
            // Use loopback for a backend on this host, but not for a child load balancer. Over loopback, the child
            // cannot tell our trusted connections from those of any local user.
            boolean child = announcement.applications().stream().anyMatch(application -> application.branch() != null);
            return child ? Optional.empty() : Optional.of(own.isLoopbackAddress() ? own : LOOPBACK);
        }
        // If the reported and observed addresses differ, the backend is behind a NAT and we cannot connect directly.
        return Optional.of(own)
                .filter(at -> at.equals(seen) && PrivateAddresses.isPrivate(at) && !at.isLinkLocalAddress());
    }

    /**
     * Finds port conflicts between the load balancer and UDP applications on the same host. For example, a DNS server
     * on port 53 cannot also have the load balancer listen on port 53.
     */
    List<Application> atOwnListener() {
        List<Application> same = announcement.applications().stream()
                .filter(application -> !application.protocol().usesTcp()
                        && application.host() == null
                        && Objects.equals(application.listenPort(), application.applicationPort()))
                .toList();
        return !same.isEmpty()
                        && facts.address().filter(HostAddresses::isLocal).isPresent()
                        && HostAddresses.isLocal(member.address().getAddress())
                ? same
                : List.of();
    }

    /**
     * Returns whether the backend's tunnel really comes from the private address that we have for the backend. If not,
     * an address like 10.0.0.5 might belong to an unrelated machine in our own network.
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
    void announceTo(AnnouncementEvents next) {
        List<Application> applications = address.map(tunnel -> announcement.applications().stream()
                        .map(application -> !application.hasPort() || isDirect(application)
                                ? application
                                : through(tunnel, application))
                        .toList())
                .orElseGet(() -> announcement.applications().stream()
                        .filter(Application::isClosed)
                        .toList());
        if (isAnyDirect()) {
            // We can reach the backend directly, but other load balancers may not be able to. Keep the backend marked
            // as tunnelled, so that its direct address is not relayed to them.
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
