package io.scrimplb.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.epoll.Epoll;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Data that is stuck in socket buffers counts for the memory budget, and each client may cause only its share of that. */
class KernelMemoryTest {
    /** More than all buffers between an endpoint and a client take. */
    private static final int LARGE = 16 << 20;

    private static final int MANY = 150;
    private static final int SMALL_BUFFER = 4096;

    /** With its application's socket, each response that nobody reads counts as 600 KiB of 12 MiB. */
    private static final int WITHIN_SHARE = 20;

    private static final byte[] PIECE = new byte[64 * 1024];

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private HttpEndpoint endpoint;

    /** Holds the responses until so many requests have arrived. To the proxy they look like long polls, which it does not hold back. */
    private volatile CountDownLatch together = new CountDownLatch(0);

    private volatile long firstByteNanos;

    @BeforeEach
    void serve() {
        Assumptions.assumeTrue(Epoll.isAvailable(), "only Linux tells what a socket holds");
        endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            awaitOtherRequests();
            LockSupport.parkNanos(firstByteNanos);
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

    private H2Client withoutWindow(int requests) {
        return withWindow(0, requests, LARGE);
    }

    /** Gets so many responses under way at once, and takes one byte of each. */
    private void stall(int connections, int requests) {
        together = new CountDownLatch(connections * requests);
        for (int i = 0; i < connections; i++) {
            withWindow(1, requests, LARGE);
        }
    }

    private H2Client withWindow(int window, int requests, int size) {
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, window))
                .keepingWindows();
        try {
            for (int i = 0; i < requests; i++) {
                client.get("a.test", "/" + size);
            }
        } catch (IOException evicted) {
            // The proxy need not wait for the last request.
        }
        return client;
    }

    private RawClient reader() {
        return proxy.with(RawClient.connect(proxy.web(), SMALL_BUFFER));
    }

    private RawClient clientAt(String address) throws IOException {
        return proxy.with(RawClient.over(socketAt(address)));
    }

    private Socket socketAt(String address) throws IOException {
        return proxy.with(
                new Socket(proxy.web().getAddress(), proxy.web().getPort(), InetAddress.getByName(address), 0));
    }

    private void awaitCutDownTo(int connections) {
        await().until(() -> budget().evicted() > 0 && endpoint.open() <= connections);
    }

    private static void fetchSmallFiles(H2Client client, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            client.get("a.test", "/5");
        }
        readData(client, count * 5L);
    }

    private static void readData(H2Client client, long bytes) throws IOException {
        for (long read = 0; read < bytes; ) {
            H2Frame frame = client.next();
            assertThat(frame.type()).isNotIn(H2Frame.RST_STREAM, H2Frame.GOAWAY);
            read += frame.is(H2Frame.DATA) ? frame.payload().length : 0;
        }
    }

    @Test
    void requestsWaitUntilTheClientTakesItsResponses() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int size = 200_000;
        H2Client client = withWindow(0, 64, size);

        await().until(() -> budget().used(Area.KERNEL) > 0 || budget().evicted() > 0);

        assertThat(endpoint.requests()).isLessThan(WITHIN_SHARE);
        readData(withWindow(100, 30, 5), 30 * 5);
        client.send(H2Frame.windowUpdate(0, 1 << 30)).send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, size));
        readData(client, 64L * size);
    }

    @Test
    void pausedDownloadsDoNotKeepAFurtherRequestWaiting() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        together = new CountDownLatch(16);
        H2Client browser = withWindow(100, 16, LARGE);
        readData(browser, 16 * 100);

        browser.get("a.test", "/5");

        readData(browser, 5);
    }

    /** More streams than any limit of the pacing, each with a large part at short intervals, as from a wall of cameras. */
    @Test
    @Tag(Part.TIMING)
    void streamsThatAreReadDoNotKeepFurtherRequestsWaiting() throws IOException {
        int cameras = 30;
        HttpEndpoint recorder = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n");
            while (true) {
                write(exchange.out(), 20_000);
                exchange.out().flush();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }));
        proxy.start(SpecBuilder.webTo(recorder.address()));
        H2Client browser = withWindow(10_000, 0, 0).send(H2Frame.windowUpdate(0, 1 << 30));
        for (int i = 0; i < cameras; i++) {
            browser.get("a.test", "/");
        }
        // Each response has to wait once, and then flows freely.
        await().until(() -> budget().used(Area.KERNEL) > 0);
        browser.send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, 1 << 30));
        readData(browser, 4 << 20);

        for (int i = 0; i < cameras; i++) {
            browser.get("a.test", "/");
        }

        await().until(() -> {
            readData(browser, 4 << 20);
            return recorder.requests() == 2 * cameras;
        });
    }

    @Test
    void aHundredLongPollsAreUnderWayAtOnce() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        together = new CountDownLatch(100);

        readData(withWindow(100, 100, 5), 100 * 5);
    }

    /** This is more than the two loops start at once for one address. */
    @ParameterizedTest(name = "by TCP: {0}")
    @ValueSource(booleans = {false, true})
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

    /** The application answers the last requests only when it has them all. On a connection that is still paced, that takes 1.5 seconds. */
    @Test
    @Tag(Part.TIMING)
    void aLoadTestOutgrowsThePacing() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client load = withWindow(100, 0, 0);
        for (int round = 0; round < 20; round++) {
            fetchSmallFiles(load, 100);
        }
        together = new CountDownLatch(100);
        long begin = System.nanoTime();

        fetchSmallFiles(load, 100);

        assertThat(System.nanoTime() - begin).isLessThan(TimeUnit.SECONDS.toNanos(1));
    }

    @EveryTransport
    void aClientThatStallsLosesItsResponsesAndAnotherIsServed(Transport transport) throws IOException {
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        RawClient honest = clientAt("127.0.0.2");

        stall(1, 64);

        awaitCutDownTo(0);
        assertThat(honest.get("a.test", "/5").status()).isEqualTo(200);
    }

    @Test
    void aClientBeyondItsCeilingGetsNoNewRequestsThrough() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        stallBeyondCeiling(H2Client.over(socketAt("127.0.0.2")));
        int requests = endpoint.requests();

        assertThat(clientAt("127.0.0.2").get("a.test", "/5").status()).isEqualTo(503);
        assertThat(H2Client.over(socketAt("127.0.0.2")).fetch("a.test", "/5").status())
                .isEqualTo(503);
        assertThat(endpoint.requests()).isEqualTo(requests);
    }

    @Test
    @Tag(Part.TIMING)
    void aRefusedClientIsServedAgainLater() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        stallBeyondCeiling(H2Client.over(socketAt("127.0.0.2")));

        await().until(() -> clientAt("127.0.0.2").get("a.test", "/5").status() == 200);
    }

    /** The client takes the beginning of each response, so its share alone would give it five seconds. */
    private void stallBeyondCeiling(H2Client client) throws IOException {
        together = new CountDownLatch(50);
        client.keepingWindows().send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, 2_000));
        for (int i = 0; i < 50; i++) {
            client.get("a.test", "/" + LARGE);
        }
        awaitCutDownTo(0);
    }

    /** No connection exceeds the share alone, and neither do those of one event loop. */
    @Test
    void theShareCoversAllConnectionsOfAClient() {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        stall(6, 5);

        await().until(() -> endpoint.requests() > WITHIN_SHARE);
        awaitCutDownTo(WITHIN_SHARE);
    }

    @Test
    void theShareCoversApplicationsBehindATunnel() {
        proxy.throughTunnel().start(SpecBuilder.webTo(endpoint.address()));

        stall(1, 64);

        awaitCutDownTo(0);
    }

    @Test
    void theShareCoversWebSocketsOverHttp2() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = withoutWindow(0);

        for (int i = 0; i <= WITHIN_SHARE; i++) {
            openWebSocket(client);
        }

        awaitCutDownTo(0);
    }

    @Test
    void theShareCoversHttp1ConnectionsThatStopReading() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        for (int i = 0; i < MANY; i++) {
            reader().head("GET /" + LARGE + " HTTP/1.1", "Host: a.test");
        }

        await().until(() -> budget().evicted() > 0);
    }

    /** Each response fits into the socket, so the proxy itself holds nothing, and could close the connection. */
    @Test
    void theShareCoversCompleteResponsesThatWaitInTheKernel() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        for (int i = 0; i < 2 * MANY; i++) {
            reader().head(
                            "GET /60000 HTTP/1.1",
                            "Host: a.test",
                            "Connection: " + (i % 2 == 0 ? "close" : "keep-alive"));
        }

        await().until(() -> budget().evicted() > 0);
    }

    @Test
    void theShareCoversRawTcp() {
        AcceptingSocket source = proxy.with(AcceptingSocket.start(
                "source", SMALL_BUFFER, (socket, number) -> write(socket.getOutputStream(), LARGE)));
        proxy.start(SpecBuilder.tcpTo(source.address()));

        for (int i = 0; i < MANY; i++) {
            proxy.with(RawClient.connect(proxy.address("raw"), SMALL_BUFFER));
        }

        await().until(() -> budget().evicted() > 0);
    }

    @Test
    void uploadsThatWaitForAResponderMayExceedTheShare() throws IOException {
        uploadTo(call -> {});

        await().until(() ->
                budget().used(Area.KERNEL) > MemoryBudget.CLIENT_SHARE_BYTES * 5 / 4 || budget().evicted() > 0);
        assertThat(budget().evicted()).isZero();
    }

    @Test
    void theShareCoversUploadsThatAResponderIgnores() throws IOException {
        uploadTo(call -> call.sendHead(200, List.of(), LARGE));

        await().until(() -> budget().evicted() > 0);
    }

    private void uploadTo(Responder responder) throws IOException {
        CompletableFuture<Void> end = new CompletableFuture<>();
        proxy.with((AutoCloseable) () -> end.complete(null));
        Responder untilEnd = call -> {
            responder.respond(call);
            var unused = end.thenRunAsync(() -> call.reply(LocalReply.UPSTREAM_RESET), call);
        };
        proxy.start(
                SpecBuilder.web().upstream(UpstreamSpec.local("app", untilEnd)).route("*", "/", "app"));
        byte[] body = new byte[1 << 20];
        for (int i = 0; i < 2 * MANY; i++) {
            RawClient client = proxy.client().head("PUT / HTTP/1.1", "Host: a.test", "Content-Length: " + LARGE);
            new Thread(() -> client.sendAsFarAsTaken(body), "upload").start();
        }
    }

    @Test
    void theShareCoversUploadsThatAnApplicationDoesNotRead() throws IOException {
        CompletableFuture<Void> end = new CompletableFuture<>();
        proxy.with((AutoCloseable) () -> end.complete(null));
        proxy.start(SpecBuilder.webTo(proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> end.join()))
                .address()));
        byte[] body = new byte[LARGE];

        for (int i = 0; i < 40; i++) {
            RawClient client = proxy.client().head("PUT / HTTP/1.1", "Host: a.test", "Content-Length: " + LARGE);
            new Thread(() -> client.sendAsFarAsTaken(body), "upload").start();
        }

        await().until(() -> budget().evicted() > 0);
    }

    @Test
    @Tag(Part.FLOODS)
    void theShareCoversHttp3() throws Exception {
        proxy.overHttp3();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        QuicPeer client = proxy.with(new QuicPeer(proxy.address(SpecBuilder.WEB + "/http3"), "localhost"));
        together = new CountDownLatch(40);

        for (int i = 0; i < 40; i++) {
            client.get("a.test", "/" + LARGE).stream().config().setAutoRead(false);
        }

        awaitCutDownTo(0);
    }

    @Test
    void aTrustedProxyMayHoldMoreThanOneClient() {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));

        withoutWindow(128);
        withoutWindow(128);

        await().until(() -> budget().used(Area.KERNEL) > MemoryBudget.CLIENT_SHARE_BYTES);
        assertThat(budget().evicted()).isZero();
    }

    @Test
    void aClientThatATrustedProxyNamesHasItsOwnShare() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));
        H2Client client = proxy.with(H2Client.silent(proxy.web(), 0))
                .raw("PROXY TCP4 192.0.2.1 127.0.0.1 1234 80\r\n".getBytes(US_ASCII))
                .preface()
                .send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, 1));
        together = new CountDownLatch(WITHIN_SHARE + 1);

        for (int i = 0; i <= WITHIN_SHARE; i++) {
            client.get("a.test", "/" + LARGE);
        }

        awaitCutDownTo(0);
    }

    /** In the first case the client has the trusted proxy's own address. With IPv6, any neighbour in its /48 has that effect. */
    @ParameterizedTest(name = "after {0} has stalled")
    @CsvSource({"127.0.0.2,127.0.0.2,200", "172.17.0.1,,200", "127.0.0.1,,200", "192.0.2.1,,503"})
    void aPeerThatMayBringManyClientsIsNotRefused(String stalling, String trustedPeer, int status) throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));
        String header = "PROXY TCP4 " + stalling + " 127.0.0.1 1234 80\r\n";
        stallBeyondCeiling(proxy.with(H2Client.silent(proxy.web(), 0))
                .raw(header.getBytes(US_ASCII))
                .preface());

        RawClient next = trustedPeer == null ? proxy.client().send(header) : clientAt(trustedPeer);

        assertThat(next.get("a.test", "/5").status()).isEqualTo(status);
    }

    /** The images begin too late for the pacing to hold them back, and together they exceed the ceiling. The line takes 400 kB a second. */
    @Test
    @Tag(Part.TIMING)
    void aBrowserOnASlowLineKeepsResponsesThatWaitForTheirTurn() throws IOException {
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

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1", "HTTP/2", "WebSocket over HTTP/2", "TCP"})
    void aPausedTransferCountsForItsClient(String protocol) throws IOException {
        boolean raw = protocol.equals("TCP");
        proxy.start(raw ? SpecBuilder.tcpTo(endpoint.address()) : SpecBuilder.webTo(endpoint.address()));

        switch (protocol) {
            case "HTTP/2" -> withoutWindow(1);
            case "WebSocket over HTTP/2" -> openWebSocket(withoutWindow(0));
            default ->
                proxy.with(RawClient.connect(raw ? proxy.address("raw") : proxy.web(), SMALL_BUFFER))
                        .head("GET /" + LARGE + " HTTP/1.1", "Host: a.test");
        }

        await().until(() -> budget().pausedBytes() == 1408 * 1024);
    }

    @Test
    void aSessionWhoseEndpointHasSentEverythingNoLongerCounts() throws IOException {
        ServerSocket server = proxy.with(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        proxy.start(SpecBuilder.tcpTo((InetSocketAddress) server.getLocalSocketAddress()));
        proxy.with(RawClient.connect(proxy.address("raw"), SMALL_BUFFER));
        Socket application = proxy.with(server.accept());
        // One piece at a time, so that the end of the output fits into the proxy's socket behind the last one.
        int pieceBytes = 34_000;
        for (long sent = pieceBytes; budget().pausedBytes() == 0; sent += pieceBytes) {
            write(application.getOutputStream(), pieceBytes);
            long expected = sent;
            await().until(() -> budget().pausedBytes() > 0
                    || proxy.server().traffic().listeners().iterator().next().bytesOut() == expected);
        }

        application.shutdownOutput();

        await().until(() -> budget().pausedBytes() == 0);
    }

    /** Starts so many streams on one connection. Each pauses after its first event, and sends a lot once the latch is open. */
    private H2Client pauseEventStreams(int streams, CountDownLatch flood) throws IOException {
        CountDownLatch subscribed = new CountDownLatch(streams);
        HttpEndpoint events = proxy.with(HttpEndpoint.start(exchange -> {
            subscribed.countDown();
            awaitOpen(subscribed);
            exchange.raw("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\ndata: 1\n\n");
            awaitOpen(flood);
            write(exchange.out(), LARGE);
        }));
        proxy.start(SpecBuilder.webTo(events.address()));
        H2Client browser = withWindow(1, streams, 0);
        readData(browser, streams);
        return browser;
    }

    @ParameterizedTest(name = "through a tunnel: {0}")
    @ValueSource(booleans = {false, true})
    void quietStreamsThatPauseTogetherAreNotClosed(boolean tunnel) throws IOException {
        if (tunnel) {
            proxy.throughTunnel();
        }
        int streams = 70;
        CountDownLatch flood = new CountDownLatch(1);
        try {
            H2Client browser = pauseEventStreams(streams, flood);

            assertThat(budget().pausedBytes()).isZero();
            browser.send(H2Frame.settings(H2Frame.INITIAL_WINDOW_SIZE, 2));
            readData(browser, streams);
        } finally {
            flood.countDown();
        }
    }

    @Test
    void aShortResponseThroughATunnelCountsOnlyWithItsLength() {
        proxy.throughTunnel().start(SpecBuilder.webTo(endpoint.address()));

        withWindow(0, 1, 200_000);

        await().until(() -> budget().pausedBytes() > 0);
        assertThat(budget().pausedBytes()).isLessThanOrEqualTo(200_000);
    }

    @ParameterizedTest(name = "through a tunnel: {0}")
    @ValueSource(booleans = {false, true})
    void aQuietStreamCountsWhenItsDataPilesUp(boolean tunnel) throws IOException {
        if (tunnel) {
            proxy.throughTunnel();
        }
        CountDownLatch flood = new CountDownLatch(1);
        pauseEventStreams(1, flood);

        flood.countDown();

        await().until(() -> budget().pausedBytes() == 1408 * 1024);
    }

    /** The downloads have been fast, so their buffers have grown. */
    @Test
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

        await().until(() -> budget().used(Area.KERNEL) > 6L * PIECE.length);

        for (RawClient video : videos) {
            assertThat(video.exactly(3 * first)).hasSize(3 * first);
        }
        await().until(() -> budget().used(Area.KERNEL) == 0);
    }

    @Test
    @Tag(Part.TIMING)
    void theConnectionsOfADownloadManagerSurviveAShortGap() throws IOException {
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

    /**
     * The connections in the pool have served fast downloads. The browser takes the small files of a page, asks for its images, and then reads
     * nothing for two seconds.
     */
    @ParameterizedTest(name = "after {0} small files, with the first byte after {1} ms")
    @CsvSource({"0,0,12", "100,0,12", "100,200,25"})
    @Tag(Part.TIMING)
    void aBrowserWithAHundredLargeResponsesSurvivesAGap(int smallFiles, int lateMillis, int stalled)
            throws IOException {
        proxy.loops(1).start(SpecBuilder.webTo(endpoint.address()));
        int size = 1 << 20;
        H2Client browser = proxy.with(H2Client.small(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 6 << 20))
                .send(H2Frame.windowUpdate(0, 1 << 30))
                .keepingWindows();
        List<RawClient> earlier = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            RawClient fast = clientAt("127.0.1." + (1 + i));
            fast.head("GET /" + 2 * size + " HTTP/1.1", "Host: a.test").responseHead();
            earlier.add(fast);
        }
        for (RawClient fast : earlier) {
            fast.exactly(2 * size);
        }
        await().until(() -> budget().used(Area.KERNEL) == 0);
        fetchSmallFiles(browser, smallFiles);
        firstByteNanos = TimeUnit.MILLISECONDS.toNanos(lateMillis);
        for (int i = 0; i < 100; i++) {
            browser.get("a.test", "/" + size);
        }

        // Only sockets that have been stuck for two seconds count, so this is the gap.
        await().until(() -> budget().used(Area.KERNEL) > (long) stalled * PIECE.length);
        assertThat(endpoint.requests() - earlier.size() - smallFiles).isBetween(stalled, 36);

        readData(browser, 100L * size);
        assertThat(budget().evicted()).isZero();
        assertThat(browser.fetch("a.test", "/5").status()).isEqualTo(200);
    }
}
