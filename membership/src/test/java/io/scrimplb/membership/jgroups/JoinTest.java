package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class JoinTest extends ClusterTest {
    @Test
    void applicationsOfANewBackendAreKnownSoon() throws Exception {
        Node lb = loadBalancer("lb");
        long started = System.nanoTime();
        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));

        awaitAnnounced(lb, backend, announcement(1, "blog"));

        long millis = (lb.told().announcedAtNanos.get(backend.id()) - started) / 1_000_000;
        System.out.println("join to announced, cold: " + millis + " ms");
        assertThat(lb.membership().view().member(backend.id()))
                .contains(backend.membership().view().self());
        assertThat(lb.membership().view().members())
                .extracting(m -> m.role())
                .containsExactly(Role.LOAD_BALANCER, Role.BACKEND);
        assertThat(lb.told().outsiders).isEmpty();
        assertThat(lb.told().threads).hasSize(1);
    }

    @Test
    void aMemberThatHasJoinedSeesTheOthersEvenIfItsEventsAreLate() throws Exception {
        loadBalancer("lb");
        Node backend = open(spec(Role.BACKEND, "web-1"), null, ProtocolVersions.OWN, seeds);
        var connected = new CompletableFuture<Void>();
        backend.membership().threads().get(1).execute(connected::join);
        var membersWhenJoined = new CompletableFuture<Integer>();
        backend.membership().runWhenJoined(() -> membersWhenJoined.complete(backend.members()));

        backend.membership().join();
        await().until(backend.membership().channel()::isConnected);
        connected.complete(null);

        assertThat(membersWhenJoined)
                .succeedsWithin(Duration.ofMillis(PATIENCE_MILLIS))
                .isEqualTo(2);
    }

    @Test
    @Tag(Part.TIMING)
    void changeIsAnnouncedAtOnceWithoutAQuery() throws Exception {
        Node lb = loadBalancer("lb");
        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, backend, announcement(1, "blog"));

        backend.membership().announce(announcement(2, "blog", "shop"));

        // The next question comes after 48 seconds at the earliest.
        await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(2))
                .untilAsserted(() ->
                        assertThat(lb.told().announced.get(backend.id())).isEqualTo(announcement(2, "blog", "shop")));
    }

    @Test
    void largestAnnouncementTravelsInFragments() throws Exception {
        Node lb = loadBalancer("lb");
        Node backend = backend("web-1");
        MemberDocument big = new MemberDocument(1, "x".repeat(MemberDocument.MAX_BYTES));

        backend.membership().announce(big);

        awaitAnnounced(lb, backend, big);
    }

    @Test
    void backendThatIsFirstWaitsForItsLoadBalancer() throws Exception {
        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));
        assertThat(backend.membership().view().alone()).isTrue();

        Node lb = loadBalancer("lb");

        awaitAnnounced(lb, backend, announcement(1, "blog"));
        assertThat(backend.told().views).as("it never founded a cluster").noneMatch(view -> view.alone());
    }

    @Test
    void twoLoadBalancersStartedTogetherFormOneCluster() throws Exception {
        CompletableFuture<Node> one = async("lb-1");
        CompletableFuture<Node> two = async("lb-2");

        awaitMembers(2, one.get(), two.get());
        await().untilAsserted(() -> assertThat(one.get().membership().view().members())
                .isEqualTo(two.get().membership().view().members()));
    }

    @Test
    void loadBalancerWaitsFiveSecondsForASilentSeedAndThenFoundsACluster() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(PATIENCE_MILLIS);
            seeds.publish((InetSocketAddress) silent.getLocalSocketAddress());
            CompletableFuture<Node> lb = async("lb");
            try (Socket dialled = silent.accept()) {
                dialled.setSoTimeout(PATIENCE_MILLIS);
                assertThat(dialled.getInputStream().read()).as("its hello").isNotNegative();

                clock.advance(Duration.ofMillis(4_999));
                await().during(Duration.ofMillis(100)).until(() -> !lb.isDone());
                clock.advance(Duration.ofMillis(1));

                await().until(lb::isDone);
                assertThat(lb.get().membership().joined()).isTrue();
            }
        }
    }

    @Test
    void startingLoadBalancerWaitsTwoSecondsForASourceOfSeedsThatHangs() throws Exception {
        seeds.hanging = true;
        Node lb = open(spec(Role.LOAD_BALANCER, "lb"), null, ProtocolVersions.OWN, seeds);
        JChannel channel = lb.membership().channel();
        startJoining(lb);

        assertEndsJustAfter(
                Duration.ofSeconds(2), "scrimp-join", () -> channel.isConnecting() || channel.isConnected());

        await().until(lb.membership()::joined);
    }

    @Test
    void startingLoadBalancerWaitsEightSecondsToBeAdmitted() throws Exception {
        loadBalancer("lb-1");
        Node second = open(spec(Role.LOAD_BALANCER, "lb-2"), null, ProtocolVersions.OWN, seeds);
        AtomicBoolean asked = new AtomicBoolean();
        Protocol losesRequests = new Protocol() {
            @Override
            public Object down(Message message) {
                asked.set(true);
                return null;
            }
        };
        second.stack().insertProtocol(losesRequests, ProtocolStack.Position.BELOW, GMS.class);
        second.stack().<GMS>findProtocol(GMS.class).setJoinTimeout(20);
        Thread start = startJoining(second);
        await().untilTrue(asked);

        assertEndsJustAfter(Duration.ofSeconds(8), start.getName(), () -> !start.isAlive());

        assertThat(second.membership().joined()).isFalse();
    }

    private static Thread startJoining(Node node) {
        Thread thread = new Thread(new FutureTask<>(() -> {
            node.membership().join();
            return null;
        }));
        thread.start();
        return thread;
    }

    /** @param waiter the name of the thread that keeps the limit, which begins with its first reading of the clock */
    private void assertEndsJustAfter(Duration limit, String waiter, BooleanSupplier ended) {
        await().until(() -> clock.readingsBy(waiter) > 0);
        clock.advance(limit);
        int readings = clock.readingsBy(waiter);
        await().until(() -> clock.readingsBy(waiter) >= readings + 3 || ended.getAsBoolean());
        assertThat(ended.getAsBoolean()).isFalse();

        clock.advance(Duration.ofMillis(1));
        await().until(ended::getAsBoolean);
    }

    @Test
    void loadBalancerThatJoinsLaterLearnsEverythingFromTheFirst() throws Exception {
        Node first = loadBalancer("lb-1");
        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(first, backend, announcement(1, "blog"));

        Node second = loadBalancer("lb-2");

        awaitAnnounced(second, backend, announcement(1, "blog"));
        backend.membership().announce(announcement(2, "shop"));
        awaitAnnounced(first, backend, announcement(2, "shop"));
        awaitAnnounced(second, backend, announcement(2, "shop"));
        assertThat(second.told().troubles).isEmpty();
    }

    @Test
    void clusterWithAnotherNameIsNotJoined() throws Exception {
        Node lb = loadBalancer("lb");
        Node stranger = start(spec("other", Role.BACKEND, "stranger", InetAddress.getLoopbackAddress(), 0, 0));
        Node friend = backend("friend");

        awaitMembers(2, lb, friend);

        await().during(Duration.ofMillis(700)).until(() -> stranger.told().views.isEmpty() && lb.members() == 2);
    }

    @Test
    void unreadableSeedsAreReportedOnceAndReadAgain() throws Exception {
        Node lb = loadBalancer("lb");
        seeds.broken = true;
        Node backend = backend("web-1");
        await().until(() -> !backend.told().troubles.isEmpty());

        seeds.broken = false;

        awaitMembers(2, lb, backend);
        assertThat(backend.told().troubles)
                .containsExactly("the seeds cannot be read, trying again: the store is on fire: put it out");
    }

    @Test
    void ipv6LoopbackWorks() throws Exception {
        InetAddress six = InetAddress.getByName("::1");
        Node lb = start(spec("test", Role.LOAD_BALANCER, "lb", six, 0, 0));
        seeds.publish(lb.membership());
        Node backend = start(spec("test", Role.BACKEND, "web-1", six, 0, 0));
        backend.membership().announce(announcement(1, "blog"));

        awaitAnnounced(lb, backend, announcement(1, "blog"));
        assertThat(lb.membership()
                        .view()
                        .member(backend.id())
                        .orElseThrow()
                        .address()
                        .getAddress())
                .isEqualTo(six);
    }

    private CompletableFuture<Node> async(String name) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return loadBalancer(name);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }
}
