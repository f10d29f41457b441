package io.scrimplb.app.core.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ClockStepsTest {
    private static final Instant START = Instant.parse("2026-11-21T00:00:00Z");

    private final ClockSteps steps = new ClockSteps(START, -500);

    @Test
    void timeThatPassesIsNoStep() {
        assertThat(steps.next(START.plusSeconds(3600), Duration.ofHours(1).toNanos()))
                .isEmpty();
    }

    @Test
    void aStepIsReportedOnceInEitherDirection() {
        long nanos = Duration.ofSeconds(10).toNanos() - 500;
        assertThat(steps.next(START.plusSeconds(3610), nanos)).contains(Duration.ofHours(1));
        assertThat(steps.next(START.plusSeconds(3610), nanos)).isEmpty();
        assertThat(steps.next(START.plusSeconds(10), nanos)).contains(Duration.ofHours(-1));
    }

    @Test
    void aPauseBetweenReadingTheTwoClocksIsNoStep() {
        assertThat(steps.next(START.plus(ClockSteps.SMALLEST).minusMillis(1), -500))
                .isEmpty();
        assertThat(steps.next(START, -500)).isEmpty();
    }
}
