package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.planner.RegistryPolicy;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens to times that run when the clock of the machine is set. */
class RegistryClockTest {
    private static final Duration MOMENT = Duration.ofSeconds(1);

    private final TestCluster cluster = new TestCluster();

    private void set(Registry registry, String step) {
        cluster.stepWallClock(Duration.parse(step));
        registry.expire();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT72H", "-PT72H"})
    void aBackendThatRestartsMeanwhileIsServedForAsLongAsWithoutTheStep(String step) {
        cluster.backend("web1", http("blog"));
        cluster.goodbye("web1", http("blog"));
        cluster.leave("web1");

        set(cluster.registry, step);

        assertThat(cluster.endpoints("blog")).containsExactly("web1");
        cluster.pass(RegistryPolicy.Retention.defaults().restart().minus(MOMENT));
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
        cluster.pass(MOMENT);
        assertThat(cluster.endpoints("blog")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT72H", "-PT72H"})
    void anApplicationWithoutEndpointsIsRememberedForAsLong(String step) {
        cluster.backend("web1", http("blog"));
        cluster.die("web1");

        set(cluster.registry, step);

        cluster.pass(RegistryPolicy.Retention.defaults().rememberFor().minus(MOMENT));
        assertThat(cluster.routes()).hasSize(1);
        cluster.pass(MOMENT);
        assertThat(cluster.routes()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT72H", "-PT72H"})
    void endpointsOfAwayBackendsAreStillChecked(String step) {
        cluster.backend("web1", http("blog"));
        cluster.leave("web1");
        cluster.registry.spec();
        assertThat(cluster.registry.takeEndpointsToCheck()).containsExactly(cluster.endpoint("web1"));
        cluster.registry.checked(cluster.endpoint("web1"), true);

        set(cluster.registry, step);

        cluster.pass(Registry.CHECK_INTERVAL);
        assertThat(cluster.registry.takeEndpointsToCheck()).containsExactly(cluster.endpoint("web1"));
    }

    @Test
    void aMaintenanceEndsAtItsDateWhenTheClockIsSetForward() {
        cluster.backend("web1", http("blog", "blog.test"));
        Instant end = cluster.clock.instant().plus(Duration.ofHours(1));
        cluster.decide("applications", "blog", "{'maintenance': {'until': '" + end + "'}}");
        assertThat(cluster.upstreamAt("blog.test").filters()).hasSize(1);

        set(cluster.registry, "PT1H");

        assertThat(cluster.upstreamAt("blog.test").filters()).isEmpty();
    }
}
