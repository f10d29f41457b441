package io.scrimplb.app.core.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class StoreCodecTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"v":2,"t":"hello","digest":"d","answer":true}
{"v":2,"t":"digests","after":"a/a","up-to":"a/z","digests":{"a/b":"d"}}
{"v":2,"t":"history","document":"a/b","number":1,"last":true,"answer":true,"text":"x"}
{"v":2,"t":"proposal","revision":{"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why"}}
{"v":2,"t":"change","revision":{"id":"4b4edc41c7776d0aba1b4efd1dad05d5","document":"applications/blog","number":1,"parents":[],"content":"{}","author":"anna","time":"1970-01-01T00:00:00Z","comment":"why","kind":"EDIT","keys":["/a"]}}
{"v":2,"t":"accepted","revision":"r","on":["lb-a"],"missing":{"lb-b":"is away"}}
{"v":2,"t":"refused","revision":"r","kind":"CHANGED","message":"m"}
{"v":2,"t":"stored","revision":"r","problem":"p"}""";
        var codec = StoreCodec.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
