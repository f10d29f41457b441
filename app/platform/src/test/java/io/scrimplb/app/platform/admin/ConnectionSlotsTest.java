package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionSlotsTest {
    private final ConnectionSlots<String> slots = new ConnectionSlots<>(3, 2);

    @Test
    void aSourceAtItsLimitLosesItsOldestConnection() {
        assertThat(slots.enter("a", "a1")).isEmpty();
        assertThat(slots.enter("a", "a2")).isEmpty();
        assertThat(slots.enter("a", "a3")).contains("a1");
        assertThat(slots.enter("a", "a4")).contains("a2");
    }

    @Test
    void ifAllSlotsAreTakenTheSourceWithMostConnectionsLosesOne() {
        slots.enter("b", "b1");
        slots.enter("a", "a1");
        slots.enter("a", "a2");

        assertThat(slots.enter("c", "c1")).contains("a1");
    }

    @Test
    void amongEqualSourcesTheOldestLosesOne() {
        slots.enter("b", "b1");
        slots.enter("c", "c1");
        slots.enter("a", "a1");
        assertThat(slots.enter("d", "d1")).contains("b1");
        slots.renew("c", "c1");
        assertThat(slots.enter("e", "e1")).contains("a1");
    }

    @Test
    void aConnectionWithProgressStaysAndAStuckOneIsReplaced() {
        slots.enter("a", "a1");
        slots.enter("a", "a2");
        slots.renew("a", "a1");
        assertThat(slots.enter("a", "a3")).contains("a2");

        slots.renew("a", "a2");
        assertThat(slots.enter("a", "a4")).as("a2 has no slot to renew").contains("a1");
    }

    @Test
    void anEndedConnectionFreesItsSlotOnce() {
        slots.enter("a", "a1");
        slots.enter("a", "a2");
        slots.enter("b", "b1");
        slots.leave("b", "b1");
        slots.leave("b", "b1");

        assertThat(slots.enter("c", "c1")).isEmpty();
        assertThat(slots.enter("d", "d1")).contains("a1");
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, ::1, true",
        "127.0.0.1, 127.8.9.10, true",
        "192.0.2.1, 192.0.2.2, false",
        "2001:db8:0:1::1, 2001:db8:0:1:ffff::2, true",
        "2001:db8:0:1::1, 2001:db8:0:2::1, false",
        "127.0.0.1, 192.0.2.1, false",
    })
    void sourcesAreThisMachineIpv4AddressesAndIpv6Networks(String firstAddress, String other, boolean same) {
        Object first = ConnectionLimits.source(new InetSocketAddress(firstAddress, 1));
        assertThat(first.equals(ConnectionLimits.source(new InetSocketAddress(other, 2))))
                .isEqualTo(same);
    }
}
