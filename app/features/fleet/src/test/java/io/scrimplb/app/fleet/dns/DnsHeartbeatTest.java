package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Messages as running load balancers send them. A change here splits a cluster during an upgrade. */
class DnsHeartbeatTest {
    @Test
    void eachMessageIsReadAndWrittenUnchanged() throws IOException {
        String samples = """
{"addresses":["192.0.2.1"],"weight":70,"replaced":true,"duty":"updates","stop-wait-millis":6000,"left-out":{"b":500},"challenges":{"v":"_acme-challenge.a.test"}}""";
        var codec = DnsHeartbeat.CODEC;
        for (String text : samples.lines().toList()) {
            assertThat(codec.encoder().apply(codec.decoder().decode(text))).isEqualTo(text);
        }
    }
}
