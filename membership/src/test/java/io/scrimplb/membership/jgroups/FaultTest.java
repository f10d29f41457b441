package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.RefusingAddress;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.Test;

/** Internal errors must not stop the membership. */
class FaultTest extends ClusterTest {
    @Test
    void errorsInEventHandlersDoNotStopEvents() throws Exception {
        Queue<MemberDocument> announced = new ConcurrentLinkedQueue<>();
        MembershipEvents broken = new MembershipEvents() {
            @Override
            public void viewChanged(ClusterView view) {
                throw new AssertionError("a fault of the application");
            }

            @Override
            public void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {
                announced.add(announcement);
                throw new AssertionError("another fault of the application");
            }
        };
        CapturedLog log = new CapturedLog();
        try (log;
                Membership lb = JGroupsMembership.start(spec(Role.LOAD_BALANCER, "lb"), null, seeds, broken)) {
            seeds.publish(lb);
            Node backend = backend("web-1");
            backend.membership().announce(announcement(1, "blog"));
            await().until(() -> announced.contains(announcement(1, "blog")));
            backend.membership().announce(announcement(2, "shop"));
            await().until(() -> announced.contains(announcement(2, "shop")));
        }
        assertThat(log.lines("ERROR MembershipDispatcher"))
                .as("each fault once")
                .hasSize(2);
    }

    @Test
    void backendWhoseJoinIsRefusedTriesAgain() throws Exception {
        Node lb = loadBalancer("lb");
        AtomicBoolean refused = new AtomicBoolean();
        lb.membership()
                .channel()
                .getProtocolStack()
                .insertProtocol(new RefusesOnce(refused), ProtocolStack.Position.BELOW, GMS.class);

        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));

        awaitAnnounced(lb, backend, announcement(1, "blog"));
        assertThat(refused).isTrue();
        assertThat(backend.told().troubles)
                // On a busy machine, the first search may time out before the load balancer answers.
                .filteredOn(trouble -> !trouble.contains("no answer"))
                .containsExactly("joining the cluster 'test' failed, trying again: not today");
    }

    @Test
    void failedStartFreesThePort() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int port = RefusingAddress.portForLater();

        assertThatThrownBy(() -> JGroupsMembership.start(
                        spec("test", Role.LOAD_BALANCER, "lb", loopback, port, 0),
                        null,
                        new Broken(),
                        new RecordedEvents()))
                .isInstanceOf(NoClassDefFoundError.class);

        // The start waits only briefly for the event loop that closes the port.
        await().ignoreException(BindException.class).untilAsserted(() -> new ServerSocket(port, 1, loopback).close());
    }

    /** Refuses the first join. */
    private static final class RefusesOnce extends Protocol {
        private final AtomicBoolean refused;

        RefusesOnce(AtomicBoolean refused) {
            this.refused = refused;
        }

        @Override
        public Object down(Message message) {
            GMS.GmsHeader header = message.getHeader(ClassConfigurator.getProtocolId(GMS.class));
            if (header != null && header.getType() == GMS.GmsHeader.JOIN_RSP && refused.compareAndSet(false, true)) {
                message.setArray(GMS.marshal(new JoinRsp("not today")));
            }
            return super.down(message);
        }
    }

    private static final class Broken implements SeedProvider {
        @Override
        public String type() {
            return "broken";
        }

        @Override
        public String location() {
            return "nowhere";
        }

        @Override
        public List<Seed> seeds() {
            return List.of();
        }

        @Override
        public Optional<SeedStore> store() {
            throw new NoClassDefFoundError("no/such/Store");
        }
    }
}
