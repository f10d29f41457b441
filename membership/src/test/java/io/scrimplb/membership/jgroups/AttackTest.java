package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.RawPeer;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.testing.Patience;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/** Attacks on two load balancers and two backends, which must keep working. */
abstract class AttackTest extends ClusterTest {
    /**
     * Time in which both load balancers must know a new backend during an attack. An otherwise idle machine needs
     * under 2 s; the test prints the time. The limit applies only in {@code .ci/full}, which runs on
     * a quiet machine.
     */
    static final Duration JOIN = Duration.ofMillis(Patience.onQuietMachine(8_000));

    final ClusterSecret secret = ClusterSecret.generate();
    final List<RawPeer> attackers = new ArrayList<>();
    Node lb1;
    Node lb2;
    Node web1;
    Node web2;
    Node coordinator;
    private boolean secured;
    private int joined;
    private long revision = 1;
    private final Map<Node, Integer> marks = new HashMap<>();

    void cluster(boolean withSecret) throws Exception {
        secured = withSecret;
        lb1 = member(Role.LOAD_BALANCER, "lb-1");
        seeds.publish(lb1.membership());
        lb2 = member(Role.LOAD_BALANCER, "lb-2");
        seeds.publish(lb2.membership());
        web1 = member(Role.BACKEND, "web-1");
        web2 = member(Role.BACKEND, "web-2");
        awaitMembers(4, lb1, lb2, web1, web2);
        web1.membership().announce(announcement(revision, "blog"));
        web2.membership().announce(announcement(revision, "shop"));
        for (Node lb : List.of(lb1, lb2)) {
            awaitAnnounced(lb, web1, announcement(revision, "blog"));
            awaitAnnounced(lb, web2, announcement(revision, "shop"));
        }
        fromNowOn();
    }

    /** Ignores earlier views. If the cluster was split in them, either load balancer may be the coordinator now. */
    void fromNowOn() {
        coordinator = lb1.membership().view().members().get(0).id().equals(lb2.id()) ? lb2 : lb1;
        marks.clear();
        for (Node node : List.of(lb1, lb2, web1, web2)) {
            marks.put(node, node.told().views.size());
        }
    }

    private Node member(Role role, String name) throws Exception {
        return start(spec(role, name), credentials());
    }

    /** For somebody who knows the secret; null if the cluster has none. */
    @Nullable
    Credentials credentials() {
        return secured ? TestCredentials.of(secret) : null;
    }

    InetSocketAddress port(Node node) {
        return node.membership().view().self().address();
    }

    @AfterEach
    void endAttack() {
        attackers.forEach(RawPeer::close);
    }

    RawPeer attacker(RawPeer peer) {
        attackers.add(peer);
        return peer;
    }

    /** A connection that this member accepts, without joining the cluster. */
    RawPeer insider(Node target, Role role, String name) throws Exception {
        return attacker(RawPeer.member(port(target), credentials(), role, name, "test"));
    }

    /** Checks that no member lost another one, announcements arrive, and a new backend joins in time. */
    void clusterCarriesOn(String during) throws Exception {
        revision++;
        web1.membership().announce(announcement(revision, "blog"));
        for (Node lb : List.of(lb1, lb2)) {
            awaitAnnounced(lb, web1, announcement(revision, "blog"));
        }
        long started = System.nanoTime();
        Node fresh = member(Role.BACKEND, "fresh-" + ++joined);
        fresh.membership().announce(announcement(1, "new"));
        for (Node lb : List.of(lb1, lb2)) {
            awaitAnnounced(lb, fresh, announcement(1, "new"));
        }
        long millis = (System.nanoTime() - started) / 1_000_000;
        System.out.println("join to announced at both, " + during + ": " + millis + " ms");
        assertThat(millis).isLessThan(JOIN.toMillis());
        fresh.membership().close();
        for (Node node : List.of(lb1, lb2, web1, web2)) {
            await().until(() -> node.membership().view().member(fresh.id()).isEmpty());
        }
        everybodySeesEverybody();
    }

    void everybodySeesEverybody() {
        for (Node node : List.of(lb1, lb2, web1, web2)) {
            for (Node other : List.of(lb1, lb2, web1, web2)) {
                assertThat(node.membership().view().member(other.id()))
                        .as(node.membership().view() + " has " + other.id())
                        .isPresent();
                assertThat(node.told().views.stream().skip(marks.get(node)))
                        .as("never lost")
                        .allMatch(view -> view.member(other.id()).isPresent());
            }
            assertThat(node.membership().view().members().get(0).id()).isEqualTo(coordinator.id());
        }
    }
}
