package io.scrimplb.app.routing.tunnel;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.tunnel.TunnelHub;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class TunnelledBackendsTest {
    private static final Claims SHOP = new Claims(List.of("shop.test"), List.of());
    private static final String HOME = "192.168.1.10";
    private static final MemberFacts BEHIND_NAT = new MemberFacts(SHOP, IpLiteral.parse("203.0.113.9"));
    private static final Member SELF =
            new Member("self", "lb", Role.LOAD_BALANCER, new InetSocketAddress("203.0.113.1", 9999));

    private record Told(Announcement announcement, MemberFacts facts) {}

    private final List<Told> told = new ArrayList<>();
    private final List<Member> members = new ArrayList<>(List.of(SELF));
    private final ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1));
    private final TunnelledBackends tunnels = new TunnelledBackends(proxy, new AnnouncementEvents() {
        @Override
        public void announced(Member member, Announcement announcement, MemberFacts facts) {
            told.add(new Told(announcement, facts));
        }
    });

    @AfterEach
    void close() {
        tunnels.close();
        proxy.close();
    }

    private static Member backend(String name) {
        return new Member(name, name, Role.BACKEND, new InetSocketAddress(HOME, 10_000));
    }

    private Member join(String name) {
        members.add(backend(name));
        tunnels.viewChanged(new ClusterView(SELF, members, Set.of()));
        return backend(name);
    }

    private static Announcement shop(TunnelMode mode) {
        return new Announcement(1, HOME, List.of(http("shop", "shop.test")), false, mode);
    }

    private Told last() {
        return told.get(told.size() - 1);
    }

    private void assertBehindTunnel() {
        InetAddress address = IpLiteral.parse(
                        Objects.requireNonNull(last().announcement().advertiseAddress()))
                .orElseThrow();
        assertThat(TunnelAddress.is(address)).isTrue();
        assertThat(last().facts()).isEqualTo(new MemberFacts(SHOP, Optional.of(address)));
        assertThat(last().announcement().applications()).hasSize(1);
    }

    private List<String> problemsLater() {
        tunnels.tick();
        return tunnels.problems(Instant.now().plusSeconds(60)).stream()
                .map(problem -> problem.object() + " " + problem.code().id() + ": " + problem.details())
                .toList();
    }

    @Test
    void aBackendWithoutATunnelPassesUnchanged() {
        tunnels.announced(join("pi"), shop(TunnelMode.OFF), BEHIND_NAT);

        assertThat(told).containsExactly(new Told(shop(TunnelMode.OFF), BEHIND_NAT));
        assertThat(problemsLater()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"ON", "AUTO"})
    void aBackendWithATunnelKeepsItsRightsAndGetsAnAddress(TunnelMode mode) {
        tunnels.announced(join("pi"), shop(mode), BEHIND_NAT);

        assertBehindTunnel();
    }

    /** Its own address would lead to another machine, here and in the next run. */
    @Test
    void thatHoldsWhileTheLoadBalancerStops() {
        Member pi = join("pi");
        tunnels.close();

        tunnels.announced(pi, shop(TunnelMode.ON), BEHIND_NAT);

        assertBehindTunnel();
    }

    @Test
    void aMissingTunnelIsAProblemAfterSomeSecondsAndUntilTheBackendLeaves() {
        Instant before = Instant.now();
        tunnels.announced(join("pi"), shop(TunnelMode.ON), BEHIND_NAT);

        assertThat(problemsLater()).singleElement().asString().startsWith("tunnel of pi tunnel-from-backend-down");
        assertThat(tunnels.problems(before.plusSeconds(4))).isEmpty();
        assertThat(tunnels.problems(Instant.now().plusSeconds(6))).hasSize(1);

        tunnels.viewChanged(new ClusterView(SELF, List.of(SELF), Set.of()));
        assertThat(problemsLater()).isEmpty();
    }

    @Test
    void aTunnelIsLackingOnlyWhileAPresentEndpointNeedsIt() {
        tunnels.announced(join("direct"), shop(TunnelMode.OFF), BEHIND_NAT);
        tunnels.announced(join("idle"), new Announcement(1, HOME, List.of(), false, TunnelMode.ON), BEHIND_NAT);
        assertThat(tunnels.lacksTunnel()).isFalse();

        tunnels.announced(join("pi"), shop(TunnelMode.ON), BEHIND_NAT);
        assertThat(tunnels.lacksTunnel()).isTrue();

        tunnels.viewChanged(new ClusterView(SELF, List.of(SELF), Set.of()));
        assertThat(tunnels.lacksTunnel()).isFalse();
    }

    @Test
    void aUdpPortThatIsItsOwnListenPortIsAProblemOnlyOnThisMachine() {
        var vpn = new Announcement(1, null, List.of(TestCluster.udp("vpn", 8500).at(8500, null)), false, TunnelMode.ON);
        tunnels.announced(join("pi"), vpn, BEHIND_NAT);
        assertThat(problemsLater()).noneMatch(line -> line.contains("8500"));

        Member local = new Member("local", "local", Role.BACKEND, new InetSocketAddress("127.0.0.1", 10_000));
        members.add(local);
        tunnels.viewChanged(new ClusterView(SELF, members, Set.of()));
        tunnels.announced(local, vpn, new MemberFacts(SHOP, IpLiteral.parse("127.0.0.1")));
        assertThat(problemsLater()).anyMatch(line -> line.contains("cannot both use port 8500/udp"));
    }

    @Test
    void aLastWordAfterLeavingIsPassedOnAndIsNoProblem() {
        tunnels.announced(backend("gone"), shop(TunnelMode.ON), BEHIND_NAT);

        assertBehindTunnel();
        assertThat(problemsLater()).isEmpty();
    }

    @Test
    void aBackendBeyondTheLimitOffersNothingAndIsNamed() {
        for (int i = 0; i <= TunnelAddresses.MAX_BACKENDS; i++) {
            tunnels.announced(join("pi" + i), shop(TunnelMode.ON), BEHIND_NAT);
        }

        assertThat(last().announcement().applications()).isEmpty();
        assertThat(problemsLater())
                .filteredOn(line -> line.contains("tunnel-limit-reached"))
                .singleElement()
                .asString()
                .startsWith("tunnel of pi1000 ");
    }

    private static TunnelledBackend backend(Announcement announcement, String seen) {
        MemberFacts facts = new MemberFacts(SHOP, IpLiteral.parse(seen));
        TunnelledBackend pi = new TunnelledBackend(backend("pi"), announcement, facts);
        pi.announced(announcement, facts, SELF.name());
        return pi;
    }

    private static InetAddress ip(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "AUTO, 192.168.1.10, 192.168.1.10, true",
        "AUTO, 100.64.3.3, 100.64.3.3, true",
        "AUTO, fd12::7, fd12::7, true",
        "AUTO, 127.0.0.1, 127.0.0.1, true",
        "AUTO, 192.168.1.10, 203.0.113.9, false",
        "AUTO, 192.168.1.10, 10.9.9.9, false",
        // Through a relay on this machine, such as that of SSH.
        "AUTO, 192.168.1.10, 127.0.0.1, false",
        "AUTO, 203.0.113.9, 203.0.113.9, false",
        "AUTO, 2001:db8::7, 2001:db8::7, false",
        "ON, 192.168.1.10, 192.168.1.10, false"
    })
    void theDirectWayIsTriedOnlyWithAutoInAPrivateNetworkWithoutNat(
            TunnelMode mode, String own, String seen, boolean tried) {
        TunnelledBackend pi = backend(new Announcement(1, own, List.of(http("shop", "shop.test")), false, mode), seen);

        assertThat(pi.directAddress()).isEqualTo(IpLiteral.parse(own).filter(address -> tried));
    }

    @Test
    void udpStaysInTheTunnelWhileTcpAtTheSamePortGoesDirect() {
        Application vpn = TestCluster.udp("vpn", 8500);
        Application shop = http("shop", "shop.test");
        TunnelledBackend pi = backend(new Announcement(1, HOME, List.of(shop, vpn), false, TunnelMode.AUTO), HOME);
        assertThat(vpn.applicationPort()).isEqualTo(shop.applicationPort());
        pi.address = Optional.of(TunnelAddress.of(1));

        pi.path.takeDue(paths -> false, 0).forEach(paths -> pi.path.answered(paths, PathChoice.Answer.DIRECTLY));
        List<Application> passed = new ArrayList<>();
        pi.announceTo(new AnnouncementEvents() {
            @Override
            public void announced(Member member, Announcement announcement, MemberFacts facts) {
                passed.addAll(announcement.applications());
            }
        });

        assertThat(passed)
                .extracting(Application::host)
                .containsExactly(null, TunnelAddress.of(1).getHostAddress());
    }

    /** Otherwise the protection of one application would not be seen to concern the server of the other. */
    @Test
    void applicationsOfOneServerAreAllReachedInTheSameWay() {
        List<Application> both =
                List.of(http("shop", "shop.test"), http("admin", "shop.test").withHost(HOME));
        TunnelledBackend pi = backend(new Announcement(1, HOME, both, false, TunnelMode.AUTO), HOME);
        pi.address = Optional.of(TunnelAddress.of(1));

        pi.path.answered(pi.path.takeDue(paths -> false, 0).get(0), PathChoice.Answer.DIRECTLY);

        assertThat(pi.isDirect()).isTrue();
    }

    /** The facts may be those of another load balancer, which is in the backend's network. */
    @ParameterizedTest
    @CsvSource({"192.168.1.10, 192.168.1.1, true", "203.0.113.9, 192.168.1.1, false", "192.168.1.10, 203.0.113.1, false"
    })
    void theTunnelToThisLoadBalancerHasToConfirmThePrivateWay(String remote, String local, boolean confirmed) {
        TunnelledBackend pi = backend(shop(TunnelMode.AUTO), HOME);

        assertThat(pi.isConfirmedBy(new TunnelHub.Ends(ip(remote), ip(local)))).isEqualTo(confirmed);
    }

    @Test
    void ownAddressesBecomeAddressesOfTheTunnelThatStayWhileOthersGo() {
        Member pi = join("pi");
        Application first = http("shop", "shop.test").at(80, NamedEndpoint.of("one", "172.17.0.2"));
        Application second = first.at(80, NamedEndpoint.of("two", "100::1"));

        tunnels.announced(pi, new Announcement(1, HOME, List.of(first, second), false, TunnelMode.ON), BEHIND_NAT);
        List<Application> both = last().announcement().applications();
        tunnels.announced(pi, new Announcement(2, HOME, List.of(second), false, TunnelMode.ON), BEHIND_NAT);

        assertThat(both)
                .extracting(application -> ip(Objects.requireNonNull(application.host())))
                .doesNotHaveDuplicates()
                .allMatch(host -> last().facts().address().equals(Optional.of(TunnelAddress.backendOf(host))));
        assertThat(last().announcement().applications()).containsExactly(both.get(1));
    }

    /** The loopback network stands for a bridge, because it is the only network in which every machine has an address. */
    @ParameterizedTest
    @CsvSource({
        "lb, 127.0.0.1, false, 127.0.0.2, true",
        // A limited backend.
        "lb, 127.0.0.1, true, 127.0.0.2, false",
        // In a container, or on another machine of the same name.
        "lb, 192.168.1.10, false, 127.0.0.2, false",
        // On another machine, through a relay on this one.
        "pi, 127.0.0.1, false, 127.0.0.2, false",
        // In a network namespace, through a relay.
        "lb, 127.0.0.1, false, 198.51.100.2, false"
    })
    void theContainersOfAnOperatorOnThisMachineNeverUseTheTunnel(
            String machine, String seen, boolean guest, String host, boolean direct) {
        NamedEndpoint container = NamedEndpoint.of("web", null).at(host, new AddressRange(ip(host), 24));
        List<Application> applications = List.of(
                http("shop", "shop.test").at(80, container),
                TestCluster.udp("game", 8500).at(8501, container));

        tunnels.announced(
                join(machine),
                new Announcement(1, seen, applications, false, TunnelMode.AUTO),
                new MemberFacts(guest ? SHOP : Claims.UNLIMITED, IpLiteral.parse(seen)));

        assertThat(last().announcement().applications())
                .hasSize(2)
                .allMatch(application -> direct
                        ? host.equals(application.host())
                        : TunnelAddress.is(ip(Objects.requireNonNull(application.host()))));
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, false, 172.17.0.2, true",
        "127.0.0.1, false, 203.0.113.7, false",
        "127.0.0.1, false, 169.254.169.254, false",
        "127.0.0.1, true, 172.17.0.2, false",
        "192.168.1.10, false, 172.17.0.2, false",
        "192.168.1.10, false, 127.0.0.1, false",
        "192.168.1.10, true, 192.168.1.10, true"
    })
    void anOwnAddressIsProbedOnlyWhereItMeansTheSameHost(String backend, boolean token, String host, boolean probed) {
        Application shop = http("shop", "shop.test").at(80, NamedEndpoint.of("web", host));
        Announcement announcement = new Announcement(1, backend, List.of(shop), false, TunnelMode.AUTO);
        MemberFacts facts = new MemberFacts(token ? SHOP : Claims.UNLIMITED, IpLiteral.parse(backend));
        TunnelledBackend pi = new TunnelledBackend(backend("pi"), announcement, facts);

        pi.announced(announcement, facts, SELF.name());

        assertThat(pi.path.takeDue(any -> false, 0)).hasSize(probed ? 1 : 0);
    }
}
