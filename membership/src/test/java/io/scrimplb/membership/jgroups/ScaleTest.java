package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.MessageBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only load balancers exchange heartbeats and reports with the others, and still every failure is noticed. */
@Tag(Part.TIMING)
class ScaleTest extends ClusterTest {
    @Test
    void backendsExchangeHeartbeatsOnlyWithLoadBalancers() throws Exception {
        Node lb = loadBalancer("lb");
        Node one = backend("web-1");
        Node two = backend("web-2");
        Node three = backend("web-3");
        awaitMembers(4, lb, one, two, three);

        Listener listener = new Listener();
        stack(one).insertProtocol(listener, ProtocolStack.Position.BELOW, FailureDetector.class);
        await().atMost(LIMIT).until(() -> listener.heartbeats.contains(address(lb)));
        listener.heartbeats.clear();
        await().atMost(LIMIT).until(() -> listener.heartbeats.contains(address(lb)));

        assertThat(listener.heartbeats).containsExactly(address(lb));
    }

    @Test
    void backendsFindANewLoadBalancerWhenAllOthersHang() throws Exception {
        Node lb1 = loadBalancer("lb-1");
        Node lb2 = loadBalancer("lb-2");
        Node one = backend("web-1");
        Node two = backend("web-2");
        awaitMembers(4, lb1, lb2, one, two);

        long started = System.nanoTime();
        hang(lb1, lb2);
        awaitMembers(1, one, two);
        took("all load balancers hung", started);

        seeds.clear();
        awaitMembers(3, loadBalancer("lb-3"), one, two);
    }

    @Test
    void hungBackendIsNoticedByTheLoadBalancers() throws Exception {
        Node lb = loadBalancer("lb");
        Node one = backend("web-1");
        Node two = backend("web-2");
        awaitMembers(3, lb, one, two);

        long started = System.nanoTime();
        hang(two);

        awaitMembers(2, lb, one);
        took("a backend hung", started);
    }

    @Test
    void clusterIsFoundThroughALoadBalancerThatIsNotTheCoordinator() throws Exception {
        Node lb1 = loadBalancer("lb-1");
        Node lb2 = loadBalancer("lb-2");
        awaitMembers(2, lb1, lb2);
        Node follower = lb2.membership().view().members().get(0).id().equals(lb1.id()) ? lb2 : lb1;
        seeds.clear();
        Node lb3 = start(spec(Role.LOAD_BALANCER, "lb-3"));
        awaitMembers(1, lb3);

        seeds.publish(follower.membership());

        awaitMembers(3, lb1, lb2, lb3);
    }

    private static void took(String what, long startedNanos) {
        long millis = (System.nanoTime() - startedNanos) / 1_000_000;
        System.out.println(what + ": " + millis + " ms");
        // Six seconds, and more for a busy machine.
        assertThat(millis).isLessThan(25_000);
    }

    /** Simulates a hanging process: its connections stay open, but nothing is sent or received. */
    private static void hang(Node... nodes) {
        Arrays.stream(nodes).forEach(node -> {
            try {
                stack(node)
                        .insertProtocol(
                                new DISCARD().discardAll(true), ProtocolStack.Position.BELOW, SeedDiscovery.class);
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
    }

    private static ProtocolStack stack(Node node) {
        return node.membership().channel().getProtocolStack();
    }

    private static Address address(Node node) {
        return node.membership().channel().getAddress();
    }

    private static final class Listener extends Protocol {
        private static final short HEARTBEAT = ClassConfigurator.getProtocolId(FD_ALL3.class);
        private final Set<Address> heartbeats = ConcurrentHashMap.newKeySet();

        @Override
        public Object up(Message message) {
            note(message);
            return super.up(message);
        }

        @Override
        public void up(MessageBatch batch) {
            batch.forEach(this::note);
            super.up(batch);
        }

        private void note(Message message) {
            if (message.getHeader(HEARTBEAT) != null) {
                heartbeats.add(message.getSrc());
            }
        }
    }
}
