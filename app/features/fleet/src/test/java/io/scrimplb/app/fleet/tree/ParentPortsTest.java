package io.scrimplb.app.fleet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which ports parents get, and who counts as a parent. */
class ParentPortsTest {
    private static final Duration ADDRESS_KEPT = Duration.ofMinutes(10);
    private static final Duration PORT_KEPT = Duration.ofMinutes(10);
    private static final Duration LINGER = Duration.ofSeconds(10);
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    private final TestCluster cluster = new TestCluster().backend("host");

    private ProxySpec serve(ParentPorts ports, String... names) {
        cluster.announce(
                "host",
                Stream.of(names)
                        .map(name -> TestCluster.http(name, name + ".test"))
                        .toArray(Application[]::new));
        return ports.extend(
                cluster.registry.spec(),
                cluster.registry.plan().served(),
                TestCluster.NO_CERTIFICATES.fallback(),
                cluster.clock.instant());
    }

    private static List<Integer> open(ProxySpec spec) {
        return spec.listeners().stream()
                .filter(listener -> listener.forParents().isPresent())
                .map(listener -> listener.port())
                .toList();
    }

    @Test
    void aPortLingersAndGoesToNoOtherApplicationForAWhile() {
        ParentPorts ports = new ParentPorts(PortRange.of(20_000), HERE, Map.of());
        serve(ports, "a");
        cluster.backend("other", TestCluster.http("a", "a.test")).die("other");

        assertThat(open(serve(ports, "b"))).containsExactly(20_000);
        cluster.pass(LINGER.minusSeconds(1));
        assertThat(open(serve(ports, "b"))).containsExactly(20_000);
        cluster.pass(Duration.ofSeconds(1));
        assertThat(open(serve(ports, "b"))).isEmpty();
        assertThat(BranchAnnouncement.of(
                                cluster.member("lb"), cluster.registry.plan().served(), ports.ports(), Map.of())
                        .problems())
                .singleElement()
                .asString()
                .contains("no free port");
        cluster.pass(PORT_KEPT.minus(LINGER).minusSeconds(1));
        assertThat(open(serve(ports, "b"))).isEmpty();
        cluster.pass(LINGER.plusSeconds(1));
        serve(ports, "b");
        assertThat(ports.ports()).containsOnlyKeys(new ParentPorts.Key("b", ""));
    }

    @Test
    void parentsGetAUdpPortAlsoIfItsFiltersNeedTheClientsAddress() {
        ParentPorts ports = new ParentPorts(PortRange.of(20_000), HERE, Map.of());
        cluster.announce("host", TestCluster.udp("vpn", 8500));
        Supplier<List<ListenerSpec>> listeners = () -> ports
                .extend(
                        cluster.registry.spec(),
                        cluster.registry.plan().served(),
                        TestCluster.NO_CERTIFICATES.fallback(),
                        cluster.clock.instant())
                .listeners()
                .stream()
                .filter(listener -> listener.forParents().isPresent())
                .toList();
        Supplier<BranchAnnouncement> announced = () -> BranchAnnouncement.of(
                cluster.member("lb"), cluster.registry.plan().served(), ports.ports(), Map.of());

        assertThat(listeners.get()).singleElement().isInstanceOf(UdpListenerSpec.class);
        assertThat(announced.get().applications())
                .extracting(application ->
                        application.protocol() + " " + application.listenPort() + " " + application.applicationPort())
                .containsExactly("UDP 8500 20000");

        cluster.decide("applications", "vpn", "{'filters': [{'allow': 'private'}]}");
        assertThat(listeners.get()).hasSize(1);
        assertThat(announced.get().applications()).hasSize(1);
    }

    @Test
    void aPortThatIsInUseIsReplaced() {
        ParentPorts ports = new ParentPorts(new PortRange(20_000, 20_001), HERE, Map.of());
        int first = open(serve(ports, "a")).get(0);

        assertThat(ports.giveUpBusy(
                        List.of(new SpecProblem(
                                SpecProblem.Kind.LISTENER,
                                "parents-" + first,
                                "in use",
                                SpecProblem.Reason.PORT_IN_USE)),
                        cluster.clock.instant()))
                .isTrue();
        assertThat(open(serve(ports, "a"))).hasSize(1).doesNotContain(first);
    }

