package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.routing.rollout.RolloutAction;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backends that offer one application with different filters. */
final class RegistryFiltersTest {
    private static final String HOST = "vault.test";
    private static final String OPEN = "{}";
    private static final String ALLOW = "{'filters':[{'allow':'10.0.0.0/8'}]}";
    private static final String DENY = "{'filters':[{'deny':'192.0.2.1'}]}";

    private final TestCluster cluster = new TestCluster();

    private static Application vault(String settings) {
        return vault(settings, null, HOST);
    }

    private static Application vault(String settings, @Nullable String version, String... domains) {
        var options = ApplicationOptions.NONE.withSettings(TestSettings.of(settings.replace('\'', '"')));
        return Application.named("vault")
                .withDomains(List.of(domains))
                .withPort(3000)
                .withVersion(version)
                .withOptions(options);
    }

    /** The backends that get requests, and the filters in force. */
    private String served() {
        return cluster.membersAt(HOST) + " "
                + cluster.upstreamAt(HOST).filters().stream()
                        .map(filter -> filter.getClass().getSimpleName())
                        .collect(Collectors.joining(","));
    }

    @ParameterizedTest
    @ValueSource(strings = {OPEN, DENY})
    void aBackendWithOtherFiltersGetsNeitherRequestsNorRoutesAndIsTold(String other) {
        cluster.backend("a", vault(ALLOW, "1.0.1", HOST)).registry.spec();
        cluster.backend("other", vault(other, "1.0.2", HOST, "evil.test"));

        assertThat(served()).isEqualTo("[a] AllowSpec");
        assertThat(cluster.routes()).noneMatch(route -> route.endsWith("evil.test / vault"));
        assertThat(cluster.registry.status().applications().get(0).endpoints()).hasSize(1);
        assertThat(cluster.problems()).singleElement().asString().contains("other is left out", "was served");
    }

    @Test
    void differentErrorPagesAndCompressionExcludeNobody() {
        cluster.backend("a", vault("{'compress':true}"));
        cluster.backend("b", vault("{'error-pages':{'503':'<p>'}}"));

        assertThat(cluster.membersAt(HOST)).containsExactly("a", "b");
    }

    @ParameterizedTest
    @CsvSource({"a, b, false", "b, a, false", "a, b, true", "b, a, true"})
    void inARollingChangeTheBackendsWithTheNewFiltersServe(String first, String second, boolean restart) {
        cluster.backend("a", vault(ALLOW)).backend("b", vault(ALLOW));

        change(first, DENY, restart);
        assertThat(served()).isEqualTo("[" + first + "] DenySpec");

        change(second, DENY, restart);
        assertThat(served()).isEqualTo("[a, b] DenySpec");
        assertThat(cluster.problems()).isEmpty();
    }

    private void change(String backend, String settings, boolean restart) {
        if (restart) {
            cluster.leave(backend);
            cluster.nextRun(backend, TestCluster.later(vault(settings)));
        } else {
            cluster.announce(backend, TestCluster.later(vault(settings)));
        }
    }

    @Test
    void aRefusedBackendGainsNothingFromARestartOrAChangeOfTheSettings() {
        cluster.backend("a", vault(ALLOW)).backend("other", vault(OPEN));

        cluster.leave("a");
        assertThat(served()).isEqualTo("[a] AllowSpec");

        cluster.nextRun("a", TestCluster.later(vault(Definitions.OTHER_ALLOW)));
        assertThat(served()).isEqualTo("[a] AllowSpec");

        cluster.decide("applications", "vault", ALLOW);
        assertThat(cluster.membersAt(HOST)).containsExactly("a");
    }

    @Test
    void aCanaryWithOtherFiltersServesOnceItIsPromoted() throws Exception {
        cluster.backend("a", vault(OPEN, "1.0.1", HOST)).registry.spec();
        cluster.backend("b", vault("{'rollout':{'canary':'5%'}," + ALLOW.substring(1), "1.0.2", HOST));
        assertThat(served()).isEqualTo("[a] ");

        cluster.registry
                .rollouts()
                .decide("vault", RolloutAction.PROMOTE, "1.0.2", "alice", false, cluster.clock.instant());
        cluster.registry.rolloutsChanged();

        assertThat(served()).isEqualTo("[b] AllowSpec");
    }
}
