package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The way of an application's settings from the announcement to the spec. */
final class RegistrySettingsTest {
    private static final String PROTECTED =
            "{\"body-bytes\":9,\"filters\":[{\"allow\":\"10.0.0.0/8\",\"headers\":{\"request\":{\"remove\":\"X-User\"}}}]}";
    private static final AllowSpec ALLOW = new AllowSpec(List.of("10.0.0.0/8"));

    private final TestCluster cluster = new TestCluster();

    private static Application shop(ApplicationProtocol protocol, String settings) {
        Application plain = application("shop", protocol, 8443, List.of("/"), "*.shop.test", "shop.test");
        return Application.named(plain.name())
                .withProtocol(plain.protocol())
                .withDomains(plain.domains())
                .withPaths(plain.paths())
                .withListenPort(plain.listenPort())
                .withPort(plain.applicationPort())
                .withVersion(plain.version())
                .withWeight(plain.weight())
                .withOptions(ApplicationOptions.NONE.withSettings(TestSettings.of(settings)));
    }

    private UpstreamSpec upstream() {
        return cluster.registry.spec().upstreams().get(0);
    }

    private HealthCheckSpec check() {
        return upstream().endpointPolicy().check().orElseThrow();
    }

    @Test
    void announcedSettingsReachTheSpec() {
        cluster.backend(
                "web1", shop(ApplicationProtocol.HTTP, "{\"max-in-flight\":\"7\",\"health\":{\"path\":\"/up\"}}"));

        assertThat(upstream().queue().maxInFlight()).isEqualTo(7);
        assertThat(check().path()).contains("/up");
        assertThat(upstream().endpointPolicy().site()).isEqualTo(new SiteSpec(Optional.of("shop.test"), 8443, false));
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aCheckThatOnlyTheNewerBackendHasAppliesToItsEndpoint() {
        cluster.backend("web1", shop(ApplicationProtocol.HTTP, "{}"));
        cluster.backend("web2", shop(ApplicationProtocol.HTTP, "{\"health\":{\"path\":\"/up\"}}"));

        assertThat(upstream().endpointPolicy().check()).isEmpty();
        assertThat(upstream().endpoints())
                .extracting(endpoint -> endpoint.check().flatMap(HealthCheckSpec::path))
                .containsExactly(Optional.empty(), Optional.of("/up"));
    }

    @Test
    void anApplicationThatRepeatsTheDefaultPolicyGetsItWithItsParameters() throws Exception {
        LoadedConfig config = new ConfigLoader(new ConfigSchema(List.of()), Map.of("SCRIMP_STICKY", "true"), List.of())
                .load(new LoadRequest(Optional.empty(), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(),
                TestCluster.DEFAULT_PORT,
                config.config().loadBalancer().defaults(),
                ListenerTlsPolicy.OFF,
                Optional.empty())));

        cluster.backend("web1", shop(ApplicationProtocol.HTTP, "{\"sticky\":true}"));

        assertThat(upstream().policy()).isEqualTo(new BalancePolicy.Sticky(BalancePolicy.P2C));
    }

    @Test
    void anApplicationThatDoesNotSpeakHttpIsCheckedWithoutARequest() {
        cluster.backend("web1", shop(ApplicationProtocol.TLS, "{\"health\":{\"path\":\"/up\"}}"));

        assertThat(check().path()).isEmpty();
    }

    @Test
    void theSettingsOfOneBackendHoldForAllAndTheOtherOneIsTold() {
        cluster.backend("first", shop(ApplicationProtocol.HTTP, "{\"max-in-flight\":\"7\"}"));
        cluster.backend("second", shop(ApplicationProtocol.HTTP, "{\"max-in-flight\":\"8\",\"slow-start\":\"30s\"}"));

        assertThat(upstream().queue().maxInFlight()).isEqualTo(7);
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("second sets max-in-flight differently from first.", "the values from first are");
    }

    /** Requests wait for the next endpoint after they have passed the filters. */
    @Test
    void anApplicationWithoutEndpointsKeepsItsFilters() {
        cluster.backend("web1", shop(ApplicationProtocol.HTTP, PROTECTED))
                .registry
                .spec();
        cluster.die("web1");

        assertThat(upstream().endpoints()).isEmpty();
        assertThat(upstream().filters()).contains(ALLOW);
    }

    @Test
    void anAnnouncedPatternClosesItsPrefix() {
        cluster.backend("old", application("admin", ApplicationProtocol.HTTP, 8443, List.of("/admin/*"), "shop.test"));

        assertThat(cluster.routes()).containsExactly("8443 shop.test /admin scrimp:closed");
        assertThat(cluster.endpoints("admin")).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("Use \"/admin\"");
    }
}