    @Test
    void aMemberCannotTakeAnOpenPortByAskingForItAsItsListenPort() {
        ParentPorts ports = new ParentPorts(new PortRange(8_500, 8_510), HERE, Map.of());
        int port = open(serve(ports, "a")).get(0);
        cluster.backend("thief", TestCluster.application("raw", ApplicationProtocol.TCP, port, List.of("/")));

        assertThat(serve(ports, "a").listeners())
                .filteredOn(listener -> listener.port() == port)
                .as("the proxy opens the first")
                .extracting(ListenerSpec::name)
                .containsExactly("parents-" + port, "" + port);
        assertThat(ports.ports()).containsEntry(new ParentPorts.Key("a", ""), port);
        ParentPorts restarted = new ParentPorts(new PortRange(8_500, 8_510), HERE, ports.ports());
        assertThat(open(serve(restarted, "a"))).hasSize(2).doesNotContain(port);
    }

    @Test
    void membersCannotOpenPortsWithoutEnd() {
        ParentPorts ports = new ParentPorts(new PortRange(20_000, 29_999), HERE, Map.of());
        for (String round : List.of("a", "b")) {
            serve(
                    ports,
                    IntStream.range(0, ParentPorts.MAX_PORTS + 10)
                            .mapToObj(i -> round + i)
                            .toArray(String[]::new));
        }
        assertThat(ports.ports()).hasSize(ParentPorts.MAX_PORTS + ParentPorts.MAX_KEPT);
    }

    @Test
    void portsSurviveARestartAndSoDoTheSameParents() {
        SavedBranch saved = new SavedBranch(
                Set.of(HERE),
                Map.of(new ParentPorts.Key("a", ""), 20_007, new ParentPorts.Key("b", "two words"), 20_008));

        assertThat(SavedBranch.parse(saved.text("up"), "up")).isEqualTo(saved);
        assertThat(SavedBranch.parse(saved.text("up"), "other").parents()).isEmpty();
        assertThat(open(serve(new ParentPorts(new PortRange(20_000, 29_999), HERE, saved.ports()), "a")))
                .containsExactly(20_007);
    }

    @Test
    void onlyLoadBalancersAreParentsAndOneThatLeftCountsForAWhile() {
        ParentAddresses addresses = new ParentAddresses(Set.of());
        cluster.joinLoadBalancer("second");
        addresses.update(cluster.currentView(), parent -> Optional.empty(), Instant.EPOCH);
        cluster.leave("second");
        addresses.update(cluster.currentView(), parent -> Optional.empty(), Instant.EPOCH);
        addresses.update(
                cluster.currentView(),
                parent -> Optional.empty(),
                Instant.EPOCH.plus(ADDRESS_KEPT).minusSeconds(1));
        assertThat(addresses.addresses()).containsOnly(address("lb"), address("second"));

        Instant later = Instant.EPOCH.plus(ADDRESS_KEPT).plusSeconds(1);
        addresses.update(cluster.currentView(), parent -> Optional.empty(), later);
        addresses.update(
                new ClusterView(cluster.member("host"), List.of(cluster.member("host")), Set.of()),
                parent -> Optional.empty(),
                later.plusSeconds(86_400));
        assertThat(addresses.addresses()).containsOnly(address("lb"));
    }

    private InetAddress address(String member) {
        return cluster.member(member).address().getAddress();
    }

    @ParameterizedTest
    @CsvSource({"OFF, true, true, true", "AUTO, true, false, false", "ON, false, false, false"})
    void anAddressFromWhichAParentUsesTheTunnelIsNotBelieved(
            TunnelMode tunnel, boolean inPrivate, boolean inPublic, boolean here) {
        List<InetAddress> parents = Stream.of("10.77.77.1", "203.0.113.1", "127.0.0.1")
                .map(text -> IpLiteral.parse(text).orElseThrow())
                .toList();

        var admitted = ParentAddresses.admitted(Set.copyOf(parents), List.of(), tunnel);

        assertThat(parents.stream().map(admitted::contains)).containsExactly(inPrivate, inPublic, here);
    }
}
