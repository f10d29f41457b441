package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class MirrorMessageTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"type":"progress","position":{"serial":7,"revision":"r"},"connected":true}
{"type":"page-request","after":3}
{"type":"page","position":{"serial":7,"revision":"r"},"digest":9,"after":3,"entries":[{"document":"a/b","serial":4,"refusal":"no","id":"i","number":2,"parents":["p"],"content":"{}","author":"anna","time":5,"comment":"why"}],"more":true}
{"type":"lost","position":{"serial":7,"revision":"r"}}""";
        var codec = MirrorMessage.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
