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
        AtomicBoolean refusing = new AtomicBoolean(true);
        lb.membership()
                .channel()
                .getProtocolStack()
                .insertProtocol(new RefusesJoins(refusing), ProtocolStack.Position.BELOW, GMS.class);

        Node backend = backend("web-1");
        backend.membership().announce(announcement(1, "blog"));

        // The backend ignores a refusal that arrives after it has repeated its request.
        await().until(() -> !backend.told().troubles.isEmpty());
        refusing.set(false);

        awaitAnnounced(lb, backend, announcement(1, "blog"));
        assertThat(backend.told().troubles)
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

    /** Refuses joins while it is told to. */
    private static final class RefusesJoins extends Protocol {
        private final AtomicBoolean refusing;

        RefusesJoins(AtomicBoolean refusing) {
            this.refusing = refusing;
        }

        @Override
        public Object down(Message message) {
            GMS.GmsHeader header = message.getHeader(ClassConfigurator.getProtocolId(GMS.class));
            if (header != null && header.getType() == GMS.GmsHeader.JOIN_RSP && refusing.get()) {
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
