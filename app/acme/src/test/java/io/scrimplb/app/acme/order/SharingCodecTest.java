package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class SharingCodecTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"authority":"ca","message":{"type":"hello","first":true,"key":"k","short-names":"01234567890","addresses":["10.0.0.1"]}}
{"authority":"ca","message":{"type":"end-of-answer","more":true}}
{"authority":"ca","message":{"type":"certificate","host":"a.example.com","sealed":"s"}}
{"authority":"ca","message":{"type":"account","sealed":"s"}}
{"authority":"ca","message":{"type":"ledger","part":{"all-not-before":1,"all-streak":2,"all-refusals":3,"lost-accounts":[],"orders":[4],"names":{}}}}
{"authority":"ca","message":{"type":"challenges","revision":9,"challenges":[{"type":"http","host":"a.example.com","token":"t","content":"t.x"}]}}
{"authority":"ca","message":{"type":"challenges-shown","revision":9}}
{"authority":"ca","message":{"type":"check-request","id":3,"port":80,"challenge":{"host":"a.example.com","token":"t","content":"t.x"}}}
{"authority":"ca","message":{"type":"check-result","id":3,"result":{"outcome":"nobody","detail":"timeout"}}}""";
        var codec = SharingCodec.of("ca");
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }

    @Test
    void aRequestToFetchAnythingButAHostNameIsRefused() {
        String text = """
{"authority":"ca","message":{"type":"check-request","id":3,"port":80,"challenge":{"host":"a.example.com/admin?","token":"t","content":"t.x"}}}""";
        assertThatThrownBy(() -> SharingCodec.of("ca").decoder().decode(text)).hasMessageContaining("not a host name");
    }
}
