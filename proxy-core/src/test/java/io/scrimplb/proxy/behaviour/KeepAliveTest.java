package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.ClosingEndpoint;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ResettingEndpoint;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How long connections stay open on both sides, and the order of responses (RFC 9112 section 9). */
class KeepAliveTest {

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @EveryTransport
    void aHundredRequestsTakeOneConnectionOnEachSide(Transport transport) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 100; i++) {
            assertThat(client.get("a.test", "/" + i).text()).isEqualTo("a");
        }

        assertThat(endpoint.connections()).isEqualTo(1);
        assertThat(endpoint.requests()).isEqualTo(100);
    }

    @Test
    void clientsOneAfterTheOtherShareTheEndpointsConnection() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        for (int i = 0; i < 20; i++) {
            try (RawClient client = RawClient.connect(proxy.web())) {
                assertThat(client.get("a.test", "/").text()).isEqualTo("a");
            }
        }

        assertThat(endpoint.connections()).isEqualTo(1);
    }

    @EveryTransport
    void pipelinedRequestsAreAnsweredInOrder(Transport transport) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, exchange.target())));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < 50; i++) {
            requests.append("GET /").append(i).append(" HTTP/1.1\r\nHost: a.test\r\n\r\n");
        }

        client.send(requests.toString());

        for (int i = 0; i < 50; i++) {
            assertThat(client.response().text()).isEqualTo("/" + i);
        }
    }

    @EveryTransport
    void pipelinedRequestsWithBodiesAreAnsweredInOrder(Transport transport) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
                200,
                exchange.target() + "=" + new String(exchange.body().readAllBytes(), StandardCharsets.ISO_8859_1))));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        client.send("GET /1 HTTP/1.1\r\nHost: a.test\r\n\r\n"
                + "POST /2 HTTP/1.1\r\nHost: a.test\r\nContent-Length: 5\r\n\r\nhello"
                + "POST /3 HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n"
                + "GET /none HTTP/1.1\r\nHost: a.test\r\n\r\n"
                + "POST /4 HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n"
                + "GET /5 HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n");

        for (String expected : List.of("/1=", "/2=hello", "/3=abc", "/none=", "/4=", "/5=")) {
            assertThat(client.response().text()).isEqualTo(expected);
        }
        assertThat(client.closedWithin(PROMPTLY)).isTrue();
    }

    @Test
    void pipelinedRequestsToDifferentEndpointsWaitForTheirTurn() throws Exception {
        CountDownLatch fastDone = new CountDownLatch(1);
        HttpEndpoint slow = proxy.with(HttpEndpoint.start(exchange -> {
            awaitAtMost(fastDone, Duration.ofMillis(300));
            exchange.send(200, "slow");
        }));
        HttpEndpoint fast = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(200, "fast");
            fastDone.countDown();
        }));
        proxy.start(SpecBuilder.web()
                .upstream("slow", slow.address())
                .upstream("fast", fast.address())
                .route("slow.test", "/", "slow")
                .route("fast.test", "/", "fast"));
        RawClient client = proxy.client();

        client.send("GET / HTTP/1.1\r\nHost: slow.test\r\n\r\nGET / HTTP/1.1\r\nHost: fast.test\r\n\r\n"
                + "GET / HTTP/1.1\r\nHost: none.test\r\n\r\nGET / HTTP/1.1\r\nHost: slow.test\r\n\r\n");

        assertThat(client.response().text()).isEqualTo("slow");
        assertThat(client.response().text()).isEqualTo("fast");
        assertThat(client.response().status()).isEqualTo(404);
        assertThat(client.response().text()).isEqualTo("slow");
    }

    @Test
    void aClientThatAsksForCloseGetsItAndTheEndpointsConnectionStays() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        for (int i = 0; i < 3; i++) {
            RawClient client = proxy.client();
            RawResponse response = client.get("a.test", "/", "Connection: close");
            assertThat(response.text()).isEqualTo("a");
            assertThat(response.head().lists("Connection", "close")).isTrue();
            assertThat(client.closedWithin(PROMPTLY)).isTrue();
        }

        assertThat(endpoint.connections()).isEqualTo(1);
    }

    @Test
    void anEndpointThatClosesCostsTheClientNothing() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(200, "a", "Connection: close");
            exchange.closeAfterwards();
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 5; i++) {
            RawResponse response = client.get("a.test", "/");
            assertThat(response.text()).isEqualTo("a");
            assertThat(response.head().lists("Connection", "close")).isFalse();
        }
        assertThat(endpoint.connections()).isEqualTo(5);
    }

    @Test
    void anHttp10ClientMayAskToKeepItsConnection() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 3; i++) {
            client.head("GET / HTTP/1.0", "Host: a.test", "Connection: Keep-Alive");
            RawResponse response = client.response();
            assertThat(response.text()).isEqualTo("a");
            assertThat(response.head().lists("Connection", "keep-alive")).isTrue();
        }
    }

    @Test
    void emptyLinesBeforeARequestAreSkipped() throws Exception {
        // RFC 9112 section 2.2: some clients send an empty line after a body.
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        client.send("\r\n");
        assertThat(client.get("a.test", "/").text()).isEqualTo("a");
        client.send("\r\n");
        assertThat(client.get("a.test", "/").text()).isEqualTo("a");
    }

    @EveryTransport
    void anAnswerBeforeTheEndOfAnUploadReachesTheClientAndEndsTheConnection(Transport transport) throws Exception {
        CountDownLatch done = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(413, "too much");
            awaitAtMost(done, NEVER);
            exchange.closeAfterwards();
        }));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 1000000")
                .send("the start");

        RawResponse response = client.response();

        assertThat(response.status()).isEqualTo(413);
        assertThat(response.text()).isEqualTo("too much");
        assertThat(client.closedWithin(PROMPTLY)).isTrue();
        done.countDown();
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void anAnswerInTheMiddleOfALargeUploadIsNotLostToAReset(Transport transport) throws Exception {
        // Closing with unread bytes sends a reset, which could destroy the response. So the proxy reads on for a
        // while.
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(413, "too much")));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        for (int round = 0; round < 5; round++) {
            RawClient client = proxy.client();
            client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 2000000");
            client.sendAsFarAsTaken(new byte[1_000_000]);

            RawResponse response = client.response();

            assertThat(response.status()).isEqualTo(413);
            assertThat(response.text()).isEqualTo("too much");
        }
    }

    @EveryTransport
    void aPooledConnectionThatTheEndpointClosedCostsNoGet(Transport transport) throws Exception {
        ClosingEndpoint endpoint = proxy.with(ClosingEndpoint.afterAnswers(1));
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < TestSize.of(50, 200); i++) {
            assertThat(client.get("a.test", "/" + i).status()).isEqualTo(200);
        }
    }

    @Test
    void aPostIsNeverSentTwiceWhenThePooledConnectionMayHaveTakenIt() throws Exception {
        ClosingEndpoint endpoint = proxy.with(ClosingEndpoint.afterAnswers(1));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 100; i++) {
            client.head("POST /" + i + " HTTP/1.1", "Host: a.test", "Content-Length: 1")
                    .send("x");
            RawResponse response = client.response();
            assertThat(response.status()).isIn(200, 502);
            if (response.head().has("Connection")) {
                // The pooled connection ended before the proxy had read this byte of the body, because the response
                // came early.
                client = proxy.client();
            }
        }

        assertThat(endpoint.targets()).doesNotHaveDuplicates();
    }

    @Test
    void aPostThatTheEndpointTookBeforeItResetIsAnswered502AndSentOnce() throws Exception {
        ResettingEndpoint resetting = proxy.with(ResettingEndpoint.start());
        HttpEndpoint other = proxy.with(HttpEndpoint.named("other"));
        proxy.start(SpecBuilder.webTo(resetting.address(), other.address()));
        int failed = 0;

        for (int i = 0; i < 4; i++) {
            RawClient client = proxy.client();
            client.head("POST /" + i + " HTTP/1.1", "Host: a.test", "Content-Length: 5")
                    .send("hello");
            RawResponse response = client.response();
            if (response.status() == 502) {
                assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("upstream-reset");
                failed++;
            }
        }

        assertThat(failed).isPositive();
        assertThat(resetting.requests()).isEqualTo(failed);
        assertThat(other.clientRequests()).isEqualTo(4 - failed);
    }

    @Test
    void aClientThatLeavesWhileItWaitsEndsTheEndpointsConnection() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            // Reads on, because the endpoint has to see the end of the connection.
            exchange.closeAfterwards();
            if (exchange.body().framing() == io.scrimplb.proxy.partners.ReceivedBody.Framing.NONE) {
                assertThat(exchange.connectionEnded()).isTrue();
                never.countDown();
            }
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> endpoint.requests() == 1);

        client.reset();

        assertThat(never.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    @Test
    void aClientThatLeavesInTheMiddleOfADownloadEndsTheEndpointsConnection() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\n");
            exchange.out().write(new byte[1000]);
            exchange.body().readAllBytes();
            while (true) {
                exchange.out().write(new byte[64 * 1024]);
            }
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");
        assertThat(client.responseHead().status()).isEqualTo(200);

        client.reset();

        await().until(() -> endpoint.open() == 0);
    }

    @Test
    void aConnectionKeepsItsPlaceWhileOthersComeAndGo() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.loops(2).start(SpecBuilder.webTo(endpoint.address()));
        RawClient first = proxy.client();
        assertThat(first.get("a.test", "/").text()).isEqualTo("a");

        for (int i = 0; i < 20; i++) {
            try (RawClient other = RawClient.connect(proxy.web())) {
                assertThat(other.get("a.test", "/").text()).isEqualTo("a");
            }
        }

        assertThat(first.get("a.test", "/").text()).isEqualTo("a");
        assertThat(endpoint.connections()).as("one for each loop at most").isLessThanOrEqualTo(2);
    }

    private static void awaitAtMost(CountDownLatch latch, Duration limit) throws IOException {
        try {
            latch.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }
}
