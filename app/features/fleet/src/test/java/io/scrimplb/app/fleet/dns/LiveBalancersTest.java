package io.scrimplb.app.fleet.dns;

import static io.scrimplb.app.fleet.dns.DnsQueryHandlerTest.ip;
import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.dns.DnsHeartbeat.Duty;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LiveBalancersTest {
    private static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long TICK = 250_000_000;
    private static final Member A = member("a", 1);
    private static final Member B = member("b", 2);
    private static final Member C = member("c", 3);

    private final LiveBalancers live = new LiveBalancers(0);
    /** What each member says every second. */
    private final Map<Member, DnsHeartbeat> heartbeats = new HashMap<>();

    private ClusterView view = new ClusterView(A, List.of(A, B, C), Set.of());
    private long now;

    private static Member member(String id, int host) {
        return new Member(id, id, Role.LOAD_BALANCER, new InetSocketAddress(ip("192.0.2." + host), 9999));
    }

    private static DnsHeartbeat ready(Member member, boolean replaced, Map<String, Long> leftOut) {
        return new DnsHeartbeat(
                List.of(member.address().getAddress()),
                1,
                replaced,
                Duty.UPDATES,
                0,
                leftOut,
                Map.of(),
                Optional.empty());
    }

    private static DnsHeartbeat unready() {
        return new DnsHeartbeat(List.of(), 1, false, Duty.NONE, 0, Map.of(), Map.of(), Optional.empty());
    }

    /** Returns the last bytes of the addresses that are handed out then. */
    private List<Integer> after(double seconds) {
        for (int i = 0; i < seconds * 4; i++) {
            now += TICK;
            if (now % (4 * TICK) == 0) {
                heartbeats.forEach((member, heartbeat) -> live.receive(member, heartbeat, now));
            }
            live.update(PeerView.of(view, List.of()), now);
        }
        return live.answers().keySet().stream()
                .map(address -> (int) address.getAddress()[3])
                .sorted()
                .toList();
    }

    @BeforeEach
    void allAreReady() {
        view.members().forEach(member -> heartbeats.put(member, ready(member, false, Map.of())));
        assertThat(after(1)).as("before all could be heard").isEmpty();
        assertThat(after(1)).containsExactly(1, 2, 3);
    }

    @Test
    void aSilentLoadBalancerIsOutWithinFiveSecondsEvenIfTheClusterKeepsIt() {
        heartbeats.remove(A);

        assertThat(after(3)).containsExactly(1, 2, 3);
        assertThat(live.updater(PeerView.of(view, List.of()), now)).contains(A);
        assertThat(after(0.25)).containsExactly(2, 3);
        assertThat(live.updater(PeerView.of(view, List.of()), now)).contains(B);
    }

    @Test
    void oneThatHasLeftOrIsSuspectedIsOutAtOnce() {
        view = new ClusterView(A, List.of(A, B), Set.of("b"));

        assertThat(after(0.25)).containsExactly(1);
    }

    @Test
    void theLastAddressesStayIfNobodyIsReady() {
        heartbeats.put(A, unready());
        heartbeats.put(B, unready());
        assertThat(after(1)).containsExactly(3);
        assertThat(live.canSpare("c", now)).isFalse();

        heartbeats.put(C, unready());
        assertThat(after(60)).containsExactly(3);
        assertThat(live.fault().orElseThrow()).isEqualTo(FleetProblem.DNS_NO_READY_BALANCER.of());
    }

    @Test
    void aPauseOfThisProcessTakesNobodyOut() {
        now += 40 * TICK;
        live.receive(A, ready(A, false, Map.of()), now);

        for (int i = 0; i < 12; i++) {
            assertThat(after(0.25)).containsExactly(1, 2, 3);
        }
    }

    @Test
    void leavingOutOutlastsTheMemberThatAskedAndThenEnds() {
        heartbeats.remove(C);
        live.receive(C, ready(C, false, Map.of("b", 60_000L)), now);

        assertThat(after(59)).containsExactly(1);
        assertThat(after(1)).containsExactly(1, 2);
    }

    @Test
    void ifAllAreLeftOutTheLiveOnesAreHandedOut() {
        heartbeats.put(A, ready(A, false, Map.of("a", 9_000L, "b", 9_000L)));
        heartbeats.put(C, unready());

        assertThat(after(1)).containsExactly(1, 2);
    }

    @Test
    void aReplacedProcessStaysInUntilItsSuccessorIsReadyOrTheTimeIsOver() {
        for (Member member : List.of(B, C)) {
            heartbeats.remove(member);
            live.receive(member, ready(member, true, Map.of()), now);
        }
        Member next = member("b2", 2);
        view = new ClusterView(A, List.of(A, next), Set.of());
        heartbeats.put(next, unready());
        assertThat(after(10)).containsExactly(1, 2, 3);

        heartbeats.put(next, ready(next, false, Map.of()));
        assertThat(after(1)).containsExactly(1, 2, 3);
        heartbeats.put(next, unready());
        assertThat(after(1)).containsExactly(1, 3);
        assertThat(after(9)).containsExactly(1);
    }

    @Test
    void oneThatHandsOutNothingItselfStopsWaitingForANameServerThatIsLongGone() {
        live.receive(B, unready().withStopWait(11_000), now);
        live.receive(A, unready(), now + REPLACEMENT_NANOS);
        assertThat(live.stopWaitMillis()).isEqualTo(11_000);

        live.receive(A, unready(), now + REPLACEMENT_NANOS + 1);
        assertThat(live.stopWaitMillis()).isZero();
    }

    @Test
    void aPrivateAddressIsAFaultOnlyAmongPublicOnesOfItsFamily() {
        heartbeats.put(
                A,
                new DnsHeartbeat(
                        List.of(ip("10.0.0.1"), ip("2001:db8::1")),
                        1,
                        false,
                        Duty.NONE,
                        0,
                        Map.of(),
                        Map.of(),
                        Optional.empty()));
        after(1);
        assertThat(live.fault().orElseThrow())
                .isEqualTo(FleetProblem.DNS_PRIVATE_ADDRESS.of(arg("address", "10.0.0.1")));

        heartbeats.put(B, unready());
        heartbeats.put(C, unready());
        after(1);
        assertThat(live.fault()).isEmpty();
    }

    @Test
    void valuesOfAHeartbeatAreCutToTheLimits() throws IOException {
        Map<String, Long> many = IntStream.range(0, 600).boxed().collect(Collectors.toMap(i -> "id" + i, i -> 1L));
        DnsHeartbeat huge = new DnsHeartbeat(
                Collections.nCopies(99, ip("192.0.2.1")),
                -5,
                false,
                Duty.NONE,
                Long.MAX_VALUE,
                many,
                Map.of(),
                Optional.empty());
        DnsHeartbeat read =
                DnsHeartbeat.CODEC.decoder().decode(DnsHeartbeat.CODEC.encoder().apply(huge));

        assertThat(read.addresses()).hasSize(DnsHeartbeat.MAX_ADDRESSES);
        assertThat(read.leftOut()).hasSize(DnsHeartbeat.MAX_LEFT_OUT);
        assertThat(read.weight()).isOne();
        assertThat(read.stopWaitMillis()).isEqualTo(DnsHeartbeat.MAX_MILLIS);
        assertThatThrownBy(() -> DnsHeartbeat.CODEC.decoder().decode("[")).isInstanceOf(IOException.class);
    }
}
