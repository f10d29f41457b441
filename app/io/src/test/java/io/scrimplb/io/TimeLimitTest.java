package io.scrimplb.io;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class TimeLimitTest {
    private static final Duration TIME = Duration.ofSeconds(2);

    private long nanos;
    private final TimeLimit limit = new TimeLimit(TIME, () -> nanos);

    @Test
    void withoutAPauseItEndsOnTime() {
        while (!limit.isOver()) {
            nanos += limit.nextWait().toNanos();
        }

        assertThat(Duration.ofNanos(nanos)).isEqualTo(TIME);
    }

    @Test
    void aPauseOfAnyLengthCostsATenth() {
        nanos += Duration.ofDays(1).toNanos();

        assertThat(limit.left()).isCloseTo(Duration.ofMillis(1_800), Duration.ofMillis(1));
    }

    @Test
    void itEndsEvenIfEveryWaitIsAPause() {
        for (int i = 0; i < 10; i++) {
            assertThat(limit.isOver()).isFalse();
            nanos += Duration.ofDays(1).toNanos();
        }

        assertThat(limit.isOver()).isTrue();
    }

    @Test
    void aFutureIsAwaitedUntilTheLimit() throws Exception {
        Duration moment = Duration.ofMillis(1);

        assertThat(TimeLimit.await(CompletableFuture.supplyAsync(() -> 1), NEVER))
                .isEqualTo(1);
        assertThatThrownBy(() -> TimeLimit.await(new CompletableFuture<>(), moment))
                .isInstanceOf(TimeoutException.class);
        assertThat(TimeLimit.awaitOrElse(new CompletableFuture<>(), moment, "late"))
                .isEqualTo("late");
    }
}
