package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static io.scrimplb.app.routing.registry.TestCluster.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Who gets a UDP port, and that nothing treats it as a TCP port. */
final class RegistryUdpTest {
    private final TestCluster cluster = new TestCluster();

    private static Claims naming(int port, String domain) {
        return new Claims(List.of(domain), List.of(PortRange.of(port)));
    }

    private void configure(boolean http3, Optional<InetSocketAddress> nameServer) {
        var tls = new ListenerTlsPolicy(true, Set.of(8081), OptionalInt.empty(), 443, true, http3);
        cluster.registry.setPolicy(new RegistryPolicy(
                new ClaimPolicy(
                        TestCluster.LISTEN_PORTS, List.of(), 443, ApplicationDefaults.BUILT_IN, tls, Optional.empty()),
                RegistryPolicy.Retention.defaults(),
                new RegistryPolicy.Forwarding(
                        List.of(TestCluster.address("0.0.0.0")),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of(),
                        List.of(),
                        List.of(),
                        nameServer),
                Set.of(),
                SharedConfig.EMPTY));
    }

    private List<String> problems() {
        return cluster.problems().stream()
                .filter(line -> line.startsWith("application "))
                .toList();
    }

    private Placement adding(String member, Application application) {
        return cluster.registry
                .placement(
                        cluster.member(member),
                        new Inquiry(
                                1,
                                Inquiry.Question.ADDING,
                                application.name(),
                                AnnouncementCodec.encode(new Announcement(0, null, List.of(application)))
                                        .text()),
                        port -> true)
                .orElseThrow();
    }

    @Test
    void tcpAndUdpShareAPortNumber() {
        cluster.backend("a", tcp("dns-tcp", 8053), udp("quic", TestCluster.DEFAULT_PORT))
                .limited("b", naming(8053, "b.test"), udp("dns", 8053));

        assertThat(cluster.listeners()).containsExactly("8053 Tcp", "8053/udp Udp", "8080 Http", "8080/udp Udp");
        assertThat(problems()).isEmpty();
        assertThat(cluster.registry.status().applications())
                .flatExtracting(ApplicationStatus::routes)
                .containsExactlyInAnyOrderElementsOf(TestRoutes.of(":8053 tcp", ":8053 udp", ":8080 udp"));
    }

    @Test
    void theFirstNameGetsAUdpPort() {
        cluster.backend("a", udp("game", 8500)).backend("b", udp("late", 8500)).backend("c");

        assertThat(problems())
                .singleElement()
                .asString()
                .contains("late", "is set up for UDP port 8500, but port 8500/udp is used by application game");
        assertThat(adding("c", udp("third", 8500)).notes())
                .singleElement()
                .asString()
                .contains("port 8500/udp is used by application game");
        assertThat(adding("c", tcp("db", 8500)).state()).isEqualTo(Placement.State.FREE);
    }

    @Test
    void aTokenHasToNameThePortBesideItsDomains() {
        cluster.limited("a", token("a.test"), udp("one", 8500))
                .limited("b", naming(8501, "*"), udp("two", 8502))
                .limited("c", naming(443, "c.test"), udp("three", 443));

        assertThat(cluster.listeners()).containsExactly("8080 Http");
        assertThat(problems()).hasSize(3).allMatch(line -> line.contains("join token"));
    }

    @Test
    void http3KeepsTheUdpPortsOfHttpsListeners() {
        configure(true, Optional.empty());
        cluster.backend(
                "a",
                udp("first", 443),
                udp("second", 8443),
                udp("third", 8081),
                httpAt(8443, "shop", "a.test"),
                httpAt(8081, "plain", "a.test"));

        assertThat(cluster.listeners()).containsExactly("443 Http", "8081 Http", "8081/udp Udp", "8443 Http");
        assertThat(problems()).hasSize(2).allMatch(line -> line.contains("HTTP/3 uses the UDP port"));

        configure(false, Optional.empty());
        assertThat(cluster.listeners()).contains("443/udp Udp", "8443/udp Udp");
    }

    @Test
    void theNameServerKeepsItsPortForBothProtocols() {
        configure(false, Optional.of(new InetSocketAddress(TestCluster.OWN_HOST, 8053)));
        cluster.backend("a", udp("one", 8053), tcp("two", 8053));

        assertThat(cluster.listeners()).containsExactly("443 Http");
        assertThat(problems()).hasSize(2).allMatch(line -> line.contains("dns.address"));
    }

    @Test
    void onlyAUdpPortOfTheLoadBalancerIsALoop() {
        cluster.registry.setPolicy(TestCluster.forbidding(new InetSocketAddress("127.0.0.1", 3000)));
        cluster.backendAt(
                "a",
                "127.0.0.1",
                udp("admin", 8500),
                udp("http", 8501).at(TestCluster.DEFAULT_PORT, null),
                udp("loop", 8502).at(8500, null));

        assertThat(cluster.endpoints("admin")).hasSize(1);
        assertThat(cluster.endpoints("http")).hasSize(1);
        assertThat(cluster.endpoints("loop")).isEmpty();
        assertThat(adding("a", udp("same", 8600).at(8600, null)).notes())
                .singleElement()
                .asString()
                .contains("cannot both use port 8600/udp");
    }

    @Test
    void aNameServerThatIsOpenToAllIsAProblem() {
        cluster.backend("a", udp("dns", 8053).at(53, null), udp("vpn", 8500));
        assertThat(problems()).singleElement().asString().startsWith("application dns: Port 8053/udp is open to all");

        cluster.decide("applications", "dns", "{'filters': [{'allow': 'private'}]}");
        assertThat(problems()).isEmpty();
    }

    @Test
    void theDefaultHealthCheckDoesNotApply() {
        cluster.backend("a", udp("dns", 8053), tcp("db", 8053)).decide("defaults", "applications", "{'health': {}}");

        assertThat(cluster.registry.spec().upstreams())
                .filteredOn(upstream -> upstream.endpointPolicy().check().isPresent())
                .extracting(UpstreamSpec::name)
                .containsExactly("db");
    }

    @Test
    void theEndpointOfAnAwayBackendServesWithoutAConnectionToIt() {
        cluster.backend("a", udp("vpn", 8500)).leave("a");
        assertThat(cluster.registry.takeEndpointsToCheck()).isEmpty();

        cluster.pass(Duration.ofHours(1));
        assertThat(cluster.endpoints("vpn")).hasSize(1);
        assertThat(cluster.registry.takeEndpointsToCheck()).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().doesNotContain("cannot be reached");

        cluster.pass(Duration.ofDays(1));
        cluster.pass(Duration.ofHours(1));
        assertThat(cluster.listeners()).containsExactly("8080 Http");
    }
}
