package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.MemberNetwork;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.RawPeer;
import io.scrimplb.membership.transport.SafeMessages;
import io.scrimplb.membership.transport.StoppedClock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.View;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a silent member is asked, suspected and disconnected. The detector checks twice a second. */
final class FailureDetectorTest {
    static {
        SafeMessages.install();
    }

    private static final MembershipSpec SPEC =
            new MembershipSpec("test", Role.LOAD_BALANCER, "one", InetAddress.getLoopbackAddress(), 0, 0, null, 0);

    private final StoppedClock clock = new StoppedClock();
    private final MemberNetwork network =
            MemberNetwork.create(SPEC, null, ProtocolVersions.OWN, clock, ClusterSockets.nio());
    private final FailureDetector detector = new FailureDetector(() -> {});
    private final Neighbour neighbour = new Neighbour(detector);

    @AfterEach
    void close() {
        network.close();
    }

    @ParameterizedTest
    @CsvSource({"LOAD_BALANCER, LOAD_BALANCER, 1000", "LOAD_BALANCER, BACKEND, 3000", "BACKEND, LOAD_BALANCER, 3000"})
    void aSilentMemberIsAskedThenSuspectedAfterTwoSecondsAndDisconnectedAfterFour(Role own, Role role, long quietMillis)
            throws Exception {
        network.bind(SPEC);
        try (RawPeer peer = RawPeer.member(network.advertised(), null, role, "silent", "test")) {
            watch(own, peer.address(), 2);

            assertThat(millisUntil(() -> !neighbour.recipients.isEmpty())).isEqualTo(quietMillis);
            assertThat(millisUntil(detector::suspectsAny)).isEqualTo(2_000);
            assertThat(millisUntil(() -> !network.isConnected(peer.address()))).isEqualTo(2_000);
        }
    }

    @ParameterizedTest
    @CsvSource({"LOAD_BALANCER, 50, 2000", "LOAD_BALANCER, 100, 4000", "BACKEND, 20, 2000", "BACKEND, 100, 10000"})
    void aMemberWithoutAConnectionIsAskedAtOnceAndHasMoreTimeInALargeCluster(Role own, int members, long millis) {
        Address silent = address(Role.LOAD_BALANCER);
        watch(own, silent, members);

        assertThat(neighbour.recipients).contains(silent);
        assertThat(millisUntil(() -> detector.contains(silent))).isEqualTo(millis);
    }

    private static Address address(Role role) {
        return MemberAddress.create(UUID.randomUUID(), role, "one", new InetSocketAddress("192.0.2.1", 9_999));
    }

    private void watch(Role own, Address member, int size) {
        List<Address> members = new ArrayList<>(List.of(member, address(own)));
        detector.setAddress(members.get(1));
        while (members.size() < size) {
            members.add(address(Role.BACKEND));
        }
        detector.down(new Event(Event.VIEW_CHANGE, new View(member, 1, members)));
        check();
    }

    private long millisUntil(BooleanSupplier reached) {
        long millis = 0;
        while (!reached.getAsBoolean() && millis < 20_000) {
            millis += 500;
            clock.advance(Duration.ofMillis(500));
            check();
        }
        return millis;
    }

    /** The second task waits for the events that closing a connection has queued. */
    private void check() {
        CompletableFuture.runAsync(() -> detector.check(network, clock.getAsLong()), network.thread())
                .join();
        CompletableFuture.runAsync(() -> {}, network.thread()).join();
    }
}
