package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class SharingCodecTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"v":1,"authority":"ca","t":"hello","first":true,"key":"k","have":"01234567890","addresses":["10.0.0.1"]}
{"v":1,"authority":"ca","t":"rest","more":true}
{"v":1,"authority":"ca","t":"issued","host":"a.example.com","sealed":"s"}
{"v":1,"authority":"ca","t":"account","sealed":"s"}
{"v":1,"authority":"ca","t":"ledger","ledger":{"all-not-before":1,"all-streak":2,"all-refusals":3,"lost-accounts":[],"orders":[4],"names":{}}}
{"v":1,"authority":"ca","t":"challenges","revision":9,"challenges":[{"host":"a.example.com","token":"t","content":"t.x"}]}
{"v":1,"authority":"ca","t":"in-force","revision":9}
{"v":1,"authority":"ca","t":"probe","id":3,"port":80,"challenge":{"host":"a.example.com","token":"t","content":"t.x"}}
{"v":1,"authority":"ca","t":"probed","id":3,"outcome":"nobody","detail":"timeout"}""";
        var codec = SharingCodec.of("ca");
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
