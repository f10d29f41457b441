package io.scrimplb.app.routing.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ClusterEventTest {
    @Test
    void aLongMessageIsCutAfterALinkAndNotWithinIt() {
        String start = "Please visit: <https://ca.test/unpause?jwt=" + "a".repeat(600) + ">.";

        assertThat(shown(start + " The order will be tried again.")).isEqualTo(start + "…");
        assertThat(shown("word ".repeat(200))).hasSize(400);
        assertThat(shown("https://ca.test/" + "a".repeat(100_000))).hasSize(400);
    }

    private static String shown(String message) {
        return new ClusterEvent(ClusterEvent.Severity.ERROR, "problem-began", ClusterEvent.Target.named("a"), message)
                .message();
    }
}
