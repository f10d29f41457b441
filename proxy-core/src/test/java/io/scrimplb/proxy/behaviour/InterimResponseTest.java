package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** 1xx responses (RFC 9110 section 15.2) and {@code Expect: 100-continue} (section 10.1.1). */
class InterimResponseTest {

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private static RawClient expecting(RawClient client) throws Exception {
        return client.head("POST /up HTTP/1.1", "Host: a.test", "Content-Length: 5", "Expect: 100-continue");
    }

    @Test
    void theBodyIsSentOnceTheEndpointSaysContinue() throws Exception {
        AtomicReference<String> expectation = new AtomicReference<>("");
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            expectation.set(exchange.head().first("Expect").orElse("none"));
            exchange.raw("HTTP/1.1 100 Continue\r\n\r\n");
            exchange.send(200, new String(exchange.body().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8));
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = expecting(proxy.client());

        assertThat(client.responseHead().status()).isEqualTo(100);
        client.send("hello");

        RawResponse response = client.response();
        assertThat(response.text()).isEqualTo("hello");
        assertThat(response.interim()).as("only one 100").isEmpty();
        assertThat(expectation.get()).isEqualToIgnoringCase("100-continue");
        assertThat(client.get("a.test", "/next").status())
                .as("the connection goes on")
                .isEqualTo(200);
        assertThat(endpoint.connections())
                .as("the head left before the body was known")
                .isEqualTo(2);
    }

    @Test
    void earlyHintsForOneRequestDoNotPreventTheRetryOfTheNext() throws Exception {
        AtomicBoolean closed = new AtomicBoolean();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/hinted")) {
                exchange.raw("HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\n\r\n");
            }
            if (exchange.target().equals("/next") && closed.compareAndSet(false, true)) {
                exchange.closeAfterwards();
            } else {
                exchange.send(200, "");
            }
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/hinted").interim()).hasSize(1);

        assertThat(client.get("a.test", "/next").status()).isEqualTo(200);
    }

    @Test
    void anEndpointThatSendsInterimResponsesForEverIsCutOff() throws Exception {
        proxy.runClock();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            while (true) {
                exchange.raw("HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\n\r\n".repeat(100));
            }
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()).firstByte(Duration.ofSeconds(1)));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");

        // Either the limit for interim responses or the timeout ends it.
        assertThat(client.response().status()).isIn(502, 504);
    }
}
