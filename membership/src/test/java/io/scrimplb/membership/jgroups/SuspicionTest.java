package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.junit.jupiter.api.Test;

class SuspicionTest extends ClusterTest {
    @Test
    void suspicionEndsWithTheNextMessageOfTheSuspect() throws Exception {
        Node lb = patientLoadBalancer();
        Node backend = backend("web-1");
        mayBeLost(backend);
        awaitMembers(2, lb, backend);

        // Repeated, because a message of the suspect may end the suspicion before the event.
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            suspect(lb, backend);
            return lb.told().suspicionsSeen() > 0;
        });

        awaitNobodySuspected(lb);
        assertThat(lb.members()).isEqualTo(2);
    }

    @Test
    void concurrentSuspicionsAllEnd() throws Exception {
        Node lb = patientLoadBalancer();
        Node backend = backend("web-1");
        mayBeLost(backend);
        awaitMembers(2, lb, backend);

        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Thread thread = new Thread(() -> {
                for (int j = 0; j < 200; j++) {
                    suspect(lb, backend);
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) {
            thread.join();
        }

        awaitNobodySuspected(lb);
        assertThat(lb.members()).isEqualTo(2);
    }

    /** On a busy machine, a suspect may answer so late that it would be removed. That would end the suspicion, too. */
    private Node patientLoadBalancer() throws Exception {
        Node lb = loadBalancer("lb");
        VERIFY_SUSPECT2 verification =
                lb.membership().channel().getProtocolStack().findProtocol(VERIFY_SUSPECT2.class);
        verification.setTimeout(NEVER.toMillis());
        return lb;
    }

    /** Like a broken connection. */
    private static void suspect(Node by, Node suspect) {
        Address address = suspect.membership().channel().getAddress();
        FailureDetector suspicions =
                by.membership().channel().getProtocolStack().findProtocol(FailureDetector.class);
        suspicions.up(new Event(Event.SUSPECT, List.of(address)));
    }

    private static void awaitNobodySuspected(Node node) {
        await().untilAsserted(() -> {
            assertThat(node.membership().view().suspected()).isEmpty();
            assertThat(node.told().views.get(node.told().views.size() - 1).suspected())
                    .isEmpty();
        });
    }
}
