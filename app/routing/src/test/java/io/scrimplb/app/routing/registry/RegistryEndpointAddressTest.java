package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.reachedAt;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Addresses to which a member must not send clients (CWE-918). */
class RegistryEndpointAddressTest {
    private static final Claims TOKEN = new Claims(List.of("*.test"), List.of(new PortRange(1, 65_535)));

    private final TestCluster cluster = new TestCluster();

    private void forbid(String host, int port) {
        cluster.registry.setPolicy(TestCluster.forbidding(new InetSocketAddress(host, port)));
    }

    private void assertRefused(String reason) {
        assertThat(cluster.endpoints("blog")).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .startsWith("application blog: ")
                .contains(reason, "left out")
                .doesNotContain("\n");
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, own host",
        "127.9.9.9, own host",
        "::1, own host",
        "::ffff:127.0.0.1, own host",
        "[::1], own host",
        "169.254.169.254, link-local",
        "fe80::1, link-local",
        "0.0.0.0, not the address of a host",
        "::, not the address of a host",
        "224.0.0.1, not the address of a host",
        "ff02::1, not the address of a host"
    })
    void anAdvertisedAddressThatBelongsToNoBackendIsRefused(String advertised, String reason) {
        cluster.joinBackends("web");
        cluster.announceAt("web", advertised, http("blog"));
        assertRefused(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, *, 172.17.0.2, true",
        "127.0.0.1, *, 203.0.113.7, false",
        "127.0.0.1, *.test, 172.17.0.2, false",
        "10.0.0.2, *, 172.17.0.2, false"
    })
    void ofInvitedBackendsOnlyAnOperatorOnThisHostMayNameTheAddressOfAContainer(
            String seen, String domains, String container, boolean accepted) {
        cluster.backendAt("web", seen);
        Claims invited = new Claims(List.of(domains), TOKEN.ports());

        cluster.announceAt(
                "web", invited, null, http("shop", "shop.test").at(80, NamedEndpoint.of("shop-1", container)));

        assertThat(cluster.upstreamAt("shop.test").endpoints()).hasSize(accepted ? 1 : 0);
    }

    @Test
    void aBackendOnTheSameHostMayUseLoopback() {
        cluster.backendAt("web", "127.0.0.1", http("blog"));
        cluster.announceAt("web", "127.0.0.1", http("blog"));
        assertThat(cluster.endpoints("blog")).hasSize(1);
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "0.0.0.0"})
    void theAdminAddressIsRefused(String bound) {
        forbid(bound, 9494);
        cluster.backendAt("web", "127.0.0.1", reachedAt(9494, "blog"));
        assertRefused("admin address");
    }

    @Test
    void aWildcardForbidsEveryAddressOfTheHostAndNoOther() {
        forbid("0.0.0.0", 9494);
        cluster.backend("other", reachedAt(9494, "shop"));
        cluster.backendAt("web", TestCluster.OWN_HOST, reachedAt(9494, "blog"));
        assertThat(cluster.endpoints("shop")).hasSize(1);
        assertRefused("admin address");
    }

    @Test
    void aForbiddenEndpointIsRemovedAndStaysForbiddenAfterAReload() {
        cluster.backendAt("web", TestCluster.OWN_HOST, reachedAt(9999, "blog"));
        assertThat(cluster.endpoints("blog")).hasSize(1);
        forbid(TestCluster.OWN_HOST, 9999);
        assertRefused("cluster port");
        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        assertRefused("cluster port");
    }

    @Test
    void anEndpointThatIsAListenerOfThisLoadBalancerIsLeftOut() {
        cluster.backendAt("web", "127.0.0.1", reachedAt(TestCluster.DEFAULT_PORT, "blog"));
        assertRefused("itself is listening");
    }

    @Test
    void theSamePortOnAnotherHostIsAccepted() {
        cluster.backend("web", reachedAt(TestCluster.DEFAULT_PORT, "blog"));
        assertThat(cluster.endpoints("blog")).hasSize(1);
        assertThat(cluster.problems()).isEmpty();
    }

    /** The member claims the load balancer's own address, but connects from elsewhere. */
    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1", TestCluster.OWN_HOST})
    void aMemberThatLiesAboutItsOwnAddressDoesNotReachThisHost(String claimed) {
        cluster.backendAt("web", claimed, "10.0.0.66", http("blog"));
        assertRefused("own host");
        cluster.announceAt("web", claimed, http("blog"));
        assertRefused("own host");
    }

    /** Both are behind one router, and share its outside address. */
    @Test
    void aMemberBehindTheSameTranslationIsNotTakenForThisHost() {
        forbid("203.0.113.7", 9999);
        cluster.backendAt("web", "10.0.0.7", "203.0.113.7", http("blog"));
        cluster.announceAt("web", "127.0.0.1", http("blog"));
        assertRefused("own host");
        cluster.announceAt("web", "203.0.113.7", http("blog"));
        assertRefused("own host");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "fd00:ec2::254",
                "fd20:ce::254",
                "168.63.129.16",
                "100.100.100.200",
                "192.0.0.192",
                "64:ff9b::a9fe:a9fe",
                "2002:a9fe:a9fe::1",
                "64:ff9b::7f00:1",
                "::a9fe:a9fe"
            })
    void metadataServicesOfCloudsAreRefused(String advertised) {
        cluster.joinBackends("web");
        cluster.announceAt("web", advertised, http("blog"));
        assertThat(cluster.endpoints("blog")).isEmpty();
        assertThat(cluster.problems()).hasSize(1);
    }

    @Test
    void aMemberWithATokenHasTheAddressOfItsConnection() {
        cluster.backendAt("web", "10.0.0.7", "10.0.0.66");
        cluster.limited("web", TOKEN, http("blog", "a.test"));
        assertThat(address("blog")).isEqualTo("10.0.0.66");

        cluster.announceAt("web", TOKEN, "10.0.0.7", http("blog", "a.test"));
        assertRefused("connects from 10.0.0.66. Its join token allows only the address that it connects from");
    }

    @Test
    void aMemberWithATokenGetsNoAddressThatCannotBeComparedWithItsConnection() {
        cluster.joinBackends("web");

        cluster.registry.applyAnnouncement(
                cluster.member("web"),
                new Announcement(1, "10.0.0.7", List.of(http("blog", "a.test"))),
                new MemberFacts(TOKEN, Optional.empty()));

        assertRefused("10.0.0.7");
    }

    @ParameterizedTest
    @CsvSource({"true, false, 4000, 0", "false, true, 4000, 0", "true, true, 4001, 1"})
    void neitherATokenNorAContainerReachesThePortOfADirectoryOnThisHost(
            boolean token, boolean container, int port, int endpoints) {
        cluster.registry.registerSelf(cluster.member("lb"), Set.of(4000));
        cluster.backendAt("web", "127.0.0.1");
        Application blog = http("blog", "a.test").withPort(port);

        cluster.announceAt(
                "web",
                token ? TOKEN : Claims.UNLIMITED,
                null,
                container ? blog.withOrigin(new Origin(Origin.Kind.CONTAINER, "blog-1", 1)) : blog);

        assertThat(cluster.endpoints("blog")).hasSize(endpoints);
    }

    @Test
    void aTokenMayNameFurtherAddressesButNotThisHosts() {
        Claims named = new Claims(
                TOKEN.domains(),
                TOKEN.ports(),
                List.of(
                        NetworkTypes.network("10.0.0.0/24").orElseThrow(),
                        NetworkTypes.network(TestCluster.OWN_HOST).orElseThrow()));
        cluster.backendAt("web", "10.0.0.7", "192.0.2.1");
        cluster.announceAt("web", named, "10.0.0.9", http("blog", "a.test"));
        assertThat(address("blog")).isEqualTo("10.0.0.9");

        cluster.announceAt("web", named, TestCluster.OWN_HOST, http("blog", "a.test"));
        assertRefused("own host");
    }

    /**
     * The load balancer is behind a NAT that gives all connections one address, like a published port in Kubernetes.
     */
    @Test
    void aMemberMayUseTheAddressThatItsTokenNames() {
        Claims named = new Claims(
                TOKEN.domains(),
                TOKEN.ports(),
                List.of(NetworkTypes.network("10.0.0.0/24").orElseThrow()));
        cluster.backendAt("web", "10.0.0.7", "192.0.2.1");
        cluster.limited("web", named, http("blog", "a.test"));
        assertThat(address("blog")).isEqualTo("10.0.0.7");
    }

    /** The member gets its cluster connection through a port of another load balancer. */
    @Test
    void aMemberWithATokenCannotUseTheAddressOfAnotherLoadBalancer() {
        cluster.backendAt("web", "10.0.0.66");
        cluster.joinLoadBalancer("lb2");
        String other = cluster.member("lb2").address().getAddress().getHostAddress();
        cluster.backendAt("evil", other);
        cluster.limited("evil", TOKEN, http("blog", "a.test"));
        assertRefused("belongs to another load balancer");

        cluster.leave("lb2");
        assertThat(cluster.endpoints("blog")).hasSize(1);
        cluster.joinLoadBalancer("lb2");
        assertRefused("belongs to another load balancer");
    }

    @Test
    void anAddressThatThisHostGetsLaterIsRefusedFromThenOn() {
        cluster.backendAt("web", "10.0.0.7", http("blog"));
        cluster.announceAt("web", "198.51.100.10", http("blog"));
        assertThat(cluster.endpoints("blog")).hasSize(1);

        cluster.hostAddresses = Set.of(TestCluster.address("198.51.100.10"));
        cluster.pass(Duration.ofSeconds(30));
        assertRefused("own host");
    }

    /** The policy is set again when the cluster address has appeared or changed. */
    @Test
    void aNewPolicyBringsTheAddressesOfThisHostUpToDate() {
        cluster.backendAt("web", "10.0.0.7", http("blog"));
        cluster.announceAt("web", "198.51.100.10", http("blog"));
        cluster.hostAddresses = Set.of(TestCluster.address("198.51.100.10"));

        cluster.registry.setPolicy(cluster.policyInForce);

        assertRefused("own host");
    }

    @Test
    void aListenAddressIsRefusedBeforeThisHostHasItAndUntilItIsRemoved() {
        cluster.backendAt("web", "10.0.0.7", http("blog"));
        cluster.announceAt("web", "198.51.100.10", http("blog"));

        cluster.registry.setPolicy(TestCluster.listeningOn(TestCluster.address("198.51.100.10")));
        assertRefused("own host");

        cluster.registry.setPolicy(cluster.policyInForce);
        assertThat(cluster.endpoints("blog")).hasSize(1);
    }

    @Test
    void theAddressesOfThisHostAreKeptWhileTheyCannotBeRead() {
        cluster.backendAt("web", "10.0.0.7", http("blog"));
        cluster.announceAt("web", TestCluster.OWN_HOST, http("blog"));
        cluster.hostAddresses = Set.of();
        cluster.pass(Duration.ofSeconds(30));
        assertRefused("own host");
    }

    private String address(String upstream) {
        return cluster.registry.spec().upstreams().stream()
                .filter(spec -> spec.name().equals(upstream))
                .flatMap(spec -> spec.endpoints().stream())
                .map(endpoint -> endpoint.address().getAddress().getHostAddress())
                .findFirst()
                .orElse("none");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTunnelOfAnotherBackendIsRefusedWhateverTheRights(boolean secret) {
        AddressRange all = new AddressRange(TestCluster.address("::"), 0);
        cluster.joinBackends("web");
        cluster.announceAt(
                "web",
                secret ? Claims.UNLIMITED : new Claims(List.of(), TOKEN.ports(), List.of(all)),
                "100::1",
                http("blog"));
        assertRefused("the tunnel of another backend");
    }
}
