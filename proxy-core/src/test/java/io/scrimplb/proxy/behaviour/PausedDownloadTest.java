package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Downloads that their clients pause for longer than the idle timeout. */
@Tag(Part.TIMING)
class PausedDownloadTest {
    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final int LARGE = 24 << 20;
    private static final long SEED = 7;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().inRealTime();

    private final HttpEndpoint.Handler files = exchange -> {
        int size = Integer.parseInt(exchange.target().substring(1));
        exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n");
        BodyBytes.write(exchange.out(), SEED, size);
    };
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(files));
    private final HttpEndpoint singleWorker = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
        synchronized (files) {
            files.handle(exchange);
        }
    }));

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1", "HTTP/2 endpoint", "HTTP/3", "tunnel"})
    void aDownloadContinuesAfterALongPause(String way) throws Exception {
        switch (way) {
            case "HTTP/2 endpoint" -> proxy.endpointsOverHttp2();
            case "HTTP/3" -> proxy.overHttp3();
            case "tunnel" -> proxy.throughTunnel();
            default -> {}
        }
        proxy.start(spec(endpoint));
        ReceivedBody body = download(LARGE, "keep-alive");

        assertNothingTimesOut();

        assertThat(proxy.server().activeExchanges()).isOne();
        assertThat(BodyBytes.digest(body)).isEqualTo(BodyBytes.digest(SEED, LARGE));
    }

    /** Depending on the size, the end of the response waits in the kernel, in the proxy or at the endpoint. */
    @ParameterizedTest
    @ValueSource(strings = {"keep-alive", "close"})
    void aPauseJustBeforeTheEndLosesNothing(String connection) throws Exception {
        proxy.start(spec(endpoint));
        Map<Integer, ReceivedBody> bodies = new HashMap<>();
        for (int size = 100_000; size <= 400_000; size += 25_000) {
            bodies.put(size, download(size, connection));
        }

        assertNothingTimesOut();

        for (var body : bodies.entrySet()) {
            assertThat(BodyBytes.digest(body.getValue())).isEqualTo(BodyBytes.digest(SEED, body.getKey()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anHttp2ClientMayPauseByFlowControlOrByNotReading(boolean flowControl) throws Exception {
        proxy.start(spec(endpoint));
        Map<Integer, H2Client> clients = new HashMap<>();
        for (int size : new int[] {66_000, 150_000, 200_000, 250_000, 300_000, 2_000_000}) {
            H2Client client = proxy.with(H2Client.small(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, LARGE));
            if (!flowControl) {
                client.keepingWindows().answeringNothing().send(H2Frame.windowUpdate(0, LARGE));
            }
            client.get("a.test", "/" + size);
            clients.put(size, client);
        }

        assertNothingTimesOut();

        for (var client : clients.entrySet()) {
            assertThat(client.getValue().response(1).body()).hasSize(client.getKey());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {500, 2_000})
    void anApplicationSetsTheLimit(int millis) throws Exception {
        proxy.start(spec(endpoint).timeouts(limit(Duration.ofMillis(millis))));

        download(LARGE, "keep-alive");

        await().until(() -> timeouts() == 1);
    }

    @Test
    void aPausedDownloadMakesRoomAtTheLimitOfConcurrentRequests() throws Exception {
        proxy.start(spec(singleWorker).queue(new QueueSpec(1, 1, Duration.ofHours(1))));
        download(LARGE, "keep-alive");

        assertThat(proxy.client().get("a.test", "/1").status()).isEqualTo(200);
    }

    @Test
    void aLongPollDoesNotEndAPause() throws Exception {
        proxy.start(spec(singleWorker));
        download(LARGE, "keep-alive");

        proxy.client().head("GET /1 HTTP/1.1", "Host: a.test");

        assertNothingTimesOut();
    }

    @Test
    void aPausedDownloadDoesNotKeepAReplacedEndpoint() throws Exception {
        proxy.start(spec(endpoint).timeouts(limit(Duration.ofHours(1))));
        download(LARGE, "keep-alive");

        proxy.swap(spec(singleWorker));

        await().until(() -> timeouts() == 1);
    }

    @Test
    void aPausedDownloadMakesRoomForNewConnections() throws Exception {
        proxy.start(spec(endpoint).limits(8192, 100, 2));
        download(LARGE, "keep-alive");
        assertNothingTimesOut();

        assertThat(proxy.client().get("a.test", "/1").status()).isEqualTo(200);

        await().until(() -> timeouts() == 1);
    }

    @Test
    void oneClientMayPauseManyDownloads() throws Exception {
        proxy.start(spec(endpoint));
        for (int i = 0; i < 40; i++) {
            download(LARGE, "keep-alive");
        }

        assertNothingTimesOut();
        assertThat(proxy.server().activeExchanges()).isEqualTo(40);
    }

    private static SpecBuilder spec(HttpEndpoint to) {
        return SpecBuilder.webTo(to.address()).clientIdle(IDLE);
    }

    private static EndpointTimeouts limit(Duration pause) {
        return new EndpointTimeouts(Optional.empty(), Optional.empty(), Optional.of(pause));
    }

    private ReceivedBody download(int size, String connection) throws IOException {
        RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));
        client.head("GET /" + size + " HTTP/1.1", "Host: a.test", "Connection: " + connection);
        return client.body("GET", client.responseHead());
    }

    private void assertNothingTimesOut() {
        await().during(IDLE.multipliedBy(4)).until(() -> timeouts() == 0);
    }

    private long timeouts() {
        return proxy.server().traffic().applications().stream()
                .mapToLong(application -> application.errors(ErrorCause.CLIENT_TIMEOUT))
                .sum();
    }
}
