package io.scrimplb.app.monitoring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PeriodOptionsTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-05-02T10:30:00+02:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "2h, 2026-05-02T06:30:00Z",
        "1d12h, 2026-04-30T20:30:00Z",
        "9:15, 2026-05-02T07:15:00Z",
        "14:00, 2026-05-01T12:00:00Z",
        "yesterday, 2026-04-30T22:00:00Z",
        "yesterday 09:00:30, 2026-05-01T07:00:30Z",
        "2026-01-05 14:00, 2026-01-05T13:00:00Z",
        "2026-01-05T14:00:00Z, 2026-01-05T14:00:00Z"
    })
    void aTimeIsLocalAndInThePast(String text, Instant meant) {
        assertThat(PeriodOptions.parse(text, NOW, Optional.empty())).isEqualTo(meant);
    }

    @ParameterizedTest
    @CsvSource({"23:30, 2026-04-28T21:30:00Z", "01:00, 2026-04-28T23:00:00Z"})
    void aTimeOfDayEndsAPeriodTheNextTimeThatItComes(String text, Instant meant) {
        assertThat(PeriodOptions.parse(text, NOW, Optional.of(Instant.parse("2026-04-28T21:00:00Z"))))
                .isEqualTo(meant);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "T", "14", "25:00", "2026-13-01", "last week", "-2h"})
    void anythingElseIsRefusedWithExamples(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PeriodOptions.parse(text, NOW, Optional.empty()))
                .withMessageContaining("yesterday 14:00");
    }
}
