package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.process.ManualWorker;
import java.io.IOException;
import java.time.Clock;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FleetExchangeTest {
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker worker = new ManualWorker();
    private final AtomicInteger computed = new AtomicInteger();

    @BeforeEach
    void join() {
        FleetExchange.Source source =
                (part, argument) -> JsonNodeFactory.instance.arrayNode().add(computed.incrementAndGet());
        new FleetExchange(source, network.join("a", new Peers()), worker, FleetExchange.LIMIT, Clock.systemUTC())
                .subscribe();
        network.join("b", new Peers());
    }

    private void receive(int... ids) {
        for (int id : ids) {
            network.send(new SimulatedNetwork.Message("b", "a", "fleet", "ask " + id + " applications  1766084400000"));
        }
        worker.runDue();
    }

    @Test
    void aRepeatedAnswerReplacesOneThatHasLostAPiece() {
        PendingResponses responses = new PendingResponses(Set.of("b"));
        responses.add("b", 0, 2, "old");
        responses.add("b", 0, 3, "x");
        responses.add("b", 1, 3, "y");
        responses.add("b", 2, 3, "z");
        assertThat(responses.complete()).containsEntry("b", "xyz");

        responses = new PendingResponses(Set.of("b"));
        responses.add("b", 1, 2, "old");
        responses.add("b", 0, 2, "x");
        responses.add("b", 1, 2, "y");
        assertThat(responses.complete()).containsEntry("b", "xy");
    }

    @Test
    void aRequestThatIsRepeatedBecauseTheResponseTakesLongIsAnsweredOnce() {
        receive(1, 1, 2);
        assertThat(computed).hasValue(2);
        receive(1);
        assertThat(computed).as("a response may be lost").hasValue(3);
    }

    @Test
    void requestsBeyondTheLimitAreDropped() {
        receive(IntStream.range(0, 100).toArray());
        assertThat(computed).hasValue(FleetExchange.MAX_QUEUED_REQUESTS);
    }

    @Test
    void messagesKeepTheirText() throws IOException {
        Map<String, FleetMessage> samples = Map.of(
                "ask 4711 history 15m+fleet+ 17",
                new FleetMessage.Request(4711, FleetPart.HISTORY, "15m fleet ", 17),
                "ask 1 load-balancers  17",
                new FleetMessage.Request(1, FleetPart.LOAD_BALANCERS, "", 17),
                "answer 4711 0 2 H4sI",
                new FleetMessage.Chunk(4711, 0, 2, "H4sI"));
        for (var sample : samples.entrySet()) {
            assertThat(FleetMessage.CODEC.decoder().decode(sample.getKey())).isEqualTo(sample.getValue());
            assertThat(sample.getValue().encode()).isEqualTo(sample.getKey());
        }
    }
}
