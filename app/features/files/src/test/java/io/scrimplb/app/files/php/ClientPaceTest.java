package io.scrimplb.app.files.php;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientPaceTest {
    private static final long MILLISECOND = 1_000_000;

    private final ClientPace pace = new ClientPace();

    @ParameterizedTest
    @CsvSource({"1, false", "90, false", "110, true", "1000, true"})
    void aScriptWaitsOnlyForAFastClient(int megabytesPerSecond, boolean waits) {
        for (long now = 0; now < 1_000 * MILLISECOND; now += MILLISECOND) {
            pace.countTaken(megabytesPerSecond * 1_000, now);
            assertThat(pace.patienceNanos(now + MILLISECOND) > 0).isEqualTo(waits);
        }
    }

    @Test
    void aClientThatStallsHoldsItsScriptForATenthOfASecondAtMost() {
        assertThat(pace.patienceNanos(-MILLISECOND)).isZero();
        pace.countTaken(Integer.MAX_VALUE, 0);

        assertThat(pace.patienceNanos(99 * MILLISECOND)).isPositive();
        assertThat(pace.patienceNanos(100 * MILLISECOND)).isZero();
    }
}
