package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.TunnelMode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Applications that are removed on purpose, those that are missing by accident, and those of a load balancer itself. */
class RegistryRemovalTest {
    private static final Application SITE = http("site", "a.test");
    private static final Application ADMIN =
            application("admin", ApplicationProtocol.HTTP, null, List.of("/admin"), "a.test");
    private static final String SITE_ROUTE = "8080 a.test / site";
    private static final String ADMIN_ROUTE = "8080 a.test /admin admin";

    private final TestCluster cluster = new TestCluster();

    @Test
    void revokingAMachineThatHasDiedForgetsItsApplications() {
        cluster.backend("web", TestCluster.http("blog", "blog.test"));
        cluster.die("web");
        cluster.pass(Duration.ofSeconds(30));
        assertThat(cluster.registry.status().applications())
                .singleElement()
                .satisfies(blog -> assertThat(blog.endpoints()).isEmpty());

        var unused = cluster.registry.admitOnly(facts -> false);

        assertThat(cluster.registry.status().applications()).isEmpty();
    }

    private static Announcement complete(Application... applications) {
        return new Announcement(100, null, List.of(applications), false, TunnelMode.OFF, true);
    }

    private void own(Registry registry, Set<Integer> ports, Application... applications) {
        registry.self(cluster.member("lb"), ports);
        registry.announced(
                cluster.member("lb"),
                complete(applications).via("127.0.0.1", List.of(applications), TunnelMode.AUTO),
                Registry.OWN);
    }

    @Test
    void whatALivingMemberRemovesIsGoneAtOnce() {
        cluster.backend("web", SITE, ADMIN).announce("web", Claims.UNLIMITED, complete(SITE));

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE);
        assertThat(cluster.registry.status().applications()).hasSize(1);
    }

    @Test
    void whatIsMissingByAccidentKeepsItsPath() {
        cluster.backend("web", SITE, ADMIN).announce("web", SITE);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, ADMIN_ROUTE);
    }

    @Test
    void aRestartIsNoRemoval() {
        cluster.backend("web", SITE, ADMIN).leave("web");
        cluster.nextRunJoins("web");
        cluster.announce("web", Claims.UNLIMITED, complete(SITE));

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, ADMIN_ROUTE);
    }

    @Test
    void anApplicationStaysWhileAnotherOfItsBackendsIsOnlyAway() {
        cluster.backend("web", SITE, ADMIN).backend("other", ADMIN).die("other");
        cluster.announce("web", Claims.UNLIMITED, complete(SITE));
        cluster.registry.checked(cluster.endpoint("other"), false);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, ADMIN_ROUTE);
    }

    @Test
    void aTokenDoesNotFreeWhatIsRememberedOfTheOperator() {
        cluster.backend("web", SITE, ADMIN).announce("web", SITE);
        cluster.limited("tenant", token("a.test"), ADMIN).announce("tenant", token("a.test"), complete());

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, ADMIN_ROUTE);
    }

    @Test
    void aDeletedLeaseIsGoneAndAnExpiredOneIsRemembered() {
        InetAddress host = TestCluster.address("10.0.0.77");
        var lease = new LeasedEndpoint("admin@x", host, ADMIN, new MemberFacts(Claims.UNLIMITED, Optional.of(host)));

        cluster.registry.leased(lease);
        cluster.registry.leaseEnded(lease.id(), true);
        assertThat(cluster.routes()).isEmpty();

        cluster.registry.leased(lease);
        cluster.registry.leaseEnded(lease.id(), false);
        assertThat(cluster.routes()).containsExactly(ADMIN_ROUTE);
    }

    @Test
    void aDeletedStaticBackendIsGoneUnlessItsDocumentIsBroken() {
        List<StaticBackend> one = List.of(new StaticBackend(
                Application.named("admin").withDomains(List.of("a.test")).withPaths(List.of("/admin")),
                List.of(new InetSocketAddress("10.0.0.77", 80))));

        cluster.registry.staticApplications(one);
        cluster.registry.staticApplications(List.of());
        assertThat(cluster.routes()).isEmpty();

        cluster.registry.staticApplications(one);
        cluster.registry.staticApplications(List.of(), false);
        assertThat(cluster.routes()).containsExactly(ADMIN_ROUTE);
    }

    @Test
    void theOwnApplicationsAreNotSavedAsABackend() {
        own(cluster.registry, Set.of(), SITE, ADMIN);

        assertThat(cluster.registry.backendsToSave()).isEmpty();
    }

    @Test
    void theLoopbackEndpointOfAnAwayBackendMeansNothingToAnotherLoadBalancer() {
        cluster.backendAt(
                "web", TestCluster.OWN_HOST, "127.0.0.1", SITE.at(3000, NamedEndpoint.of("3000", "127.0.0.1")));
        cluster.leave("web");
        assertThat(cluster.endpoints("site")).hasSize(1);

        Registry other = cluster.restarted();
        other.adopt(cluster.registry.awayInUse());

        assertThat(other.spec().upstreams())
                .allMatch(upstream -> upstream.endpoints().isEmpty());
    }

    @Test
    void aTokenOnThisMachineCannotAnnounceThePortOfAnOwnDirectory() {
        cluster.backendAt("tenant", "127.0.0.1");
        cluster.announce("tenant", token("b.test"), complete(http("thief", "b.test")));
        assertThat(cluster.problems()).isEmpty();

        own(cluster.registry, Set.of(3000), SITE);

        assertThat(cluster.problems()).singleElement().asString().contains("to serve a directory or socket");
        assertThat(cluster.endpoints("site")).containsExactly("lb");
    }
}
