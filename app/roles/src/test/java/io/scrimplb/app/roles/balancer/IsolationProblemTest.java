package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.testing.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IsolationProblemTest {
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final TestClock clock = new TestClock(START);
    private Optional<ClusterProblem> why = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("no answer"));
    private final IsolationProblem isolation = new IsolationProblem(() -> why, clock);

    private Optional<Problem> afterTheGracePeriod() {
        assertThat(isolation.check()).isEmpty();
        clock.advance(GRACE_PERIOD.minusSeconds(1));
        assertThat(isolation.check()).isEmpty();
        clock.advance(Duration.ofSeconds(1));
        return isolation.check();
    }

    @Test
    void itKeepsItsTimeWhenTheReasonChanges() {
        assertThat(afterTheGracePeriod().orElseThrow().message())
                .startsWith("No answer. This load balancer is not connected to any other load balancer");

        why = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("a member answers"));
        Problem later = isolation.check().orElseThrow();
        assertThat(later.message()).startsWith("A member answers.");
        assertThat(later.since()).isEqualTo(START);
    }

    @Test
    void itEndsWithItsReasonAndBeginsAnew() {
        assertThat(afterTheGracePeriod()).isPresent();
        why = Optional.empty();
        assertThat(isolation.check()).isEmpty();

        why = Optional.of(ClusterProblem.Kind.SEED_UNREACHABLE.of("no answer"));
        assertThat(afterTheGracePeriod().orElseThrow().since()).isEqualTo(START.plus(GRACE_PERIOD));
    }

    @Test
    void itHasTheObjectThatTheStatusCommandLooksFor() {
        assertThat(afterTheGracePeriod().orElseThrow().object()).isEqualTo("seeds");
    }
}
