package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryProblem;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Applications that answer with a redirect. */
class RegistryRedirectsTest {
    private final TestCluster cluster = new TestCluster();

    private void listen(boolean https) {
        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(),
                https ? 443 : 80,
                ApplicationDefaults.BUILT_IN,
                new ListenerTlsPolicy(https, Set.of(), OptionalInt.of(80), 443, true, false),
                Optional.empty())));
    }

    private void define(String name, String url, String settings) {
        cluster.backend(name, Definitions.file(name, url, Definitions.keys(settings), 1));
    }

    private List<String> looping() {
        cluster.registry.spec();
        return cluster.registry.status().problems().stream()
                .filter(problem -> problem.is(RegistryProblem.REDIRECT_LOOP))
                .map(problem -> problem.subject().name())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "true,  a.org/,     a.org,                      true",
        "true,  a.org/,     https://A.org:443/,         true",
        "true,  a.org/,     http://a.org,               true",
        "true,  a.org/,     https://a.org/new,          true",
        "true,  a.org/,     /new?from=old,              true",
        "true,  a.org/old,  https://a.org,              true",
        "true,  *.a.org/,   https://{host}{path},       true",
        "false, a.org/,     http://a.org,               true",
        "false, a.test/,    https://a.test,             true",
        "false, a.org/,     https://a.org,              false",
        "true,  www.a.org/, https://a.org,              false",
        "true,  a.org/old,  https://a.org/new,          false",
        "true,  a.org/old,  /older,                     false",
        "true,  a.org/,     https://a.org:8448,         false",
        "true,  a.org/,     https://a.org:99999,        false",
        "true,  a.org/,     //b.org/,                   false",
        "true,  *.a.org/,   https://www.a.org,          false"
    })
    void onlyARedirectThatComesBackIsAnError(boolean https, String url, String location, boolean loops) {
        listen(https);

        define("old", url, "'redirect': '" + location + "'");

        assertThat(looping()).hasSize(loops ? 1 : 0);
        assertThat(cluster.registry.status().servedNames()).containsExactly("old");
    }

    @Test
    void aLoopEndsWhenAnotherApplicationServesTheTarget() {
        listen(true);
        define("root", "a.org/", "'redirect': 'https://a.org/app'");
        assertThat(looping()).containsExactly("root");

        define("app", "a.org/app", "");

        assertThat(looping()).isEmpty();
    }

    @Test
    void twoRedirectsToEachOtherAreErrorsButNotAThirdThatLeadsToThem() {
        listen(true);
        define("bare", "a.org/", "'redirect': 'www.a.org'");
        define("www", "www.a.org/", "'redirect': 'a.org'");
        define("old", "old.org/", "'redirect': 'a.org'");

        assertThat(looping()).containsExactlyInAnyOrder("bare", "www");
    }

    @Test
    void aResponseWithAConditionMayExemptTheTarget() {
        listen(true);

        define("a", "a.org/", "'redirect': '/bye', 'filters': [{'when': {'paths': '/bye'}, 'respond': 200}]");

        assertThat(looping()).isEmpty();
    }

    @Test
    void theServerBehindARedirectIsNoEndpointOfTheStatus() {
        listen(true);

        define("old", "old.org/", "'redirect': 'a.org'");

        cluster.registry.spec();
        assertThat(cluster.registry.status().applications().get(0).endpoints())
                .extracting(EndpointStatus::address)
                .containsExactly(EndpointStatus.RESPONDS);
    }
}
