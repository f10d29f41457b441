package io.scrimplb.proxy.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpecValidatorTest {
    private final List<SpecProblem> problems = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"PT1S", "PT1H"})
    void acceptsARateGraceFromOneSecondToOneHour(Duration grace) {
        LimitSpec limits = LimitSpec.defaults().withMinRate(100, grace);

        assertThat(SpecValidator.limits(limits, problems)).isEqualTo(limits);
        assertThat(problems).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT0.999S", "PT1H0.001S", "PT1H59M"})
    void usesTheDefaultsIfTheRateGraceIsOutOfRange(Duration grace) {
        LimitSpec limits = LimitSpec.defaults().withMinRate(100, grace);

        assertThat(SpecValidator.limits(limits, problems)).isEqualTo(LimitSpec.defaults());
        assertThat(problems).hasSize(1);
    }
}
