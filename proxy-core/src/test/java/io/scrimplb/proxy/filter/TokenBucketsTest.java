package io.scrimplb.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TokenBucketsTest {
    private static final long START = -5;
    private static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int BURST = 3;
    private static final int CLIENTS = 1024;

    private final TokenBuckets buckets = new TokenBuckets(CLIENTS, START);

    private long take(long client, long sinceStart) {
        long expected = buckets.peek(client, INTERVAL, BURST, START + sinceStart);
        long wait = buckets.take(client, INTERVAL, BURST, START + sinceStart);
        assertThat(expected).as("a look before").isEqualTo(wait);
        return wait;
    }

    private int taken(long client, long sinceStart, int tries) {
        int taken = 0;
        for (int i = 0; i < tries; i++) {
            taken += take(client, sinceStart) == 0 ? 1 : 0;
        }
        return taken;
    }

    @Test
    void aClientGetsItsBurstAndThenItsRate() {
        assertThat(taken(1, 0, 10)).isEqualTo(BURST);
        assertThat(take(1, 0)).as("time until the next token").isEqualTo(INTERVAL);
        assertThat(take(1, INTERVAL / 4)).isEqualTo(INTERVAL * 3 / 4);

        int later = 0;
        for (int step = 1; step <= 1000; step++) {
            later += taken(1, step * INTERVAL / 10, 2);
        }

        assertThat(later).as("tokens in a hundred intervals").isEqualTo(100);
    }

    @Test
    void aPauseFillsTheBucketAgainButNotMore() {
        taken(1, 0, BURST);

        assertThat(taken(1, 1000 * INTERVAL, 10)).isEqualTo(BURST);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void newcomersDoNotDisplaceAClientOverItsLimitFromAnySlot(int earlierClients) {
        // Multiples of the table's size share their slots.
        long greedy = 100L * CLIENTS;
        for (int i = 1; i <= earlierClients; i++) {
            take((long) i * CLIENTS, 0);
        }
        taken(greedy, 0, BURST);

        for (int i = 10; i < 20; i++) {
            take((long) i * CLIENTS, 0);
        }

        assertThat(take(greedy, 0)).isPositive();
    }

    @Test
    void aFullTableForgetsThoseThatSendLittle() {
        long seed = Long.getLong("scrimp.test.seed", 1);
        SplittableRandom random = new SplittableRandom(seed);
        long greedy = random.nextLong();
        taken(greedy, 0, BURST);

        int refused = 0;
        for (int i = 0; i < 100 * CLIENTS; i++) {
            refused += take(random.nextLong(), 0) == 0 ? 0 : 1;
        }

        assertThat(take(greedy, 0))
                .as("wait of a client over its limit, seed " + seed)
                .isPositive();
        assertThat(refused).as("refused clients with one request, seed " + seed).isZero();
    }
}
