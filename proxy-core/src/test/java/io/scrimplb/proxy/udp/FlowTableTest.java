package io.scrimplb.proxy.udp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FlowTableTest {
    private static final int ROOM = 120;

    private final Map<String, Long> lastUse = new HashMap<>();
    private final FlowTable<String> table = new FlowTable<>(flow -> lastUse.getOrDefault(flow, 0L));
    private long now;

    /** A datagram of a client, as a port handles it. Returns whether it has a flow. */
    private boolean datagram(String flow) {
        if (lastUse.replace(flow, now) != null) {
            if (!table.used(flow)) {
                table.establish(flow, ROOM, now);
            }
            return true;
        }
        if (table.isFull(ROOM)) {
            String victim = table.victim(now);
            if (victim == null) {
                return false;
            }
            table.remove(victim);
            lastUse.remove(victim);
        }
        lastUse.put(flow, now);
        table.add(flow, ROOM);
        return true;
    }

    /** A forged sender each millisecond, which sends twice. */
    private void flood(int millis) {
        for (int i = 0; i < millis; i++) {
            now += 1_000_000;
            datagram("forged " + now);
            datagram("forged " + now);
        }
    }

    @Test
    void aFlowWithTheKeepaliveOfWireGuardOutlastsAFlood() {
        datagram("vpn");

        for (int i = 0; i < 4; i++) {
            flood(25_000);
            assertThat(table.inOrder()).contains("vpn").hasSizeLessThanOrEqualTo(ROOM);
            datagram("vpn");
        }
    }

    @Test
    void aFlowThatIsNoLongerInUseLosesItsPlace() {
        datagram("gone");

        flood(31_000);

        assertThat(table.inOrder()).doesNotContain("gone");
    }

    @Test
    void aNewClientGetsAFlowAfterForgedSendersHaveTakenAllPlacesAndHasTimeForItsAnswer() {
        flood(1_000);
        now += TimeUnit.MILLISECONDS.toNanos(100);

        assertThat(datagram("real")).isTrue();
        flood(99);

        assertThat(table.inOrder()).contains("real");
    }

    @Test
    void aNewFlowKeepsItsPlaceForATenthOfASecond() {
        table.add("new", 0);
        long grace = TimeUnit.MILLISECONDS.toNanos(100);

        assertThat(table.victim(grace - 1)).isNull();
        assertThat(table.victim(grace)).isEqualTo("new");
    }

    @Test
    void aPortWithoutRoomStillHasPlacesOnProbation() {
        for (int i = 0; i < FlowTable.MIN_PROBATION; i++) {
            assertThat(table.isFull(0)).isFalse();
            table.add("flow " + i, 0);
        }

        assertThat(table.isFull(0)).isTrue();
    }
}
