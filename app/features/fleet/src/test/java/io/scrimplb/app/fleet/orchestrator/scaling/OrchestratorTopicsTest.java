package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.Topic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class OrchestratorTopicsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
retire|["id"]
report|{"by-member":{"id":{"capacity":false,"ready":true,"figures":{}}}}
beat|{"rank":"writer","ledger":{"term":2,"serial":7,"machines":[],"failures":{"blog":1},"balancers":["a@b"]}}""")
    void eachMessageIsReadAndWrittenUnchanged(String topic, String text) {
        SimulatedNetwork network = new SimulatedNetwork();
        network.join("a", new Peers());
        OrchestratorTopics topics = new OrchestratorTopics(network.join("b", new Peers()));
        List.of(topics.retirements, topics.reports, topics.heartbeats).forEach(OrchestratorTopicsTest::echo);

        List<SimulatedNetwork.Message> sent = new ArrayList<>();
        network.tap(sent::add);

        network.send(new SimulatedNetwork.Message("a", "b", "orchestrator-" + topic, text));

        assertThat(sent).contains(new SimulatedNetwork.Message("b", "a", "orchestrator-" + topic, text));
    }

    @Test
    void eachRequestAndAnswerIsReadAndWrittenUnchanged() throws IOException {
        assertUnchanged(OrchestratorTopics.LOAD.requests(), "['blog']");
        assertUnchanged(OrchestratorTopics.LOAD.answers(), "{'capacity':true,'ready':false,'figures':{'/cpu':12.5}}");
    }

    private static <M> void assertUnchanged(Codec<M> codec, String sample) throws IOException {
        String text = sample.replace('\'', '"');
        assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
    }

    private static <M> void echo(Topic<M> topic) {
        topic.subscribe(Runnable::run, (from, message) -> topic.send(from.id(), message));
    }
}
