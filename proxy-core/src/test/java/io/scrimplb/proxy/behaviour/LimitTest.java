package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Limits for what a client or an endpoint can make the proxy hold. */
class LimitTest {
    private static final int HEAD_BYTES = 4096;
    private static final int HEADER_COUNT = 10;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());

    private RawClient started() {
        proxy.start(SpecBuilder.webTo(endpoint.address()).limits(HEAD_BYTES, HEADER_COUNT, 1000));
        return proxy.client();
    }

    private long errors(ErrorCause cause) {
        return proxy.server().traffic().applications().stream()
                .mapToLong(application -> application.errors(cause))
                .sum();
    }

    private static void send(RawClient client, String head) {
        client.sendAsFarAsTaken(head.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Test
    void emptyLinesForEverBeforeARequestAreRefused() throws Exception {
        RawClient client = started();

        send(client, "\r\n".repeat(100_000));

        assertThat(client.untilClosed()).doesNotStartWith("HTTP/1.1 200");
        assertThat(endpoint.bytesReceived()).isZero();
    }

    @Test
    void aChunkExtensionThatNeverEndsIsRefused() throws Exception {
        RawClient client = started();
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");

        send(client, "5;" + "x".repeat(1_000_000));

        String seen = client.untilClosed();
        assertThat(seen.isEmpty() || seen.startsWith("HTTP/1.1 4")).isTrue();
        assertThat(endpoint.requests()).isEmpty();
    }

    @Test
    void trailersOfARequestThatNeverEndAreRefused() throws Exception {
        RawClient client = started();
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");

        send(client, "5\r\nhello\r\n0\r\n" + "X-Trailer: x\r\n".repeat(100_000));

        String seen = client.untilClosed();
        assertThat(seen.isEmpty() || seen.startsWith("HTTP/1.1 4")).isTrue();
        assertThat(endpoint.requests()).isEmpty();
    }

    @Test
    void aConnectionOverTheLimitIsClosedAtOnceAndTheNextOneServedWhenAnotherLeft() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).limits(HEAD_BYTES, HEADER_COUNT, 2));
        RawClient one = proxy.client();
        RawClient two = proxy.client();
        assertThat(one.get("a.test", "/").status()).isEqualTo(200);
        assertThat(two.get("a.test", "/").status()).isEqualTo(200);

        assertThat(proxy.client().closedWithin(PROMPTLY)).isTrue();
        assertThat(two.get("a.test", "/").status()).isEqualTo(200);

        one.close();
        await().ignoreException(IOException.class).until(() -> {
            try (RawClient next = RawClient.connect(proxy.web())) {
                return next.get("a.test", "/").status() == 200;
            }
        });
    }

    @Test
    void aClientWithTooManyConnectionsGetsNoMoreAndOthersDo() throws Exception {
        LimitSpec limits = LimitSpec.defaults().withConnectionsPerClient(2);
        proxy.start(SpecBuilder.webTo(endpoint.address()).limits(limits));
        RawClient one = proxy.client();
        RawClient two = proxy.client();
        assertThat(one.get("a.test", "/").status()).isEqualTo(200);
        assertThat(two.get("a.test", "/").status()).isEqualTo(200);

        assertThat(proxy.client().closedWithin(PROMPTLY)).isTrue();
        assertThat(errors(ErrorCause.CLIENT_CONNECTIONS)).isEqualTo(1);
        assertThat(one.get("a.test", "/").status()).isEqualTo(200);

        // The same connections, from a trusted proxy that names its clients.
        proxy.swap(SpecBuilder.webTo(endpoint.address()).limits(limits).trusted("127.0.0.0/8"));
        assertThat(named("192.0.2.1").get("a.test", "/").status()).isEqualTo(200);
        assertThat(named("192.0.2.1").get("a.test", "/").status()).isEqualTo(200);
        assertThat(named("192.0.2.1").closedWithin(PROMPTLY)).isTrue();
        assertThat(named("192.0.2.2").get("a.test", "/").status()).isEqualTo(200);
    }

    private RawClient named(String address) throws IOException {
        return proxy.client().send("PROXY TCP4 " + address + " 127.0.0.1 1234 80\r\n");
    }

    @Test
    @Tag(Part.TIMING)
    void aBodyThatTricklesEndsAndASlowOneDoesNot() throws Exception {
        proxy.inRealTime();
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .limits(LimitSpec.defaults().withMinRate(200, Duration.ofSeconds(1))));
        RawClient trickling = proxy.client();
        RawClient slow = proxy.client();
        String[] head = {"POST / HTTP/1.1", "Host: a.test", "Content-Length: 10000"};
        trickling.head(head);
        slow.head(head);
        AtomicInteger sent = new AtomicInteger();

        await().atMost(Duration.ofSeconds(5))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    slow.send("x".repeat(25));
                    sent.addAndGet(25);
                    trickling.send("x");
                    return errors(ErrorCause.CLIENT_TIMEOUT) == 1;
                });

        assertThat(trickling.response().status()).isEqualTo(408);
        slow.send("x".repeat(10_000 - sent.get()));
        assertThat(slow.response().status()).isEqualTo(200);
    }

    /** Also gRPC calls, which are uploads of unknown length to applications with HTTP/2. */
    @Test
    void streamsOfRareEventsAreNotTooSlow() throws Exception {
        int count = 5;
        Semaphore due = new Semaphore(0);
        HttpEndpoint events = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.method().equals("POST") || exchange.head().isCheck()) {
                exchange.send(200, "received " + exchange.body().readAllBytes().length);
                return;
            }
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            for (int i = 0; i < count; i++) {
                exchange.raw("1\r\nx\r\n");
                due.acquireUninterruptibly();
            }
            exchange.raw("0\r\n\r\n");
        }));
        proxy.endpointsOverHttp2();
        proxy.start(SpecBuilder.webTo(events.address())
                .limits(LimitSpec.defaults().withMinRate(200, Duration.ofSeconds(1))));
        RawClient listening = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        RawClient calling = proxy.client().head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
        for (int i = 0; i < count; i++) {
            calling.send("1\r\nx\r\n");
            await().until(() -> events.clientRequests() == 2);
            proxy.passTime(Duration.ofSeconds(1));
            due.release();
        }
        calling.send("0\r\n\r\n");

        assertThat(calling.response().text()).isEqualTo("received " + count);
        assertThat(listening.response().text()).isEqualTo("x".repeat(count));
    }

    @Test
    void anHttp2ClientThatTakesItsResponseByteByByteIsCut() throws Exception {
        HttpEndpoint large = proxy.with(HttpEndpoint.start(exchange ->
                exchange.send(200, "x".repeat(exchange.target().equals("/large") ? 200_000 : 1))));
        proxy.start(SpecBuilder.webTo(large.address())
                .limits(LimitSpec.defaults().withMinRate(200, Duration.ofSeconds(1))));
        H2Client client = proxy.with(H2Client.connect(proxy.web())).keepingWindows();
        client.send(H2Frame.windowUpdate(0, 1 << 20));
        int slow = client.get("a.test", "/large");

        await().pollInterval(Duration.ofMillis(50)).until(() -> {
            client.send(H2Frame.windowUpdate(slow, 1));
            proxy.advance(Duration.ofMillis(200));
            return errors(ErrorCause.CLIENT_TIMEOUT) == 1;
        });

        assertThat(client.fetch("a.test", "/").status()).as("another request").isEqualTo(200);
    }

    /** It is too late for a 400, and the endpoint would otherwise keep waiting for the rest of the body. */
    @Test
    void aMalformedChunkDuringTheResponseAbortsItAndCountsAsTheClientsError() throws Exception {
        HttpEndpoint streaming = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            exchange.body().readAllBytes();
        }));
        proxy.start(SpecBuilder.webTo(streaming.address()));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
        proxy.advanceUntilForwarded();
        client.responseHead();

        client.send("not a chunk\r\n");

        assertThat(client.untilClosed()).isEmpty();
        assertThat(errors(ErrorCause.RESPONSE_CUT)).isZero();
        assertThat(errors(ErrorCause.BAD_REQUEST)).isOne();
    }

    @Test
    void aBodyThatStallsDuringTheResponseCountsAsTheClientsError() throws Exception {
        HttpEndpoint streaming = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            exchange.body().readAllBytes();
        }));
        proxy.start(SpecBuilder.webTo(streaming.address()).tunnelIdle(Duration.ofMillis(500)));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
        proxy.advanceUntilForwarded();
        client.responseHead();
        proxy.runClock();

        assertThat(client.untilClosed()).isEmpty();
        assertThat(errors(ErrorCause.RESPONSE_CUT)).isZero();
        assertThat(errors(ErrorCause.CLIENT_TIMEOUT)).isOne();
    }
}
