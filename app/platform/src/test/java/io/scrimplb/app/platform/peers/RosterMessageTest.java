package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RosterMessageTest {
    @Test
    void anOlderFileWithoutTheDrainTimeIsRead() throws IOException {
        String saved = """
                {"self":"a:1","clock":5,"load-balancers":[{"address":"b:1","name":"b","incarnation":2,"state":"ACTIVE"}]}
                """;
        RosterMessage.Entry other = new RosterMessage.Entry("b:1", "b", 2, RosterMessage.State.ACTIVE);

        assertThat(RosterMessage.CODEC.decoder().decode(saved))
                .isEqualTo(new RosterMessage("a:1", 5, 0, List.of(other), List.of()));
    }
}
