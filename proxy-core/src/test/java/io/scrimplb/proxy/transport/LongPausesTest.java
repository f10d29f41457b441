package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.MemoryBudget.Area;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LongPausesTest {
    private static final int PLACES = 32;

    private final MemoryBudget budget = new MemoryBudget(2, 100, 100, (long) PLACES * KernelBacklog.APPLICATION_BYTES);
    private final MemoryLedger ledger = DetachedLoop.make(budget).memory();
    private final long now = System.nanoTime();

    /** Asks for every place on behalf of one client, and returns how many it got. */
    private long takeAll(MemoryLedger from, long client) {
        return IntStream.range(0, PLACES)
                .filter(i -> from.admitLongPause(client, now))
                .count();
    }

    @Test
    void sharesShrinkUntilAllPlacesAreTaken() {
        assertThat(IntStream.range(0, 7).mapToLong(client -> takeAll(ledger, client)))
                .containsExactly(16L, 8L, 4L, 2L, 1L, 1L, 0L);
    }

    @Test
    void aShareCoversAllLoopsAndIsFreeAgainWhenThePausesEnd() {
        MemoryLedger other = DetachedLoop.make(budget).memory();
        budget.register(other);
        takeAll(other, 1);
        other.sweep(now);
        assertThat(takeAll(ledger, 1)).isZero();

        other.sweep(now);

        assertThat(takeAll(ledger, 1)).isEqualTo(LongPauses.MAX_PAUSES_PER_CLIENT);
        assertThat(other.isAtRest()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void pausesEndLongBeforeMemoryRunsOut(Area area) {
        budget.add(area, budget.limit(area) / 2 + 1);

        assertThat(takeAll(ledger, 1)).isZero();
    }

    @Test
    void aShortageOfConnectionsPasses() {
        budget.reportConnectionShortage(now);

        assertThat(ledger.admitLongPause(1, now)).isFalse();
        assertThat(ledger.admitLongPause(1, now + TimeUnit.MINUTES.toNanos(1))).isTrue();
    }
}
