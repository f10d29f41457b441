package io.scrimplb.app.core.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.core.peers.Codec;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class StoreMessageTest {
    @Test
    void anAnswerThatDoesNotSayWhetherItIsProvisionalIsRefused() {
        String text = "{\"type\":\"accepted\",\"revision\":\"r\",\"replication\":{}}";

        assertThatThrownBy(() -> ChangeCoordinator.PROPOSE.answers().decoder().decode(text))
                .hasMessage("replication.is-provisional: is missing");
    }

    @Test
    void eachMessageIsReadAndWrittenUnchangedAndUnknownFieldsAreIgnored() throws IOException {
        assertUnchanged(ChangeCoordinator.PROPOSE.requests(), """
                {"revision":{"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why"}}""");
        assertUnchanged(ChangeCoordinator.STORE.requests(), """
                {"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why","kind":"EDIT","keys":["/a"]}""");
        assertUnchanged(ChangeCoordinator.PROPOSE.answers(), """
                {"type":"accepted","replication":{"on":["lb-a"],"missing":{"lb-b":"is away"},"is-provisional":true}}
                {"type":"refused","kind":"changed","message":"m"}""");
    }

    private static <M> void assertUnchanged(Codec<M> codec, String samples) throws IOException {
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
            assertThat(codec.decoder().decode("{\"later\":[1]," + text.substring(1)))
                    .isEqualTo(codec.decoder().decode(text));
        }
    }
}
