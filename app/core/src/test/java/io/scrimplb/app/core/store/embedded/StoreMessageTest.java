package io.scrimplb.app.core.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class StoreMessageTest {
    @Test
    void anAnswerThatDoesNotSayWhetherItIsProvisionalIsRefused() {
        String text = "{\"type\":\"accepted\",\"revision\":\"r\",\"replication\":{}}";

        assertThatThrownBy(() -> StoreMessage.CODEC.decoder().decode(text))
                .hasMessage("replication.is-provisional: is missing");
    }

    @Test
    void eachMessageIsReadAndWrittenUnchangedAndUnknownFieldsAreIgnored() throws IOException {
        String samples = """
{"type":"hello","digest":"d","answer":true}
{"type":"digests","after":"a/a","up-to":"a/z","digests":{"a/b":"d"}}
{"type":"history-part","key":"a/b","number":1,"last":true,"answer":true,"text":"x"}
{"type":"proposal","revision":{"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why"}}
{"type":"change","revision":{"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why","kind":"EDIT","keys":["/a"]}}
{"type":"accepted","revision":"r","replication":{"on":["lb-a"],"missing":{"lb-b":"is away"},"is-provisional":true}}
{"type":"refused","revision":"r","kind":"changed","message":"m"}
{"type":"stored","revision":"r","problem":"p"}""";
        var codec = StoreMessage.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
            assertThat(codec.decoder().decode("{\"later\":[1]," + text.substring(1)))
                    .isEqualTo(codec.decoder().decode(text));
        }
    }
}
