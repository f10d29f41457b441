package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class RetryBudgetTest {
    private final RetryBudget budget = new RetryBudget();

    /** Takes retries until the budget is used up. */
    private int left(long requests, long nowNanos) {
        int taken = 0;
        while (budget.take(requests, nowNanos)) {
            taken++;
        }
        return taken;
    }

    @Test
    void aFifthOfTheRequestsMayBeRepeatedAndAFewMore() {
        assertThat(left(1_000, 0)).isEqualTo(RetryBudget.FLOOR);
        assertThat(left(2_000, 1)).isEqualTo(200);
        assertThat(left(2_000, RetryBudget.WINDOW_NANOS + 1)).isEqualTo(RetryBudget.FLOOR);
    }

    @Test
    void anEndpointThatLeavesTakesNoRetriesAway() {
        assertThat(budget.take(1_000_000, 0)).isTrue();

        // The requests of the others.
        assertThat(left(500_000, 1)).isEqualTo(RetryBudget.FLOOR - 1);
    }

    @Test
    void aBudgetThatIsUsedUpIsRenewedAfterTenSeconds() {
        long window = TimeUnit.SECONDS.toNanos(10);
        int floor = left(0, 0);

        assertThat(left(0, window)).isZero();
        assertThat(left(0, window + 1)).isEqualTo(floor);
    }
}
