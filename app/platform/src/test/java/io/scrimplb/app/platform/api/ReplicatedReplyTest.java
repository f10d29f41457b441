package io.scrimplb.app.platform.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.platform.peers.Replication;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplicatedReplyTest {
    private static final Map<String, String> FULL = Map.of("a", "cannot save it: No space left on device");

    @Test
    void aChangeIsAcknowledgedOnlyIfItIsOnSomeDisk() {
        assertStatus(new Replication(Set.of(), FULL), 500);
        assertStatus(new Replication(Set.of("b"), FULL), 202);
        assertStatus(new Replication(Set.of("b", "c"), FULL), 200);
    }

    @Test
    void aChangeInTheDatabaseNeedsNoLocalDisk() {
        assertStatus(new Replication(Set.of(), FULL, false), 200);
    }

    private static void assertStatus(Replication replication, int status) {
        assertThat(ReplicatedReply.of(replication, JsonNodeFactory.instance.objectNode())
                        .status())
                .isEqualTo(status);
        assertThat(ReplicatedReply.text(replication, "done").status()).isEqualTo(status);
    }
}
