package io.scrimplb.proxy.telemetry;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class StripedCountersTest {
    private static final int ROUNDS = 20_000;

    /** Two event loops may count for the first time at the same moment. */
    @Test
    void firstAdditionsAtTheSameTimeAreAllCounted() throws Exception {
        StripedCounters[] rows = new StripedCounters[ROUNDS];
        for (int i = 0; i < ROUNDS; i++) {
            rows[i] = new StripedCounters(2, 3);
            assertThat(rows[i].sum(2)).isZero();
        }
        CyclicBarrier start = new CyclicBarrier(2);
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            Future<?> first = threads.submit(() -> addToAll(rows, 0, start));
            addToAll(rows, 1, start);
            first.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } finally {
            threads.shutdownNow();
        }

        for (StripedCounters row : rows) {
            assertThat(row.sum(2)).isEqualTo(2);
            assertThat(row.sum(1)).isZero();
        }
    }

    private static Void addToAll(StripedCounters[] rows, int loop, CyclicBarrier start) throws Exception {
        start.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        for (StripedCounters row : rows) {
            row.add(loop, 2, 1);
        }
        return null;
    }
}
