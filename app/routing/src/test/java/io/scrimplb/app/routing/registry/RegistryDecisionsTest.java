package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How the operator's decisions reach the spec. */
final class RegistryDecisionsTest {
    private final TestCluster cluster = new TestCluster();

    private UpstreamSpec upstream() {
        return cluster.registry.spec().upstreams().get(0);
    }

    private List<AdminState> states() {
        return upstream().endpoints().stream().map(EndpointSpec::state).toList();
    }

    @Test
    void oneEndpointIsDisabledAndHasAnotherWeight() {
        cluster.backend("web1", http("blog", "blog.test")).backend("web2", http("blog", "blog.test"));
        String first = cluster.endpoint("web1").getAddress().getHostAddress() + ":3000";

        cluster.decide("applications", "blog", "{'endpoints':{'" + first + "':{'state':'disabled','weight':7}}}");

        assertThat(states()).containsExactly(AdminState.DISABLED, AdminState.ENABLED);
        assertThat(upstream().endpoints()).extracting(EndpointSpec::weight).containsExactly(7, 100);
        assertThat(cluster.registry.status().applications().get(0).endpoints())
                .extracting(EndpointStatus::weight)
                .containsExactly(7, 100);

        assertThat(cluster.problems()).isEmpty();

        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        assertThat(states()).containsExactly(AdminState.ENABLED, AdminState.ENABLED);
    }

    @Test
    void aMemberStaysDisabledWhenItsProcessRestarts() {
        cluster.backend("web1", http("blog", "blog.test"), http("shop", "shop.test"));
        cluster.decide("members", "web1", "{'state':'disabled'}");
        assertThat(cluster.registry.spec().upstreams())
                .flatExtracting(UpstreamSpec::endpoints)
                .extracting(EndpointSpec::state)
                .containsExactly(AdminState.DISABLED, AdminState.DISABLED);

        cluster.leave("web1");
        assertThat(states()).as("while it is away").containsExactly(AdminState.DISABLED);
        cluster.nextRun("web1", http("blog", "blog.test"));

        assertThat(states()).containsExactly(AdminState.DISABLED);

        assertThat(cluster.registry.status().members())
                .extracting(MemberStatus::host)
                .contains("web1");
    }

    @Test
    void theOperatorsSettingsReplaceAnnouncedOnesAndGiveWayToThemAgain() {
        cluster.backend("web1", http("blog", "blog.test"));

        cluster.decide("applications", "blog", "{'max-in-flight':7}");
        assertThat(upstream().queue().maxInFlight()).isEqualTo(7);

        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        assertThat(upstream().queue().maxInFlight()).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void aMaintenanceClosesTheApplicationUntilItsEnd() {
        cluster.backend("web1", http("blog", "blog.test"));
        String end = cluster.clock.instant().plusSeconds(60).toString();

        cluster.decide("applications", "blog", "{'maintenance':{'until':'" + end + "'}}");
        assertThat(upstream().filters()).singleElement().isInstanceOf(MaintenanceSpec.class);
        assertThat(cluster.registry.timeUntilDeadline()).contains(Duration.ofSeconds(60));

        cluster.pass(Duration.ofSeconds(60));
        assertThat(upstream().filters()).isEmpty();
    }

    @Test
    void filtersOfAllApplicationsDoNotConcernThoseWithoutHttpUnlessTheyKeepClientsOut() {
        cluster.backend("web1", tcp("db", 8500));

        cluster.decide("defaults", "applications", "{'body-bytes':'1m'}");
        assertThat(upstream().filters()).isEmpty();

        cluster.decide("defaults", "applications", "{'body-bytes':'1m','filters':[{'allow':['192.0.2.1']}]}");
        assertThat(upstream().filters())
                .as("with a filter left, the proxy refuses to serve it")
                .singleElement()
                .isInstanceOf(AllowSpec.class);
    }

    @Test
    void anApplicationWithoutHttpGetsOnlyAllowedConnectionsDuringAMaintenance() {
        cluster.backend("web1", tcp("db", 8500));

        cluster.decide("applications", "db", "{'maintenance':{}}");

        assertThat(upstream().filters()).isEmpty();
        assertThat(states()).containsExactly(AdminState.DISABLED);

        cluster.decide("applications", "db", "{'maintenance':{'allow':['192.0.2.0/24']}}");

        assertThat(upstream().filters()).containsExactly(new AllowSpec(List.of("192.0.2.0/24")));
        assertThat(states()).containsExactly(AdminState.ENABLED);
    }
}
