package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.transport.HandshakeLimit.Stage;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HandshakeLimitTest {
    private static final int LIMIT = 16;

    /** The expected content in a simple form: in the order of arrival at each stage. */
    private record Guest(int source, Stage stage, int arrived) {}

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void victimIsTheOldestOfTheLeastAdvancedOfTheLargestSource(long seed) throws Exception {
        Random random = new Random(seed);
        HandshakeLimit<Integer> limit = new HandshakeLimit<>(LIMIT);
        Map<Integer, Guest> guests = new LinkedHashMap<>();
        for (int i = 0; i < 5_000; i++) {
            int choice = random.nextInt(10);
            List<Integer> there = List.copyOf(guests.keySet());
            if (choice < 6 || there.isEmpty()) {
                int source = random.nextInt(1 + random.nextInt(6));
                Map<Integer, Long> sizes = new HashMap<>();
                guests.values().forEach(guest -> sizes.merge(guest.source(), 1L, Long::sum));
                boolean full = guests.size() >= LIMIT;

                Integer victim = limit.enter(i, source(source));

                if (!full) {
                    assertThat(victim).isNull();
                } else {
                    Guest gone = guests.remove(victim);
                    assertThat(gone).as("one of those who were there").isNotNull();
                    assertThat(sizes.get(gone.source()))
                            .isEqualTo(sizes.values().stream()
                                    .max(Comparator.naturalOrder())
                                    .orElseThrow());
                    assertThat(guests.values().stream().filter(other -> other.source() == gone.source()))
                            .noneMatch(other -> other.stage().compareTo(gone.stage()) < 0)
                            .noneMatch(other -> other.stage() == gone.stage() && other.arrived() < gone.arrived());
                }
                guests.put(i, new Guest(source, Stage.SILENT, i));
            } else {
                int one = there.get(random.nextInt(there.size()));
                Guest guest = guests.get(one);
                if (choice < 8 && guest.stage() != Stage.PROVED) {
                    Stage next = Stage.values()[guest.stage().ordinal() + 1];
                    limit.advance(one, guest.stage(), next);
                    guests.put(one, new Guest(guest.source(), next, i));
                } else {
                    limit.leave(one);
                    guests.remove(one);
                }
            }
            assertThat(limit.size()).isEqualTo(guests.size()).isLessThanOrEqualTo(LIMIT);
        }
    }

    private static InetAddress source(int number) throws UnknownHostException {
        return number % 2 == 0
                ? InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) number})
                : InetAddress.getByAddress(new byte[] {0x20, 1, 0, 0, 0, 0, 0, (byte) number, 0, 0, 0, 0, 0, 0, 0, 1});
    }

    @Test
    void floodFromOneSourceDisplacesOnlyItself() throws Exception {
        HandshakeLimit<String> limit = new HandshakeLimit<>(LIMIT);
        limit.enter("honest", InetAddress.getByName("10.0.0.9"));
        for (int i = 0; i < 1_000; i++) {
            assertThat(limit.enter("flood-" + i, InetAddress.getByName("10.0.0.1")))
                    .isNotEqualTo("honest");
        }
    }

    @Test
    void addressesOfOneIpv6CustomerAreOneSource() throws Exception {
        HandshakeLimit<String> limit = new HandshakeLimit<>(LIMIT);
        limit.enter("honest-1", InetAddress.getByName("2001:db8:0:2::1"));
        limit.enter("honest-2", InetAddress.getByName("2001:db8:0:2::2"));
        limit.enter("honest-3", InetAddress.getByName("2001:db8:1:1::1"));
        for (int i = 0; i < 1_000; i++) {
            assertThat(limit.enter("flood-" + i, InetAddress.getByName("2001:db8:0:1::" + Integer.toHexString(i + 1))))
                    .isNotIn("honest-1", "honest-2", "honest-3");
        }
    }

    @Test
    void advancedConnectionsOutlastOthers() throws Exception {
        HandshakeLimit<String> limit = new HandshakeLimit<>(LIMIT);
        InetAddress source = InetAddress.getByName("10.0.0.1");
        limit.enter("proved", source);
        limit.advance("proved", Stage.SILENT, Stage.HANDSHAKE);
        limit.advance("proved", Stage.HANDSHAKE, Stage.PROVED);
        for (int i = 0; i < 1_000; i++) {
            assertThat(limit.enter("silent-" + i, source)).isNotEqualTo("proved");
        }
        limit.leave("proved");
        assertThat(limit.size()).isEqualTo(LIMIT - 1);
    }

    @Test
    void unknownConnectionsAreIgnored() {
        HandshakeLimit<String> limit = new HandshakeLimit<>(LIMIT);
        limit.advance("nobody", Stage.SILENT, Stage.PROVED);
        limit.leave("nobody");
        assertThat(limit.size()).isZero();
    }
}
