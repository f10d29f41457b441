package io.scrimplb.io;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackoffTest {
    @ParameterizedTest
    @CsvSource({"0, 100", "1, 100", "2, 200", "4, 800", "5, 1000", "2147483647, 1000"})
    void thePauseDoublesUpToItsLimit(int failures, long millis) {
        assertThat(Backoff.ofMillis(100, 1_000).after(failures)).hasMillis(millis);
    }
}
