package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeQueueTest {
    private final HandshakeQueue queue = new HandshakeQueue(1);
    private final List<String> started = new ArrayList<>();

    private Runnable add(String source, String name, boolean begun) {
        Runnable step = () -> {
            started.add(name);
            queue.computationStarted();
        };
        queue.add(source, step, begun);
        return step;
    }

    @Test
    void aMemberWaitsForOnlyOneQueuedStepOfAFlood() {
        for (int i = 0; i < 200; i++) {
            add("stranger", "flood", false);
        }
        add("member", "member", false);

        queue.computationEnded();
        queue.computationEnded();

        assertThat(started).containsExactly("flood", "flood", "member");
    }

    @Test
    void begunHandshakesComeFirstAndClosedOnesCostNothing() {
        add("nat", "running", false);
        Runnable closed = add("nat", "closed", false);
        add("nat", "new", false);
        add("nat", "begun", true);
        queue.remove("nat", closed);

        queue.computationEnded();
        queue.computationEnded();

        assertThat(started).containsExactly("running", "begun", "new");
    }
}
