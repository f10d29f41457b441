package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Requests that an application sends back to the load balancer don't go round forever (RFC 8586). */
class RequestLoopTest {
    /** The allowed number of passes, and the one that is refused. */
    private static final int ROUNDS = 10 + 1;

    private static final String[] UPGRADE = {
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="
    };

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private static String passed(int times) {
        return "CDN-Loop: " + String.join(", ", Collections.nCopies(times, "scrimp"));
    }

    private void endsAfterAFewRounds(RawResponse response, RecordingAccessLog log) throws InterruptedException {
        assertThat(response.status()).isEqualTo(508);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("loop-detected");
        for (int i = 0; i < ROUNDS; i++) {
            assertThat(log.next().status()).isEqualTo(508);
        }
        assertThat(log.isEmpty()).isTrue();
    }

    @Test
    void aRequestThatComesBackIsRefusedAfterAFewRounds() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web());
        proxy.swap(SpecBuilder.webTo(proxy.web()));

        endsAfterAFewRounds(proxy.client().get("a.test", "/"), log);
    }

    @Test
    void soIsOneThatComesBackByHttp2() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web());
        proxy.swap(SpecBuilder.webToHttp2(proxy.web()));

        endsAfterAFewRounds(proxy.client().get("a.test", "/"), log);
    }

    @Test
    void soIsAnUpgradeThatComesBack() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web());
        proxy.swap(SpecBuilder.webTo(proxy.web()));

        endsAfterAFewRounds(proxy.client().get("a.test", "/", UPGRADE), log);
    }

    @Test
    void aRequestThroughATreeOfLoadBalancersPassesAndTellsWhichProxiesItPassed() throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/", passed(9)).status()).isEqualTo(200);
        assertThat(endpoint.next().head().all("CDN-Loop"))
                .containsExactly(passed(10).substring(10));

        String others = "other.example; a=\"scrimp\", scrimper, ascrimp";
        assertThat(client.get("a.test", "/", "CDN-Loop: " + others, "CDN-Loop: scrimp;x=1")
                        .status())
                .isEqualTo(200);
        assertThat(endpoint.next().head().all("CDN-Loop")).containsExactly(others + ", scrimp;x=1, scrimp");
    }

    @Test
    void whatWasCountedCannotBeTakenAway() throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));

        assertThat(proxy.client()
                        .get("a.test", "/", "Connection: CDN-Loop", passed(5), passed(4), "CDN-Loop: SCRIMP ; a")
                        .status())
                .isEqualTo(508);
    }
}
