package io.scrimplb.app.fleet.vip;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class VipAdvertisementTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"address":"192.0.2.1","priority":100,"fit":true,"holds":false,"bytes":7,"millis":3,"replaced":true,"taking":false}
{"address":"192.0.2.1","priority":100,"fit":false,"holds":true,"bytes":7,"millis":3,"replaced":true,"taking":true}
{"address":"192.0.2.1","priority":1,"fit":true,"holds":true,"bytes":0,"millis":0,"replaced":false,"taking":false,"claims":2}""";
        var codec = VipAdvertisement.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
