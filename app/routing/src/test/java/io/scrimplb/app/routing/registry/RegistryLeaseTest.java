package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.routing.planner.LeaseStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.Capacity;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a server gets that announces an application without a backend process. */
class RegistryLeaseTest {
    private static final Claims EXAMPLE_COM = new Claims(List.of("*.example.com"), List.of(new PortRange(1, 65_535)));

    private final TestCluster cluster = new TestCluster();

    private String announce(Claims claims, String address, String seen, Application application) {
        InetAddress at = TestCluster.address(address);
        String id = LeasedEndpoint.id(application.name(), at, application.applicationPort(), claims);
        cluster.registry.leased(new LeasedEndpoint(
                id, at, application, new MemberFacts(claims, Optional.of(TestCluster.address(seen)))));
        return id;
    }

    private LeaseStatus status(String id) {
        return cluster.registry.status().leases().stream()
                .filter(lease -> lease.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void serversWithTheSameApplicationShareItAndSoDoesABackend() {
        cluster.backend("web", http("blog", "blog.test"));
        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));
        announce(Claims.UNLIMITED, "2001:db8::7", "2001:db8::7", http("blog", "blog.test"));

        assertThat(cluster.routes()).containsExactly("8080 blog.test / blog");
        assertThat(cluster.endpoints("blog"))
                .containsExactly("blog@10.1.0.1:3000", "blog@[2001:db8:0:0:0:0:0:7]:3000", "web");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void drfKnowsTheSizeOfALeasedServerOrSaysThatItDoesNot() throws Exception {
        String body = "{\"port\": 3000, \"balance\": \"drf\"%s}";
        Application unsized =
                AnnouncementRequest.read("jobs", body.formatted("")).application();
        Application sized = AnnouncementRequest.read("jobs", body.formatted(", \"cpu\": 0.5, \"memory\": \"1g\""))
                .application();
        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", sized);
        announce(Claims.UNLIMITED, "10.1.0.2", "10.1.0.2", unsized);
        assertThat(cluster.problems()).singleElement().asString().contains("10.1.0.2", "least connections");

        announce(Claims.UNLIMITED, "10.1.0.2", "10.1.0.2", sized);

        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.registry.spec().upstreams().get(0).endpoints())
                .hasSize(2)
                .allMatch(endpoint -> endpoint.capacity().equals(Optional.of(new Capacity(0.5, 1L << 30))));
    }

    @Test
    void anEndedLeaseDropsItsRoutesAtOnce() {
        String id = announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));

        assertThat(cluster.registry.leaseEnded(id)).isTrue();

        assertThat(cluster.registry.status().leases()).isEmpty();

        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.registry.leaseEnded(id)).isFalse();
    }

    @Test
    void theLeasesOfARevokedTokenEndAndTheirServersAreToBeDisconnected() {
        announce(EXAMPLE_COM, "10.1.0.1", "10.1.0.1", http("blog", "blog.example.com"));
        announce(Claims.UNLIMITED, "10.1.0.2", "10.1.0.2", http("shop", "shop.test"));

        assertThat(cluster.registry.admitOnly(facts -> facts.claims().unlimited()))
                .containsExactly(new InetSocketAddress("10.1.0.1", 3000));
        assertThat(cluster.routes()).containsExactly("8080 shop.test / shop");
    }

    @Test
    void aRepeatedAnnouncementChangesNothing() {
        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));
        long revision = cluster.registry.spec().revision();

        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));

        assertThat(cluster.registry.spec().revision()).isEqualTo(revision);
    }

    @Test
    void theLimitsOfATokenHoldAndTheStatusSaysWhatIsMissing() {
        String id = announce(EXAMPLE_COM, "10.1.0.1", "10.1.0.1", http("blog", "blog.example.com", "bank.test"));

        assertThat(cluster.routes()).containsExactly("8080 blog.example.com / scrimp:closed");
        assertThat(status(id).routes()).isEmpty();
        assertThat(status(id).problems())
                .singleElement()
                .asString()
                .contains("claims bank.test, which its join token does not allow");
    }

    @Test
    void addressesOfTheLoadBalancerAndOfCloudServicesAreRefused() {
        for (String address : List.of("127.0.0.1", TestCluster.OWN_HOST, "169.254.169.254", "fd00:ec2::254")) {
            String id = announce(Claims.UNLIMITED, address, "10.1.0.1", http("blog", "blog.test"));

            assertThat(cluster.endpoints("blog")).as(address).isEmpty();
            assertThat(status(id).routes()).as(address).isEmpty();
            assertThat(status(id).problems())
                    .as(address)
                    .singleElement()
                    .asString()
                    .contains("is left out. Hint: Check address and port");
            cluster.registry.leaseEnded(id);
        }
    }

    @Test
    void anApplicationOnTheLoadBalancersOwnHostIsServedIfItIsAnnouncedFromThere() {
        announce(Claims.UNLIMITED, "127.0.0.1", "127.0.0.1", http("blog", "blog.test"));

        assertThat(cluster.endpoints("blog")).containsExactly("blog@127.0.0.1:3000");
    }

    @Test
    void suchEndpointsAreCheckedEvenIfTheApplicationAsksForNoChecks() {
        cluster.backend("web", http("wiki", "wiki.test"));
        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));

        assertThat(check("wiki")).isEmpty();
        assertThat(check("blog")).hasValueSatisfying(check -> {
            assertThat(check.path()).isEmpty();
            assertThat(check.interval()).isEqualTo(Duration.ofSeconds(5));
        });
    }

    private Optional<HealthCheckSpec> check(String name) {
        UpstreamSpec upstream = cluster.registry.spec().upstreams().stream()
                .filter(candidate -> candidate.name().equals(name))
                .findFirst()
                .orElseThrow();
        return upstream.endpointPolicy().check();
    }

    @Test
    void aNewPolicyAppliesToThemToo() {
        announce(Claims.UNLIMITED, "10.1.0.1", "10.1.0.1", http("blog", "blog.test"));

        cluster.registry.setPolicy(TestCluster.policy(List.of("example.com")));

        assertThat(cluster.routes()).isEmpty();
    }
}
