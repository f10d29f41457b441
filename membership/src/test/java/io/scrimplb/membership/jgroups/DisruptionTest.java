package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.NettyTransport;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.protocols.DISCARD;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DisruptionTest extends ClusterTest {
    @Test
    @Tag(Part.TIMING)
    void cleanLeaveIsNoticedAtOnce() throws Exception {
        Node lb = loadBalancer("lb");
        Node backend = backend("web-1");
        awaitMembers(2, lb, backend);

        long started = System.nanoTime();
        backend.membership().close();
        awaitMembers(1, lb);

        long millis = (System.nanoTime() - started) / 1_000_000;
        System.out.println("close() to out of the view: " + millis + " ms");
        assertThat(lb.told().suspicionsSeen())
                .as("only a clean leave needs no suspicion")
                .isZero();
    }

    @Test
    void crashedBackendIsSuspectedAndThenRemoved() throws Exception {
        Node lb = loadBalancer("lb");
        Node backend = backend("web-1");
        Node other = backend("web-2");
        awaitMembers(3, lb, backend, other);

        crashWithoutBeingLost(backend);
        await().until(() -> lb.membership().view().suspected().contains(backend.id()));
        mayBeLost(backend);

        awaitMembers(2, lb, other);

        assertThat(lb.told().suspicionsSeen()).isPositive();
        assertThat(lb.told().views)
                .filteredOn(view -> view.members().size() == 3)
                .last()
                .satisfies(view -> assertThat(view.suspected())
                        .as("suspected until it is removed")
                        .containsExactly(backend.id()));
        await().untilAsserted(
                        () -> assertThat(lb.membership().view().suspected()).isEmpty());
    }

    @Test
    void restartedLoadBalancerCoordinatesAgainAndKnowsAllApplications() throws Exception {
        Node old = loadBalancer("lb");
        Node one = backend("web-1");
        Node two = backend("web-2");
        one.membership().announce(announcement(1, "blog"));
        two.membership().announce(announcement(7, "shop"));
        awaitMembers(3, old, one, two);
        old.membership().close();
        awaitMembers(1, one, two);
        seeds.clear();

        long started = System.nanoTime();
        Node fresh = loadBalancer("lb");

        awaitMembers(3, fresh, one, two);
        System.out.println("restart to one view: " + (System.nanoTime() - started) / 1_000_000 + " ms");
        awaitAnnounced(fresh, one, announcement(1, "blog"));
        awaitAnnounced(fresh, two, announcement(7, "shop"));
        for (Node node : List.of(fresh, one, two)) {
            assertThat(node.membership().view().members().get(0).id()).isEqualTo(fresh.id());
        }
    }

    @Test
    void crashedLoadBalancerIsFoundAgainWithoutSeeds() throws Exception {
        // Held, or another process could get the port between the crash and the restart.
        int port = RefusingAddress.portForLater();
        MembershipSpec samePort = spec("test", Role.LOAD_BALANCER, "lb", InetAddress.getLoopbackAddress(), port, 0);
        Node old = start(samePort);
        seeds.publish(old.membership());
        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));
        awaitMembers(2, old, backend);
        crash(old);
        awaitMembers(1, backend);
        seeds.broken = true;

        Node fresh = start(samePort);

        awaitAnnounced(fresh, backend, announcement(1, "blog"));
    }

    @Test
    @Tag(Part.SLOW)
    void partitionsMergeAndKnowAllApplicationsAgain() throws Exception {
        partitionAndMerge();
    }

    @Test
    @Tag(Part.TIMING)
    void partitionsMergeWithinHalfAMinute() throws Exception {
        assertThat(partitionAndMerge()).isLessThan(Duration.ofSeconds(30));
    }

    /** Returns how long the merge took. */
    private Duration partitionAndMerge() throws Exception {
        Node lb1 = loadBalancer("lb-1");
        Node lb2 = loadBalancer("lb-2");
        Node web1 = backend("web-1");
        Node web2 = backend("web-2");
        web1.membership().announce(announcement(1, "blog"));
        web2.membership().announce(announcement(1, "shop"));
        awaitMembers(4, lb1, lb2, web1, web2);
        awaitAnnounced(lb1, web2, announcement(1, "shop"));

        mayBeLost(lb1, lb2, web1, web2);
        List<DISCARD> walls = new ArrayList<>();
        walls.addAll(wall(List.of(lb1, web1), List.of(lb2, web2)));
        walls.addAll(wall(List.of(lb2, web2), List.of(lb1, web1)));
        awaitMembers(2, lb1, lb2, web1, web2);
        web2.membership().announce(announcement(2, "shop", "cart"));
        awaitAnnounced(lb2, web2, announcement(2, "shop", "cart"));
        await().untilAsserted(() -> assertThat(lb1.told().announced).doesNotContainKey(web2.id()));

        long started = System.nanoTime();
        walls.forEach(DISCARD::resetIgnoredMembers);

        awaitMembers(4, lb1, lb2, web1, web2);
        awaitAnnounced(lb1, web2, announcement(2, "shop", "cart"));
        awaitAnnounced(lb2, web1, announcement(1, "blog"));
        long millis = (System.nanoTime() - started) / 1_000_000;
        System.out.println("healed to known again: " + millis + " ms");
        await().untilAsserted(() -> assertThat(lb1.membership().view().members())
                .extracting(m -> m.role())
                .containsExactly(Role.LOAD_BALANCER, Role.LOAD_BALANCER, Role.BACKEND, Role.BACKEND));
        return Duration.ofMillis(millis);
    }

    @Test
    @Tag(Part.TIMING)
    void closingWhileJoiningEndsSoon() throws Exception {
        Node backend = backend("web-1");

        long started = System.nanoTime();
        backend.membership().close();

        assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(10));
        int told = backend.told().views.size();
        await().during(Duration.ofMillis(200))
                .atMost(Duration.ofSeconds(5))
                .until(() -> backend.told().views.size() == told);
    }

    private static List<DISCARD> wall(List<Node> here, List<Node> there) throws Exception {
        List<DISCARD> walls = new ArrayList<>();
        for (Node node : here) {
            DISCARD wall = new DISCARD();
            for (Node other : there) {
                wall.addIgnoredMembers(other.membership().channel().getAddress());
            }
            node.membership()
                    .channel()
                    .getProtocolStack()
                    .insertProtocol(wall, ProtocolStack.Position.ABOVE, NettyTransport.class);
            walls.add(wall);
        }
        return walls;
    }
}
