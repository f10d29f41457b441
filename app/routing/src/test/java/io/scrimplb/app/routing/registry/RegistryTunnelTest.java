package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the registry makes of backends with tunnels. */
final class RegistryTunnelTest {
    private final TestCluster cluster = new TestCluster();

    private static Application database() {
        return Application.named("db")
                .withProtocol(ApplicationProtocol.TCP)
                .withListenPort(8500)
                .withPort(5432);
    }

    private void throughTunnel(Application... applications) {
        InetAddress tunnel = TunnelAddress.of(1);
        cluster.registry.applyAnnouncement(
                cluster.member("pi"),
                new Announcement(1, tunnel.getHostAddress(), List.of(applications)),
                new MemberFacts(Claims.UNLIMITED, Optional.of(tunnel)));
    }

    private void directly(Application... applications) {
        cluster.announce(
                "pi", Claims.UNLIMITED, new Announcement(1, null, List.of(applications), false, TunnelMode.AUTO));
    }

    @Test
    void rawTcpThroughATunnelNeedsNoAllowList() {
        cluster.joinBackends("pi");
        throughTunnel(database(), http("blog"));

        assertThat(cluster.endpoints("db")).hasSize(1);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aDirectWayThatAutoHasFoundIsNotPassedToOtherLoadBalancers() {
        cluster.joinBackends("pi");
        directly(http("blog"));
        cluster.leave("pi");

        assertThat(cluster.endpoints("blog")).hasSize(1);
        assertThat(cluster.registry.awayInUse()).isEmpty();
    }

    @Test
    void aUdpApplicationIsMissedAndThenForgottenWhenItsTunnelHasGone() {
        cluster.joinBackends("pi");
        throughTunnel(udp("vpn", 8500));
        cluster.leave("pi");

        cluster.pass(Duration.ofMinutes(1));
        assertThat(cluster.listeners()).hasSize(2);
        assertThat(cluster.problems()).singleElement().asString().contains("cannot be reached");

        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.applications()).doesNotContain("vpn");
        cluster.pass(Duration.ofHours(1));
        assertThat(cluster.listeners()).containsExactly("8080 Http");
    }

    @Test
    void aRunThatBeginsInItsTunnelReplacesTheLastOneWhenItGoesDirect() {
        cluster.joinBackends("pi");
        directly(http("blog", "blog.test"), http("removed", "removed.test"));
        cluster.leave("pi");
        cluster.nextRunJoins("pi");

        throughTunnel(http("blog", "blog.test"));
        directly(http("blog", "blog.test"));

        assertThat(cluster.applications()).doesNotContain("removed");
    }

    @Test
    void theLabelOfAnEndpointOutlastsItUntilManyOthersHaveGone() {
        TunnelLabels labels = new TunnelLabels();
        TestCluster home = new TestCluster().backendAt("home", "100::1");
        labels.setMachineNames(home.registry.machineNames());
        for (int port = 3000; port < 3300; port++) {
            home.announce("home", TestCluster.reachedAt(port, "blog"));
            labels.follow(home.registry.spec());
        }

        assertThat(labels.of("[100:0:0:0:0:0:0:1]:3299")).isEqualTo("home:3299");
        assertThat(labels.of("[100:0:0:0:0:0:0:1]:3100")).isEqualTo("home:3100");
        assertThat(labels.of("[100:0:0:0:0:0:0:1]:3000")).doesNotContain("home");
    }
}
