package io.scrimplb.app.routing.tunnel;

import static io.scrimplb.app.routing.registry.TestCluster.reachedAt;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ApplicationAddressesTest {
    /** An address of every machine. */
    private static final String OWN = "127.0.0.5";

    private static final String LOOPBACK6 = "0:0:0:0:0:0:0:1";
    private static final int ADMIN = 9495;
    private static final int SHOP = 8081;

    private static ApplicationAddresses announced(TunnelMode mode, @Nullable String configured, String own, int port) {
        ApplicationAddresses addresses = new ApplicationAddresses(
                Role.BACKEND,
                Optional.ofNullable(configured).flatMap(IpLiteral::parse),
                () -> Optional.of(new InetSocketAddress("127.0.0.1", ADMIN)));
        addresses.announced(
                new Announcement(1, configured, List.of(reachedAt(port, "shop")), false, mode),
                IpLiteral.parse(own).orElseThrow());
        return addresses;
    }

    private static List<String> hosts(TunnelMode mode, @Nullable String configured, String own) {
        return announced(mode, configured, own, SHOP).of(SHOP).stream()
                .map(address -> address.getAddress().getHostAddress())
                .toList();
    }

    @Test
    void tunnelsLeadOnlyToWhatIsAnnouncedNow() {
        ApplicationAddresses addresses = announced(TunnelMode.ON, null, OWN, SHOP);
        assertThat(addresses.offers(SHOP)).isTrue();
        assertThat(addresses.offers(22)).isFalse();

        addresses.announced(Announcement.NONE, IpLiteral.parse(OWN).orElseThrow());

        assertThat(addresses.offers(SHOP)).isFalse();
    }

    @Test
    void aPortIsOfferedOnlyForTheProtocolThatItWasAnnouncedWith() {
        ApplicationAddresses addresses = announced(TunnelMode.ON, null, OWN, SHOP);
        Application vpn = TestCluster.udp("vpn", 8500);
        Application container = vpn.at(53, NamedEndpoint.of("one", "172.17.0.2"));
        addresses.announced(
                new Announcement(2, null, List.of(reachedAt(SHOP, "shop"), vpn, container), false, TunnelMode.ON),
                IpLiteral.parse(OWN).orElseThrow());

        for (boolean udp : List.of(false, true)) {
            assertThat(addresses.offered(new TunnelTarget(0, SHOP, udp)).isEmpty())
                    .isEqualTo(udp);
            assertThat(addresses
                            .offered(new TunnelTarget(0, vpn.applicationPort(), udp))
                            .isEmpty())
                    .isEqualTo(!udp);
            assertThat(addresses
                            .offered(new TunnelTarget(ApplicationAddresses.hostNumber(container), 53, udp))
                            .isEmpty())
                    .isEqualTo(!udp);
        }
    }

    @Test
    void withATunnelAnApplicationMayListenOnLoopback() {
        assertThat(hosts(TunnelMode.OFF, null, OWN)).containsExactly(OWN);
        assertThat(hosts(TunnelMode.ON, null, OWN)).containsExactly("127.0.0.1", LOOPBACK6);
        assertThat(hosts(TunnelMode.AUTO, null, OWN)).containsExactly(OWN, "127.0.0.1", LOOPBACK6);
        assertThat(hosts(TunnelMode.AUTO, OWN, OWN)).containsExactly(OWN, "127.0.0.1", LOOPBACK6);
    }

    @ParameterizedTest
    @EnumSource
    void theConfiguredAddressOfAnotherContainerIsTheOnlyOne(TunnelMode mode) {
        assertThat(hosts(mode, "172.29.77.2", OWN)).containsExactly("172.29.77.2");
    }

    @Test
    void autoSendsNothingToThePublicAddressOfItsNat() {
        assertThat(hosts(TunnelMode.AUTO, "203.0.113.9", OWN))
                .contains("127.0.0.1")
                .doesNotContain("203.0.113.9");
        assertThat(hosts(TunnelMode.AUTO, null, "203.0.113.9"))
                .contains("127.0.0.1")
                .doesNotContain("203.0.113.9");
    }

    @Test
    void theAdminPortIsRefusedAndTheStatusSaysSo() {
        ApplicationAddresses addresses = announced(TunnelMode.ON, null, OWN, ADMIN);

        assertThat(addresses.offers(ADMIN)).isFalse();
        assertThat(addresses.problems())
                .extracting(problem -> problem.object() + " " + problem.code().id() + ": " + problem.details())
                .singleElement()
                .asString()
                .startsWith("port 9495 tunnel-to-admin-port");
    }

    @Test
    void aTunnelLeadsToAnOwnAddressOnlyAtItsPortAndWhileItIsAnnounced() {
        ApplicationAddresses addresses = announced(TunnelMode.ON, null, OWN, SHOP);
        Application web = reachedAt(80, "shop").at(80, NamedEndpoint.of("web", "172.17.0.2"));
        long number = ApplicationAddresses.hostNumber(web);
        InetAddress own = IpLiteral.parse(OWN).orElseThrow();
        addresses.announced(new Announcement(2, null, List.of(web), false, TunnelMode.ON), own);

        assertThat(addresses.offered(new TunnelTarget(number, 80)))
                .containsExactly(new InetSocketAddress("172.17.0.2", 80));
        assertThat(addresses.offered(new TunnelTarget(number, 22))).isEmpty();
        assertThat(addresses.offered(new TunnelTarget(0, 80))).isEmpty();

        Application successor = web.at(80, NamedEndpoint.of("other", "172.17.0.2"));
        addresses.announced(new Announcement(3, null, List.of(successor), false, TunnelMode.ON), own);
        assertThat(addresses.offered(new TunnelTarget(number, 80))).isEmpty();
    }

    @Test
    void aContainerThatReusesANameAndAnAddressGetsAnotherTunnelAddress() {
        Application web = Application.named("web").withPort(80).withHost("172.17.0.2");
        Application before = web.withOrigin(new Origin(Origin.Kind.CONTAINER, "web", 1));
        Application after = web.withOrigin(new Origin(Origin.Kind.CONTAINER, "web", 2));

        assertThat(ApplicationAddresses.hostNumber(after)).isNotEqualTo(ApplicationAddresses.hostNumber(before));
    }
}
