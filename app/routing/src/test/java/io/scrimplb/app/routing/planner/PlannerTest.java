package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutInput;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlannerTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_000);

    /** A new guard takes two rounds: one sets it, and one finds that nothing changes any more. */
    private static Plan planWithANewGuard(int maxRounds) {
        return plan(ALLOW, List.of(), maxRounds);
    }

    private static Plan plan(String filters, List<String> lostProxies, int maxRounds) {
        var definition = new Definition(
                file("admin", "a.test/", filters, 1),
                Source.ofStaticBackends("lb"),
                List.of(new InetSocketAddress("192.0.2.9", 80)));
        var settings = new PlanSettings(
                TestCluster.policy(List.of()),
                new EndpointAddressRules(Set.of(), Set.of(), Set.of(), Set.of(), Set.of()),
                TestCluster.NO_CERTIFICATES,
                Set.of(),
                Set.of(),
                true,
                Optional.empty(),
                true,
                List.of(),
                lostProxies,
                Long.MAX_VALUE,
                Set.of());
        var versions = new RolloutInput(Map.of(), false, true, NOW);
        return Planner.plan(List.of(definition), settings, versions, List.of(), NOW, maxRounds);
    }

    @Test
    void guardsThatStillChangeInTheLastRoundAreReportedAndSaved() {
        Plan plan = planWithANewGuard(1);

        assertThat(plan.problems()).extracting(Problem::code).containsExactly(RegistryProblem.PROTECTION_UNSETTLED);
        assertThat(plan.guardChanges()).hasSize(1);
        assertThat(Definitions.answer(plan.spec(), "a.test/")).isEqualTo("admin protected");
    }

    @Test
    void guardsThatSettleInTheLastRoundAreNotReported() {
        assertThat(planWithANewGuard(2).problems()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'allow': '10.0.0.0/8'                                       | true
            'allow': '192.0.2.1', 'unless': {'clients': '10.0.0.0/8'}   | true
            'allow': '192.0.2.1', 'unless': {'clients': '192.0.2.0/24'} | false
            """)
    void anApplicationIsClosedIfItWouldAdmitEveryClientOfALostProxy(String filter, boolean closed) {
        Plan plan = plan(("{'filters': [{" + filter + "}]}").replace('\'', '"'), List.of("10.0.0.1"), 2);

        assertThat(plan.admitsLostProxy("admin")).isEqualTo(closed);
    }
}
