package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.P256;
import java.net.InetSocketAddress;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Which load balancer orders, and whom it waits for. */
class AcmeMembersTest {
    private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(30);
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant LATER = NOW.plus(HELLO_TIMEOUT);

    private final Map<AcmeMembers, List<Member>> lastViews = new HashMap<>();

    private List<String> view(AcmeMembers members, List<String> ids, String self, Instant now) {
        List<Member> all = ids.stream()
                .map(id -> new Member(id, id, Role.LOAD_BALANCER, InetSocketAddress.createUnresolved(id, 1)))
                .toList();
        PeerView view = PeerView.of(
                new ClusterView(all.get(ids.indexOf(self)), all, Set.of()), lastViews.getOrDefault(members, List.of()));
        lastViews.put(members, view.others());
        return members.updateView(view, now);
    }

    @Test
    void theOldestParticipantOrders() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("a", "b", "self"), "self", NOW);
        members.helloReceived("b", EcKeysOnce.PUBLIC, Set.of());

        assertThat(members.leader(NOW)).as("a may still take part").isEmpty();
        assertThat(members.leader(LATER)).contains("b");
        members.helloReceived("a", EcKeysOnce.PUBLIC, Set.of());
        assertThat(members.leader(LATER)).contains("a");
    }

    @Test
    void everyViewHasExactlyOneLeader() {
        SplittableRandom random = new SplittableRandom(99);
        for (int round = 0; round < 500; round++) {
            List<String> view = new ArrayList<>();
            for (int i = 0, size = 1 + random.nextInt(5); i < size; i++) {
                view.add("lb" + random.nextInt(1_000) + "-" + i);
            }
            int leaders = 0;
            for (String self : view) {
                AcmeMembers members = new AcmeMembers();
                view(members, view, self, NOW);
                for (String other : view) {
                    members.helloReceived(other, EcKeysOnce.PUBLIC, Set.of());
                }
                leaders += members.leader(NOW).equals(Optional.of(self)) ? 1 : 0;
            }
            assertThat(leaders).isEqualTo(1);
        }
    }

    @Test
    void aLoadBalancerThatNeverGreetsIsSkippedAfterAWhile() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("old", "self"), "self", NOW);

        assertThat(members.leader(LATER.minusSeconds(1))).isEmpty();
        assertThat(members.awaited(NOW)).containsExactly("old");
        assertThat(members.leader(LATER)).contains("self");
        assertThat(members.awaited(LATER)).isEmpty();
        assertThat(members.nonParticipants(LATER)).containsExactly("old");
    }

    @Test
    void aHelloIsRepeatedEveryMinute() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("a", "self"), "self", NOW);

        assertThat(members.takeDueForHello(NOW)).containsExactly("a");
        assertThat(members.takeDueForHello(NOW.plusSeconds(30))).isEmpty();
        assertThat(members.takeDueForHello(NOW.plusSeconds(61))).containsExactly("a");
    }

    @Test
    void aParticipantIsAwaitedForLonger() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("slow", "self"), "self", NOW);
        members.helloReceived("slow", EcKeysOnce.PUBLIC, Set.of());

        assertThat(members.awaited(LATER)).containsExactly("slow");

        Instant end = NOW.plus(SYNC_TIMEOUT);
        assertThat(members.awaited(end)).isEmpty();
    }

    @Test
    void aLoadBalancerThatLeavesBeforeItHasAnsweredIsMissedUntilItAnswers() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("a", "self", "new"), "self", NOW);
        view(members, List.of("self", "new"), "self", NOW);
        members.markFetched("new");

        assertThat(members.missesOne()).isTrue();
        view(members, List.of("self", "new", "a"), "self", LATER);
        members.markFetched("a");
        view(members, List.of("self"), "self", LATER);
        assertThat(members.missesOne()).isFalse();
    }

    @Test
    void aLoadBalancerThatTookNoPartIsNotMissed() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("old", "self"), "self", NOW);
        view(members, List.of("self"), "self", LATER);

        assertThat(members.missesOne()).isFalse();
    }

    @Test
    void aLoadBalancerThatComesBackStartsAgain() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("a", "self"), "self", NOW);
        members.helloReceived("a", EcKeysOnce.PUBLIC, Set.of());
        members.markFetched("a");

        assertThat(view(members, List.of("self"), "self", NOW)).containsExactly("a");
        view(members, List.of("self", "a"), "self", LATER);

        assertThat(members.awaited(LATER)).containsExactly("a");
        assertThat(members.participants()).isEmpty();
    }

    @Test
    void aChallengeWaitsForAllPossibleParticipants() {
        AcmeMembers members = new AcmeMembers();
        view(members, List.of("self", "a", "b"), "self", NOW);
        members.helloReceived("a", EcKeysOnce.PUBLIC, Set.of());

        assertThat(members.unconfirmed(5, NOW)).containsExactlyInAnyOrder("a", "b");
        members.confirmed("a", 5);
        assertThat(members.unconfirmed(5, NOW)).containsExactly("b");
        assertThat(members.unconfirmed(5, LATER)).isEmpty();
        assertThat(members.unconfirmed(6, LATER)).containsExactly("a");
    }

    private static final class EcKeysOnce {
        static final PublicKey PUBLIC = P256.generate().getPublic();
    }
}
