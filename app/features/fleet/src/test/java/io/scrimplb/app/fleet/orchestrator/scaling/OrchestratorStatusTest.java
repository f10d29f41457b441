package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrchestratorStatusTest {
    @ParameterizedTest
    @CsvSource({"0,REPLACE,2", "3,MORE,4", "5,MORE,5", "3,FEWER,2", "7,FEWER,5", "3,SAME,3", "3,UNKNOWN,3"})
    void aGroupWantsOneStepWithinItsLimits(int present, Demand.Kind demand, int wanted) {
        Group group = new Group(Optional.empty(), List.of(), 2, 5, List.of(), Simulation.TIMING, Optional.empty());

        assertThat(OrchestratorStatus.wanted(group, present, demand)).isEqualTo(wanted);
    }
}
