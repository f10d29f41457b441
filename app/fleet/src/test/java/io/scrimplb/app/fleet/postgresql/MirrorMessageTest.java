package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.peers.Codec;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class MirrorMessageTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        assertUnchanged(Codec.of(PeerExchange.Progress.class), """
                {"position":{"serial":7,"revision":"r"},"connected":true}""");
        assertUnchanged(PeerExchange.PAGE.requests(), "{\"after\":3}");
        assertUnchanged(PeerExchange.PAGE.answers(), """
                {"position":{"serial":7,"revision":"r"},"digest":9,"entries":[{"document":"a/b","serial":4,"refusal":"no","id":"i","number":2,"parents":["p"],"content":"{}","author":"anna","time":5,"comment":"why"}],"more":true}""");
    }

    private static <M> void assertUnchanged(Codec<M> codec, String text) throws IOException {
        assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
    }
}
