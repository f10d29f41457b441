package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients that hold a connection without using it, such as slowloris. */
class TimeoutTest {
    private static final Duration SHORT = Duration.ofMillis(500);

    /** The limit for a head where a test needs a response. */
    Duration forHead = SHORT;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());

    private void runClockAfterFirstBytes() {
        await().until(() ->
                proxy.server().traffic().listeners().iterator().next().bytesIn() > 0);
        proxy.runClock();
    }

    /** The first request of a JVM loads classes, which may take longer than {@link #SHORT}. So one is sent before the limits count. */
    private void startWarm(SpecBuilder spec) throws IOException {
        proxy.start(SpecBuilder.webTo(proxy.with(RecordingEndpoint.start()).address()));
        try (RawClient first = RawClient.connect(proxy.entry())) {
            assertThat(first.get("a.test", "/").status()).isEqualTo(200);
        }
        proxy.swap(spec);
    }

    @Test
    void aHeadThatStallsIs408AndTheConnectionEnds() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).clientHeader(SHORT));
        RawClient client = proxy.client();
        client.send("GET / HTTP/1.1\r\nHost: a.test\r\nX-Slow: ");
        runClockAfterFirstBytes();

        RawResponse response = client.response();

        assertThat(response.status()).isEqualTo(408);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("header-timeout");
        assertThat(client.closedWithin(PATIENCE)).isTrue();
        assertThat(endpoint.bytesReceived()).isZero();
    }

    @Test
    void aHeadThatTricklesIsNoBetterThanOneThatStalls() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).clientHeader(SHORT));
        RawClient client = proxy.client();
        client.send("GET / HTTP/1.1\r\nHost: a.test\r\nX-Slow: ");
        runClockAfterFirstBytes();
        AtomicBoolean closed = new AtomicBoolean();

        await().pollInterval(Duration.ofMillis(100)).untilAsserted(() -> {
            try {
                client.send("x");
            } catch (IOException ended) {
                closed.set(true);
            }
            assertThat(closed).isTrue();
        });
        assertThat(endpoint.bytesReceived()).isZero();
    }

    @Test
    @Tag(Part.TIMING)
    void aClientWithAClosedWindowTimesOutWhateverItSends() throws Exception {
        proxy.inRealTime();
        HttpEndpoint early = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart");
            exchange.body();
        }));
        startWarm(SpecBuilder.webTo(early.address()).clientIdle(SHORT));
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 0))
                .keepingWindows();
        int stream = client.begin("PUT", "a.test", "/");
        client.next(H2Frame.HEADERS, stream);

        await().pollInterval(Duration.ofMillis(50)).until(() -> {
            client.sendAsFarAsTaken(H2Frame.data(stream, false, "x"));
            return proxy.server().activeExchanges() == 0;
        });

        assertThat(client.next(H2Frame.RST_STREAM, stream).errorCode()).isEqualTo(H2Frame.CANCEL);
    }

    @Test
    void theTimeForAHeadBeginsAnewWithEachRequest() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).clientHeader(SHORT));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        proxy.passTime(Duration.ofMillis(1500));
        assertThat(client.isSilent())
                .as("an idle connection has no head to finish")
                .isTrue();
        assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        client.send("GET / HT");
        proxy.runClock();
        assertThat(client.response().status()).isEqualTo(408);
    }

    @Test
    void aConnectionOnWhichNothingIsSentIsClosedQuietly() throws Exception {
        proxy.runClock();
        proxy.start(SpecBuilder.webTo(endpoint.address()).clientIdle(SHORT).clientHeader(SHORT));

        assertThat(proxy.client().closedWithin(PATIENCE)).isTrue();
    }

    @Test
    void anIdleConnectionIsClosedQuietly() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientIdle(SHORT));
        proxy.runClock();
        assertThat(client.closedWithin(PATIENCE)).isTrue();
    }

    @Test
    void anUploadWithoutProgressEnds() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).clientIdle(SHORT));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 100").send("some");

        proxy.awaitFirstAttempt();
        proxy.runClock();
        String seen = client.untilClosed();

        if (!seen.isEmpty()) {
            assertThat(seen).startsWith("HTTP/1.1 408 ").contains("client-timeout");
        }
        assertThat(endpoint.requests()).isEmpty();
        await().until(() -> endpoint.open() == 0);
    }

    @Test
    @Tag(Part.TIMING)
    void aRequestThatWaitsForItsEndpointIsNotIdle() throws Exception {
        proxy.inRealTime();
        io.scrimplb.proxy.partners.HttpEndpoint slow =
                proxy.with(io.scrimplb.proxy.partners.HttpEndpoint.start(exchange -> {
                    java.util.concurrent.CountDownLatch later = new java.util.concurrent.CountDownLatch(1);
                    try {
                        later.await(1800, java.util.concurrent.TimeUnit.MILLISECONDS);
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                    exchange.send(200, "late");
                }));
        startWarm(SpecBuilder.webTo(slow.address()).clientIdle(SHORT).clientHeader(forHead));

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("late");
    }
}
