package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.fail;

import io.scrimplb.membership.transport.BlackHoleDetector.SendQueue;
import io.scrimplb.membership.transport.BlackHoleDetector.Suspect;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Network faults that no connection reports. */
class NetworkWatchTest {
    private static final long MILLI = 1_000_000;
    private static final String STUCK =
            "   9: 0B6433C6:D2AE 016433C6:1B58 01 00004E20:00000000 01:0000009E 00000003     0        0 2083 1";
    private static final String STUCK_AS_IPV6 = "   9: 0000000000000000FFFF00000B6433C6:D2AE"
            + " 0000000000000000FFFF0000016433C6:1B58 01 00004E20:00000000 01:0000009E 00000003     0        0 2083 1";

    @Test
    void sendQueueIsReadFromTheKernelsTable() {
        InetSocketAddress local = new InetSocketAddress("198.51.100.11", 0xD2AE);
        InetSocketAddress remote = new InetSocketAddress("198.51.100.1", 7000);
        Suspect suspect = new Suspect(local, remote, 0);
        List<Suspect> bothWays = List.of(suspect, new Suspect(remote, local, 0));

        assertThat(SendQueue.find(Stream.of("  sl  local_address rem_address   st", "", STUCK), bothWays))
                .containsOnly(entry(suspect, new SendQueue(20_000, 3)));
        assertThat(SendQueue.find(Stream.of(STUCK_AS_IPV6), bothWays))
                .containsOnly(entry(suspect, new SendQueue(20_000, 3)));
    }

    @Test
    void sendQueueOfAnIpv6ConnectionIsRead() {
        Suspect suspect = new Suspect(
                new InetSocketAddress("2001:db8::b", 0xD2AE), new InetSocketAddress("2001:db8::1", 7000), 0);
        String line = "12345: B80D012000000000000000000B000000:D2AE B80D0120000000000000000001000000:1B58"
                + " 01 00004E20:00000000 01:0000009E 0000000A     0        0 2083 1";

        assertThat(SendQueue.find(Stream.of(line), List.of(suspect)))
                .containsOnly(entry(suspect, new SendQueue(20_000, 10)));
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag(Part.TIMING)
    void manyMembersAreFoundInOnePassThroughTheTableOfABusyHost() {
        InetSocketAddress remote = new InetSocketAddress("198.51.100.1", 7000);
        List<Suspect> members = IntStream.range(0x1000, 0x1000 + 500)
                .mapToObj(port -> new Suspect(new InetSocketAddress("198.51.100.11", port), remote, 0))
                .toList();
        Stream<String> clients =
                Stream.generate(() -> STUCK.replace("1B58", "01BB")).limit(200_000);
        Stream<String> ours = members.stream()
                .map(member ->
                        STUCK.replace("D2AE", "%04X".formatted(member.local().getPort())));

        assertThat(SendQueue.find(Stream.concat(clients, ours), members)).containsOnlyKeys(members);
    }

    @Test
    void theTableIsNotReadBeyondTheLastSuspect() {
        Suspect suspect = new Suspect(
                new InetSocketAddress("198.51.100.11", 0xD2AE), new InetSocketAddress("198.51.100.1", 7000), 0);
        Stream<String> table = Stream.concat(Stream.of(STUCK), Stream.generate(() -> fail("read too far")));

        assertThat(SendQueue.find(table, List.of(suspect))).containsOnlyKeys(suspect);
        assertThat(SendQueue.find(Stream.generate(() -> fail("read for nobody")), List.of()))
                .isEmpty();
    }

    @Test
    void bigPacketsAreLostIfTheOtherSideSpeaksWhileTheyAreSentAgain() {
        SendQueue stuck = new SendQueue(20_000, 3);

        assertThat(suspect(500).losesBigPackets(stuck, 2_000 * MILLI))
                .as("it spoke last before they got stuck")
                .isFalse();
        assertThat(suspect(1_800).losesBigPackets(stuck, 2_000 * MILLI))
                .as("it has just spoken")
                .isTrue();
        assertThat(suspect(1_800).losesBigPackets(new SendQueue(20_000, 2), 2_000 * MILLI))
                .as("too early to say")
                .isFalse();
    }

    @Test
    void aHostThatHasGoneIsNoBlackHole() {
        for (int timeouts = 3; timeouts < 16; timeouts++) {
            SendQueue stuck = new SendQueue(20_000, timeouts);
            long now = 200 * MILLI * ((1L << timeouts) - 1);

            assertThat(suspect(0).losesBigPackets(stuck, now))
                    .as("after %d timeouts", timeouts)
                    .isFalse();
        }
    }

    private static Suspect suspect(long readMillis) {
        InetSocketAddress any = new InetSocketAddress("198.51.100.1", 7000);
        return new Suspect(any, any, readMillis * MILLI);
    }

    @Test
    void anAddressIsLostOnlyIfTheHostHadIt() throws Exception {
        InetAddress own = InetAddress.getByName("192.0.2.1");
        InetAddress neverThere = InetAddress.getByName("192.0.2.2");
        Set<InetAddress> host = new HashSet<>(Set.of(own));
        NetworkWatch.LostAddresses addresses = new NetworkWatch.LostAddresses(host::contains);
        assertThat(addresses.check(Set.of(own, neverThere))).isEmpty();

        host.clear();

        assertThat(addresses.check(Set.of(own, neverThere))).containsExactly(own);
        assertThat(addresses.check(Set.of(neverThere))).isEmpty();
    }
}
