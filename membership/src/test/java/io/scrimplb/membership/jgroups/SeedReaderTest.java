package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class SeedReaderTest {
    private boolean searching = true;

    @Test
    void pausesGrowFromASecondWhileSearchingAndAreAMinuteOtherwise() {
        try (var reader = new SeedReader(new TestSeeds(), false, 2_000, () -> searching, () -> {}, problem -> {})) {
            assertThat(LongStream.generate(reader::nextPauseMillis).limit(6))
                    .containsExactly(1_000L, 1_250L, 1_562L, 1_952L, 2_000L, 2_000L);

            searching = false;
            assertThat(reader.nextPauseMillis()).isEqualTo(60_000);

            searching = true;
            assertThat(reader.nextPauseMillis()).isEqualTo(1_000);
        }
    }
}
