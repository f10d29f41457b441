package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class MirrorMessageTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"serial":7,"revision":"r","type":"position","connected":true}
{"type":"ask","after":3}
{"serial":7,"revision":"r","digest":9,"type":"page","after":3,"entries":[{"document":"a/b","serial":4,"refusal":"no","id":"i","number":2,"parents":["p"],"content":"{}","author":"anna","time":5,"comment":"why"}],"more":true}
{"serial":7,"revision":"r","type":"lost"}""";
        var codec = MirrorMessage.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
