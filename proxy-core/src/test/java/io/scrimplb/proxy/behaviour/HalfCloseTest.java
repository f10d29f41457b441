package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A client may end its output after a request and still read the response (RFC 9112 section 9.6), as {@code nc -N} does. */
class HalfCloseTest {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CountDownLatch answer = new CountDownLatch(1);

    private HttpEndpoint waiting() {
        return proxy.with(HttpEndpoint.start(exchange -> {
            try {
                answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            exchange.send(200, "answer to " + exchange.method() + exchange.number());
        }));
    }

    @EveryTransport
    void theAnswerComesAfterTheClientEndedItsOutput(Transport transport) throws Exception {
        HttpEndpoint endpoint = waiting();
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send(GET);
        await().until(() -> endpoint.requests() == 1);

        client.halfClose();
        answer.countDown();

        assertThat(client.untilClosed()).startsWith("HTTP/1.1 200").endsWith("answer to GET1");
    }

    @Test
    void everyWholeRequestIsAnswered() throws Exception {
        answer.countDown();
        proxy.start(SpecBuilder.webTo(waiting().address()));
        RawClient client = proxy.client();

        client.send(GET + GET + "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 5\r\n\r\nhello")
                .halfClose();

        assertThat(client.untilClosed()).contains("GET1", "GET2").endsWith("POST1");
    }

    @Test
    void aRequestThatIsCutEndsTheConnection() throws Exception {
        HttpEndpoint endpoint = waiting();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 5\r\n\r\nhell");

        client.halfClose();

        assertThat(client.untilClosed()).isEmpty();
    }

    @Test
    void aClientThatEndedItsOutputCountsAsGoneWhenNothingMovesForItsIdleTime() throws Exception {
        HttpEndpoint endpoint = waiting();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send(GET);
        await().until(() -> endpoint.requests() == 1);
        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientIdle(Duration.ofSeconds(1)));

        client.halfClose();
        proxy.runClock();

        assertThat(client.untilClosed()).isEmpty();
    }

    @Test
    void aClientThatEndsItsOutputWithoutARequestIsClosed() throws Exception {
        answer.countDown();
        proxy.start(SpecBuilder.webTo(waiting().address()));
        RawClient client = proxy.client();
        client.get("a.test", "/");

        client.halfClose();

        assertThat(client.untilClosed()).isEmpty();
    }
}
