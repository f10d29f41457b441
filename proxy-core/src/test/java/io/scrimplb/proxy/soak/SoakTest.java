package io.scrimplb.proxy.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A soak of a few seconds, with leak detection for every buffer. {@code bench/soak} runs a long one. */
@Tag(Part.FLOODS)
class SoakTest {
    private static final long SEED = 17;
    private static final long REQUESTS = 12_000;

    @Test
    void aMixedLoadUnderSwapsIsAnsweredRightAndLeavesNothingBehind() throws Exception {
        try (Soak soak = new Soak(ProxyOptions.defaults().withEventLoops(2), SEED)) {
            Soak.Result result = soak.run(REQUESTS);

            assertThat(result.problems()).isEmpty();
            assertThat(result.answered()).isGreaterThan(REQUESTS * 9 / 10);
            assertThat(result.cut()).isPositive();
            assertThat(result.swaps()).as("swaps under load").isGreaterThan(6);
        }
    }
}
