package io.scrimplb.app.platform.feature;

import static io.scrimplb.app.platform.feature.FeatureGroup.ADMIN;
import static io.scrimplb.app.platform.feature.FeatureGroup.CLUSTER;
import static io.scrimplb.app.platform.feature.FeatureGroup.METRICS;
import static io.scrimplb.app.platform.feature.FeatureGroup.OTHERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.TestProblems;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FeaturesTest {
    private final List<String> steps = new ArrayList<>();
    private final Set<String> failing = new HashSet<>();
    private final Features features = new Features(new FeatureGroup.Order(
            List.of(OTHERS), List.of(ADMIN, OTHERS), List.of(OTHERS, CLUSTER), List.of(OTHERS, METRICS)));

    @BeforeEach
    void addFeatures() {
        features.add(METRICS, Feature.onClose(() -> steps.add("last")));
        features.add(CLUSTER, recording("a"));
        features.add(ADMIN, recording("b"));
    }

    private Feature recording(String name) {
        return new Feature() {
            @Override
            public void open(FeatureContext context) {
                take("open " + name);
            }

            @Override
            public void start() {
                take("start " + name);
            }

            @Override
            public void leave() {
                take("leave " + name);
            }

            @Override
            public void close() {
                take("close " + name);
            }
        };
    }

    private void take(String step) {
        steps.add(step);
        if (failing.contains(step)) {
            throw new NoClassDefFoundError(step);
        }
    }

    @Test
    void eachStepHasItsOrderAndAFailureWhileStoppingSkipsNobody() throws StartException {
        failing.addAll(List.of("leave b", "close a"));

        features.start(new FeatureContext());
        features.leave();
        features.close();

        assertThat(String.join(", ", steps))
                .isEqualTo("open a, open b, start b, start a, leave b, leave a, close a, close b, last");
    }

    @ParameterizedTest
    @ValueSource(strings = {"open a", "start b", "start a"})
    void aFailedStartClosesEverything(String step) {
        failing.addAll(List.of(step, "close a"));

        assertThatThrownBy(() -> features.start(new FeatureContext())).hasMessage(step);

        assertThat(steps).endsWith(step, "close a", "close b", "last");
    }

    @Test
    void aSourceOfProblemsThatFailsIsAProblemAndHidesNoOthers() {
        FeatureContext context = new FeatureContext();
        context.addProblems(() -> {
            throw new IllegalStateException("in a test");
        });
        context.addProblems(() -> List.of(TestProblems.of("dns", "port in use")));

        assertThat(context.problems()).extracting(Problem::object).containsExactly("status", "dns");
    }

    @Test
    void afterTheReleaseNothingIsHandedOverAndClientsAreStillServed() {
        features.release();
        features.leave();

        assertThat(steps).containsExactly("close a", "close b");
    }
}
