package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.Crash;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.transport.StoppedClock;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.GMS.GmsHeader;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

/**
 * Base class: a cluster on the loopback interface in this process, closed after each test.
 *
 * <p>Members wait for each other without a limit: their {@link #clock} stands still, and a member is removed for its
 * silence only if the test has closed it, crashed it or {@linkplain #mayBeLost allowed it}. A test of a part of {@code
 * .ci/full} gets the real time limits instead.
 */
abstract class ClusterTest {
    /** Members repeat their queries about once a minute, which can hide a bug, so {@code .ci/full} waits at most a minute. */
    static final Duration LIMIT = Duration.ofMillis(Patience.onQuietMachine(60_000));

    /** A member and the events that it got. */
    record Node(JGroupsMembership membership, RecordedEvents told) {
        String id() {
            return membership.view().self().id();
        }

        int members() {
            return membership.view().members().size();
        }

        ProtocolStack stack() {
            return membership.channel().getProtocolStack();
        }
    }

    final TestSeeds seeds = new TestSeeds();
    final StoppedClock clock = new StoppedClock();
    private final List<Node> nodes = new CopyOnWriteArrayList<>();
    private final Set<Node> losable = ConcurrentHashMap.newKeySet();
    private boolean realTime;

    @BeforeEach
    void chooseTimeLimits(TestInfo test) {
        realTime = test.getTags().stream().anyMatch(tag -> !tag.equals(Part.SLOW));
    }

    /** Lets the other members remove these members when they are silent. */
    void mayBeLost(Node... silent) {
        losable.addAll(List.of(silent));
    }

    /** Makes a member disappear without a goodbye, like a killed process. */
    void crash(Node node) throws InterruptedException {
        mayBeLost(node);
        crashWithoutBeingLost(node);
    }

    /** Like {@link #crash}, but the member stays a suspect until the test calls {@link #mayBeLost}. */
    static void crashWithoutBeingLost(Node node) throws InterruptedException {
        // Nobody will answer its goodbye at the end of the test.
        node.stack().<GMS>findProtocol(GMS.class).setLeaveTimeout(1);
        Crash.of(node.membership().network());
    }

    private boolean mustStay(Address member) {
        return nodes.stream()
                .filter(node -> node.membership().network().address().equals(member))
                .anyMatch(node ->
                        !losable.contains(node) && !node.membership().channel().isClosed());
    }

    /** Backends leave first. A member that leaves together with its coordinator waits a second for an answer. */
    @AfterEach
    void takeDown() {
        closeAll(Role.BACKEND);
        closeAll(Role.LOAD_BALANCER);
    }

    private void closeAll(Role role) {
        List<Thread> closing = nodes.stream()
                .filter(node -> node.membership().view().self().role() == role)
                .map(node -> new Thread(node.membership()::close))
                .toList();
        closing.forEach(Thread::start);
        closing.forEach(thread -> {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    Node loadBalancer(String name) throws Exception {
        Node node = start(spec(Role.LOAD_BALANCER, name));
        seeds.publish(node.membership());
        return node;
    }

    Node backend(String name) throws Exception {
        return start(spec(Role.BACKEND, name));
    }

    Node start(MembershipSpec spec) throws Exception {
        return start(spec, null);
    }

    /**
     * @param credentials null for none
     */
    Node start(MembershipSpec spec, Credentials credentials) throws Exception {
        return start(spec, credentials, ProtocolVersions.OWN, seeds);
    }

    Node start(MembershipSpec spec, Credentials credentials, ProtocolVersions versions, SeedProvider source)
            throws Exception {
        Node node = open(spec, credentials, versions, source);
        node.membership().join();
        return node;
    }

    /** Returns a member that has not begun to join. */
    Node open(MembershipSpec spec, Credentials credentials, ProtocolVersions versions, SeedProvider source)
            throws Exception {
        RecordedEvents told = new RecordedEvents();
        Node node = new Node(
                JGroupsMembership.open(spec, credentials, versions, realTime ? System::nanoTime : clock, source, told),
                told);
        nodes.add(node);
        if (!realTime) {
            node.stack()
                    .insertProtocol(
                            new SuspicionFilter(this::mustStay), ProtocolStack.Position.ABOVE, FailureDetector.class);
            // A load balancer would create a second cluster if the coordinator answered too slowly.
            node.stack().<GMS>findProtocol(GMS.class).setMaxJoinAttempts(0);
        }
        return node;
    }

    /** The port stays reserved, because the other members keep connecting to one that has stopped. */
    static MembershipSpec spec(Role role, String name) {
        return spec("test", role, name, InetAddress.getLoopbackAddress(), RefusingAddress.portForLater(), 0);
    }

    static MembershipSpec spec(String cluster, Role role, String name, InetAddress bind, int port, int range) {
        return new MembershipSpec(cluster, role, name, bind, port, range, null, 0);
    }

    static MemberDocument announcement(long revision, String... applications) {
        return new MemberDocument(revision, String.join(",", applications));
    }

    static void awaitMembers(int count, Node... nodes) {
        for (Node node : nodes) {
            await(node.membership().view().self().name() + " sees " + count)
                    .atMost(LIMIT)
                    .until(() -> node.members() == count);
        }
    }

    static void awaitAnnounced(Node loadBalancer, Node backend, MemberDocument announcement) {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(loadBalancer.told().announced.get(backend.id()))
                        .isEqualTo(announcement));
    }

    /**
     * A load balancer asks a new backend for its announcement. A late answer would end the problems of a forged announcement, or
     * make a report come twice. When this returns, all answers have arrived.
     *
     * @param announcement one that the load balancer does not have yet
     */
    static void announceAfterAllAnswers(Node loadBalancer, Node backend, MemberDocument announcement) {
        backend.membership().announce(announcement);
        awaitAnnounced(loadBalancer, backend, announcement);
        // It asks no more now, and messages keep their order.
        loadBalancer
                .membership()
                .reportProgress(backend.id(), new DrainProgress(1, Map.of(), Set.of(), List.of(), Map.of()));
        await().until(() -> backend.told().progress.containsKey(loadBalancer.id()));
        backend.membership().reportCondition(new BackendCondition(Optional.empty(), Set.of("last"), Optional.empty()));
        await().until(() -> loadBalancer.told().conditions.containsKey(backend.id()));
    }

    /** A message of JGroups' membership protocol that has a view and no digest. */
    static Message viewMessage(Address to, GmsHeader header, View view) throws IOException {
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(512);
        // The flag for "has a view".
        out.writeShort(1);
        view.writeTo(out);
        return new BytesMessage(to)
                .setArray(out.buffer(), 0, out.position())
                .putHeader(ClassConfigurator.getProtocolId(GMS.class), header);
    }
}
