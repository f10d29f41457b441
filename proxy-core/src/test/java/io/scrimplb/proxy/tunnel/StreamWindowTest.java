package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class StreamWindowTest {
    private static final long ROUND_TRIP = TimeUnit.MILLISECONDS.toNanos(40);

    private long now;

    /** Reads a whole window in each of some periods. Returns the size in the end. */
    private int read(StreamWindow window, long periodNanos) {
        int size = StreamWindow.FIRST_BYTES;
        for (int i = 0; i < 20; i++) {
            now += periodNanos;
            size += window.read(size, ROUND_TRIP, now);
        }
        return size;
    }

    @Test
    void growsToItsLimitWhileItHoldsTheStreamBack() {
        assertThat(read(new StreamWindow(new StreamWindow.Budget(1 << 30), now), ROUND_TRIP))
                .isEqualTo(StreamWindow.MAX_BYTES);
    }

    @Test
    void staysSmallForASlowReader() {
        assertThat(read(new StreamWindow(new StreamWindow.Budget(1 << 30), now), 5 * ROUND_TRIP))
                .isEqualTo(StreamWindow.FIRST_BYTES);
    }

    @Test
    void allTogetherKeepToTheBudgetAndGiveItBack() {
        StreamWindow.Budget budget = new StreamWindow.Budget(2 << 20);
        StreamWindow first = new StreamWindow(budget, now);
        int firstSize = read(first, ROUND_TRIP);
        long grown = firstSize - StreamWindow.FIRST_BYTES;
        for (int i = 0; i < 100; i++) {
            grown += read(new StreamWindow(budget, now), ROUND_TRIP) - StreamWindow.FIRST_BYTES;
        }
        assertThat(firstSize).isEqualTo(1 << 20);
        assertThat(grown).isLessThanOrEqualTo(2 << 20);
        assertThat(read(new StreamWindow(budget, now), ROUND_TRIP)).isEqualTo(StreamWindow.FIRST_BYTES);

        first.close();

        assertThat(read(new StreamWindow(budget, now), ROUND_TRIP)).isGreaterThan(StreamWindow.FIRST_BYTES);
    }

    /** The last read of a stream may be reported after its end. Nobody would give that growth back. */
    @Test
    void aClosedWindowTakesNothingFromTheBudget() {
        StreamWindow window = new StreamWindow(new StreamWindow.Budget(StreamWindow.MAX_BYTES), 0);

        window.close();

        assertThat(window.read(StreamWindow.FIRST_BYTES, 0, 0)).isZero();
    }
}
