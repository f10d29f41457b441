package io.scrimplb.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stalled transfers count towards one total, and nobody is delayed or cut while that total has room. */
class StalledTransfersTest {
    /** More than all buffers between an endpoint and a client take. */
    private static final int LARGE = 16 << 20;

    private static final long RECEIVE_BUFFER = 128 * 1024;
    private static final int SMALL_BUFFER = 4096;

    private static final byte[] PIECE = new byte[64 * 1024];

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private HttpEndpoint endpoint;

    /** Holds the responses until so many requests have arrived.  */
    private volatile CountDownLatch together = new CountDownLatch(0);

    @BeforeEach
    void serve() {
        endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            awaitOtherRequests();
            boolean upgrades = exchange.target().equals("/socket");
            int size = upgrades ? LARGE : Integer.parseInt(exchange.target().substring(1));
            exchange.raw(
                    upgrades
                            ? switchingProtocols(exchange)
                            : "HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n");
            write(exchange.out(), size);
        }));
    }

    private void awaitOtherRequests() throws IOException {
        together.countDown();
        awaitOpen(together);
    }

    private static void awaitOpen(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    static String switchingProtocols(EndpointExchange exchange) throws IOException {
        String key = exchange.head().value("Sec-WebSocket-Key") + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
        try {
            byte[] digest = MessageDigest.getInstance("SHA-1").digest(key.getBytes(US_ASCII));
            return "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Accept: " + Base64.getEncoder().encodeToString(digest) + "\r\n\r\n";
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(e);
        }
    }

    static int openWebSocket(H2Client client) throws IOException {
        return client.begin("CONNECT", "a.test", "/socket", ":protocol: websocket", "sec-websocket-version: 13");
    }

    private static void write(OutputStream out, int size) throws IOException {
        for (int sent = 0; sent < size; sent += PIECE.length) {
            out.write(PIECE, 0, Math.min(PIECE.length, size - sent));
        }
    }

    private MemoryBudget budget() {
        return proxy.server().memory();
    }

    private H2Client withoutWindow(int requests) throws IOException {
        return withWindow(0, requests, LARGE);
    }

    private H2Client withWindow(int window, int requests, int size) throws IOException {
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, window))
                .keepingWindows();
        for (int i = 0; i < requests; i++) {
            client.get("a.test", "/" + size);
        }
        return client;
    }

    private Socket socketAt(String address) throws IOException {
        return proxy.with(
                new Socket(proxy.web().getAddress(), proxy.web().getPort(), InetAddress.getByName(address), 0));
    }

    private static void readData(H2Client client, long bytes) throws IOException {
        for (long read = 0; read < bytes; ) {
            H2Frame frame = client.next();
            assertThat(frame.type()).isNotIn(H2Frame.RST_STREAM, H2Frame.GOAWAY);
            read += frame.is(H2Frame.DATA) ? frame.payload().length : 0;
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aHundredLongPollsAreUnderWayAtOnce() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        together = new CountDownLatch(100);

        readData(withWindow(100, 100, 5), 100 * 5);
    }

    @ParameterizedTest(name = "by TCP: {0}")
    @ValueSource(booleans = {false, true})
    @Tag(Part.SLOW)
    void eightyLongPollsOnSeparateConnectionsAreUnderWayAtOnce(boolean raw) throws IOException {
        proxy.start(raw ? SpecBuilder.tcpTo(endpoint.address()) : SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress listener = raw ? proxy.address("raw") : proxy.web();
        together = new CountDownLatch(80);
        List<RawClient> polls = new ArrayList<>();

        for (int i = 0; i < 80; i++) {
            Socket socket =
                    new Socket(listener.getAddress(), listener.getPort(), InetAddress.getByName("127.0.0.2"), 0);
            polls.add(proxy.with(RawClient.over(socket)).head("GET /5 HTTP/1.1", "Host: a.test"));
        }

        for (RawClient poll : polls) {
            assertThat(poll.response().status()).isEqualTo(200);
        }
    }

    /** The line takes 400 kB a second. */
    @Test
    @Tag(Part.TIMING)
    void aBrowserOnASlowLineKeepsResponsesThatWaitForTheirTurn() throws IOException {
        proxy.inRealTime();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int images = 60;
        int size = 1 << 20;
        together = new CountDownLatch(images);
        H2Client browser = proxy.with(H2Client.small(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 6 << 20))
                .send(H2Frame.windowUpdate(0, 1 << 30))
                .keepingWindows();
        for (int i = 0; i < images; i++) {
            browser.get("a.test", "/" + size);
        }

        for (int i = 0; i < 75; i++) {
            readData(browser, 16_000);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(40));
        }

        assertThat(budget().evicted()).isZero();
        readData(browser, (images - 3L) * size);
    }

    @Test
    @Tag(Part.SLOW)
    void aFewPausedDownloadsCountAndGoOn() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int first = 1 << 20;
        List<RawClient> videos = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            RawClient video = proxy.with(RawClient.connect(proxy.web(), PIECE.length));
            video.head("GET /" + 4 * first + " HTTP/1.1", "Host: a.test").responseHead();
            video.exactly(first);
            videos.add(video);
        }

        await().until(() -> budget().used(Area.SOCKETS) > 6L * PIECE.length);

        for (RawClient video : videos) {
            assertThat(video.exactly(3 * first)).hasSize(3 * first);
        }
        await().until(() -> budget().used(Area.SOCKETS) == 0);
    }

    @Test
    @Tag(Part.TIMING)
    void theConnectionsOfADownloadManagerSurviveAShortGap() throws IOException {
        proxy.inRealTime();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int first = 1 << 20;
        List<RawClient> downloads = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            RawClient download = proxy.with(RawClient.connect(proxy.web(), PIECE.length));
            download.head("GET /" + LARGE + " HTTP/1.1", "Host: a.test").responseHead();
            download.exactly(first);
            downloads.add(download);
        }

        await().during(Duration.ofSeconds(1)).until(() -> budget().evicted() == 0);

        for (RawClient download : downloads) {
            assertThat(download.exactly(first)).hasSize(first);
        }
    }

    @ParameterizedTest(name = "through a tunnel: {0}")
    @ValueSource(booleans = {false, true})
    @Tag(Part.SLOW)
    void aHundredStalledResponsesHoldUpNoRequestAndAllArrive(boolean tunnel) throws IOException {
        if (tunnel) {
            proxy.throughTunnel();
        }
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int size = 300_000;
        H2Client browser = H2Client.over(socketAt("127.0.0.2"))
                .keepingWindows()
                .send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, 100));
        for (int i = 0; i < 100; i++) {
            browser.get("a.test", "/" + size);
        }
        readData(browser, 100 * 100);
        await().until(() -> budget().used(Area.SOCKETS) >= 100 * RECEIVE_BUFFER);

        assertThat(browser.fetch("a.test", "/5").status()).isEqualTo(200);
        assertThat(RawClient.over(socketAt("127.0.0.2")).get("a.test", "/5").status())
                .isEqualTo(200);

        browser.send(H2Frame.windowUpdate(0, 1 << 30), H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, size));
        readData(browser, 100L * (size - 100));
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1", "HTTP/2", "WebSocket over HTTP/2", "HTTP/3", "TCP"})
    @Tag(Part.SLOW)
    void aStalledDownloadCounts(String protocol) throws Exception {
        boolean raw = protocol.equals("TCP");
        if (protocol.equals("HTTP/3")) {
            proxy.overHttp3();
        }
        proxy.start(raw ? SpecBuilder.tcpTo(endpoint.address()) : SpecBuilder.webTo(endpoint.address()));

        switch (protocol) {
            case "HTTP/2" -> withoutWindow(1);
            case "WebSocket over HTTP/2" -> openWebSocket(withoutWindow(0));
            case "HTTP/3" ->
                proxy
                        .with(new QuicPeer(proxy.address(SpecBuilder.WEB + "/http3"), "localhost"))
                        .get("a.test", "/" + LARGE)
                        .stream()
                        .config()
                        .setAutoRead(false);
            default ->
                proxy.with(RawClient.connect(raw ? proxy.address("raw") : proxy.web(), SMALL_BUFFER))
                        .head("GET /" + LARGE + " HTTP/1.1", "Host: a.test");
        }

        await().until(() -> budget().used(Area.SOCKETS) >= RECEIVE_BUFFER);
    }

    @Test
    void anUploadThatTheApplicationDoesNotReadCounts() throws IOException {
        together = new CountDownLatch(2);
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().head("PUT /5 HTTP/1.1", "Host: a.test", "Content-Length: " + LARGE);

        new Thread(() -> client.sendAsFarAsTaken(new byte[LARGE]), "upload").start();

        await().until(() -> budget().used(Area.SOCKETS) > RECEIVE_BUFFER);
        together.countDown();
    }

    @Test
    void aShortResponseCountsOnlyWithItsLength() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        withWindow(0, 1, 100_000);

        await().until(() -> budget().used(Area.SOCKETS) > 0);
        assertThat(budget().used(Area.SOCKETS)).isLessThanOrEqualTo(100_000);
    }
}
