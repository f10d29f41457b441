package io.scrimplb.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class TicketKeysTest {
    @Test
    void aKeyEncryptsForTwelveHoursAndDecryptsForADayLonger() {
        TicketKeys keys = new TicketKeys();
        byte[] first = keys.export().get(0);
        assertThat(Duration.ofMillis(TlsContextFactory.rotationMillis())).hasHours(12);

        keys.rotate();
        assertThat(keys.export().get(0)).isNotEqualTo(first);
        keys.rotate();
        assertThat(keys.export()).contains(first);
        keys.rotate();
        assertThat(keys.export()).doesNotContain(first);
    }
}
