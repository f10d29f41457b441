package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One backend offers several endpoints of an application. */
final class RegistryEndpointsTest {
    private static final Application BLOG = http("blog", "blog.test");
    private static final Claims TOKEN = token("blog.test", "shop.test");

    private final TestCluster cluster = new TestCluster();

    private static Application at(String host) {
        return BLOG.at(80, NamedEndpoint.of("web", host));
    }

    private static Application version(int port, String version, String... domains) {
        return Application.named("blog")
                .withProtocol(BLOG.protocol())
                .withDomains(List.of(domains))
                .withPort(port)
                .withVersion(version)
                .withOptions(BLOG.options());
    }

    private List<EndpointSpec> endpoints() {
        return cluster.upstreamAt("blog.test").endpoints();
    }

    @Test
    void eachEntryHasItsAddressNameAndVersionAndStaysWhileOthersGo() {
        cluster.backendAt(
                "a",
                "10.0.0.2",
                version(3000, "1.0.0", "blog.test"),
                TestCluster.later(version(80, "1.0.1", "blog.test", "new.test"))
                        .at(80, NamedEndpoint.of("web", "10.0.0.7")));

        assertThat(endpoints())
                .extracting(endpoint ->
                        AddressText.of(endpoint.address()) + " " + endpoint.name() + " " + endpoint.version())
                .containsExactly("10.0.0.2:3000 3000 1.0.0", "10.0.0.7:80 web 1.0.1");
        assertThat(cluster.upstreamAt("new.test").name()).isEqualTo("blog");
        assertThat(cluster.registry.status().applications().get(0).endpoints())
                .extracting(endpoint -> endpoint.name().isEmpty() ? endpoint.address() : endpoint.name())
                .containsExactly("10.0.0.2:3000", "web");
        assertThat(cluster.problems()).isEmpty();

        EndpointSpec first = endpoints().get(0);
        cluster.announce("a", version(3000, "1.0.0", "blog.test"));
        assertThat(endpoints()).containsExactly(first);
    }

    @Test
    void theProxyLearnsThatAnyContainerOfAnApplicationIsStarting() {
        NamedEndpoint web = NamedEndpoint.of("web", null);
        cluster.backend("a", BLOG.at(Application.NO_PORT, web)).backend("b", BLOG.at(Application.NO_PORT, web));
        assertThat(cluster.upstreamAt("blog.test").queue().starting()).isFalse();

        cluster.announce("b", BLOG.at(Application.NO_PORT, web.withStarting(true)));

        assertThat(cluster.upstreamAt("blog.test").queue().starting()).isTrue();
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anEndpointWithoutAnAddressKeepsTheRoutesAndIsNoFault() {
        cluster.backend("a", BLOG.at(Application.NO_PORT, NamedEndpoint.of("web", null)));
        cluster.pass(Duration.ofDays(1));

        assertThat(endpoints()).isEmpty();
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.7",
                "127.0.0.1",
                TestCluster.OWN_HOST,
                "169.254.169.254",
                "100::5",
                "100:1:2:3::5",
                "localhost"
            })
    void aTokenGainsNoAddress(String host) {
        cluster.limited("a", TOKEN, at(host));

        assertThat(endpoints()).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("The instance on a-00000002 is left out");
    }

    @Test
    void aTokenGainsNoDomainByAFurtherEntry() {
        cluster.limited("a", TOKEN, BLOG, version(3001, "1", "blog.test", "bank.test"));

        assertThat(cluster.registry.spec().routes()).extracting(RouteSpec::host).doesNotContain("bank.test");
    }

    @Test
    void theAddressOfAContainerCountsOnlyWithinItsNetworkOrOnItsMachine() {
        Application container = BLOG.at(
                80,
                new NamedEndpoint(
                        "web",
                        "172.17.0.2",
                        NetworkTypes.network("172.17.0.0/16").orElseThrow(),
                        false,
                        false,
                        false,
                        false,
                        null));

        cluster.backendAt("far", "10.0.0.2", container);
        assertThat(endpoints()).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("container network", "tunnel");

        cluster.backendAt("neighbour", "172.17.0.3", container).backendAt("host", "127.0.0.1", container);
        assertThat(endpoints())
                .extracting(endpoint -> endpoint.member().replaceFirst("-.*", ""))
                .containsExactly("host", "neighbour");
    }
}
