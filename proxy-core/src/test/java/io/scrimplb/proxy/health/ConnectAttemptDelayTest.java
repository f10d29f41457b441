package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ConnectAttemptDelayTest {
    private static final long MILLIS = 1_000_000;

    private final ConnectAttemptDelay patience = new ConnectAttemptDelay();

    @Test
    void aFarEndpointGetsMoreTime() {
        assertThat(patience.nanos()).isEqualTo(150 * MILLIS);

        patience.connected(200 * MILLIS);

        assertThat(patience.nanos()).isEqualTo(600 * MILLIS);
    }

    @Test
    void aConnectionWhosePacketsWereLostDoesNotLetLaterOnesWaitForSeconds() {
        patience.connected(7_000 * MILLIS);

        assertThat(patience.nanos()).isEqualTo(750 * MILLIS);
    }
}
