package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UploadBrakeTest {
    private final SocketAddress waiting = new InetSocketAddress(1);
    private final UploadBrake brake = new UploadBrake(() -> Set.of(waiting), 0);

    @Test
    void aWaitingUploadSendsOneDatagramPerPeriodWhileMemoryIsShort() {
        assertThat(brake.drops(waiting, 1_200, 0.9, 0)).isFalse();
        assertThat(brake.drops(waiting, 1_200, 0.9, 1)).isTrue();
        assertThat(brake.drops(waiting, 1_200, 0.1, 2)).isFalse();
        assertThat(brake.drops(waiting, 1_200, 0.9, 49_000_000)).isTrue();
        assertThat(brake.drops(waiting, 1_200, 0.9, 50_000_000)).isFalse();
    }

    @Test
    void acknowledgementsAndOtherClientsPass() {
        for (int i = 0; i < 3; i++) {
            assertThat(brake.drops(waiting, UploadBrake.SMALL_BYTES, 0.9, i)).isFalse();
            assertThat(brake.drops(new InetSocketAddress(2), 1_200, 0.9, i)).isFalse();
        }
    }
}
