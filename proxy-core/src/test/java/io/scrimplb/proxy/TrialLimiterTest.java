package io.scrimplb.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TrialLimiterTest {
    private static final int ENDPOINTS = 250;

    private final TrialLimiter turns = new TrialLimiter(100);

    /** One look at endpoints that are always due. */
    private List<Integer> scan() {
        List<Integer> tried = new ArrayList<>();
        turns.scan();
        for (int endpoint = 0; endpoint < ENDPOINTS; endpoint++) {
            if (turns.isTurn()) {
                tried.add(endpoint);
                turns.countTrial();
            }
        }
        return tried;
    }

    @Test
    void everyEndpointHasItsTurnHoweverManyAreDue() {
        List<Integer> tried = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            List<Integer> now = scan();
            assertThat(now).hasSizeLessThanOrEqualTo(100);
            tried.addAll(now);
        }

        assertThat(tried)
                .containsExactlyElementsOf(IntStream.range(0, ENDPOINTS).boxed().toList());
        assertThat(scan()).startsWith(0);
    }
}
