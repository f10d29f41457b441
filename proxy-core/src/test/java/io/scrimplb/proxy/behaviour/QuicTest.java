package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.quic.DefaultQuicStreamFrame;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicClosedChannelException;
import io.netty.handler.codec.quic.QuicConnectionCloseEvent;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamResetException;
import io.netty.handler.codec.quic.QuicStreamType;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.h2.H2Limits;
import io.scrimplb.proxy.h3.Http3Port;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.DatagramPath;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.UdpEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What only HTTP/3 has: addresses that move or are forged, lost packets, cancelled streams. */
final class QuicTest {
    private static final String SECURE = "secure";
    private static final String HOST = "app.example";
    private static final int LARGE = 3_000_000;
    private static final CertificateSpec FIRST = TestAuthority.SHARED.ec("first.example");
    private static final CertificateSpec OF_HOST = TestAuthority.SHARED.ec(HOST);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private HttpEndpoint app;

    @BeforeEach
    void serve() {
        Assumptions.assumeTrue(Http3Port.missing() == null, Http3Port.missing());
        app = proxy.with(HttpEndpoint.start(this::answer));
    }

    @AfterEach
    void letGo() {
        release.complete(null);
    }

    private void answer(EndpointExchange exchange) throws IOException {
        switch (exchange.target()) {
            case "/large" -> {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n");
                BodyBytes.write(exchange.out(), 1, LARGE);
            }
            case "/digest" -> exchange.send(200, BodyBytes.digest(exchange.body()));
            case "/trailer" ->
                exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbody\r\n0\r\nX-Sum: 1\r\n\r\n");
            case "/cut" -> {
                exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n");
                exchange.closeAfterwards();
            }
            case "/wait" -> {
                release.join();
                exchange.send(200, BodyBytes.digest(exchange.body()));
            }
            default ->
                exchange.send(
                        200,
                        exchange.head().value("X-Forwarded-For") + " "
                                + exchange.body().framing(),
                        "Alt-Svc: h3=\":1\"");
        }
    }

    private SpecBuilder spec(boolean http3, CertificateSpec... certificates) {
        return SpecBuilder.bare()
                // No other test gets the UDP port while it is closed.
                .https(SECURE, new InetSocketAddress(UdpEndpoint.ownHost(), 0))
                .upstream("app", app.address())
                .route(SECURE, HOST, "/", "app")
                .tls(new TlsSpec(
                        List.of(certificates),
                        List.of(new PassthroughSpec(SECURE, "own.example", "app")),
                        List.of(),
                        true,
                        http3));
    }

    private SpecBuilder spec() {
        return spec(true, FIRST, OF_HOST);
    }

    private QuicPeer client() throws Exception {
        return client(proxy.address(SECURE));
    }

    private QuicPeer client(InetSocketAddress at, String... groups) throws Exception {
        return proxy.with(new QuicPeer(at, HOST, groups));
    }

    private DatagramPath path() throws IOException {
        return proxy.with(new DatagramPath(proxy.address(SECURE)));
    }

    private ListenerCounters counters() {
        return proxy.server().traffic().listeners().iterator().next();
    }

    private void awaitActive(int exchanges) {
        await().until(() -> proxy.server().activeExchanges() == exchanges);
    }

    private SpecBuilder specOn(List<String> addresses) {
        var sockets = addresses.stream()
                .map(address -> new InetSocketAddress(address, 0))
                .toList();
        return SpecBuilder.bare()
                .listener(new HttpListenerSpec(SECURE, sockets, true, OptionalInt.empty(), true, Optional.empty()))
                .upstream("app", app.address())
                .route(SECURE, HOST, "/", "app")
                .tls(new TlsSpec(List.of(OF_HOST), List.of(), List.of(), true, true));
    }

    @Test
    void eachAddressOfAListenerServesHttp3AndKeepsItsConnectionsWhenAnotherGoes() throws Exception {
        String stays = UdpEndpoint.ownHost();
        String goes = stays + "0";
        proxy.start(specOn(List.of(goes, stays)));
        int port = proxy.address(SECURE).getPort();
        QuicPeer kept = client(new InetSocketAddress(stays, port));
        assertThat(client(new InetSocketAddress(goes, port)).get(HOST, "/").status())
                .isEqualTo(200);

        proxy.swap(specOn(List.of(stays)));
        assertThat(kept.get(HOST, "/").status()).isEqualTo(200);
        assertThat(proxy.server().openAddresses())
                .extracting(open -> open.address().getAddress().getHostAddress())
                .containsExactly(stays, stays);
    }

    /** The packet with the end of the response is lost, and the acknowledgement of the whole body arrives only afterwards. */
    @Test
    void theEndOfAStreamedResponseIsSentAgainIfItIsLost() throws Exception {
        AtomicBoolean responding = new AtomicBoolean();
        CompletableFuture<Void> bodyArrived = new CompletableFuture<>();
        app = proxy.with(HttpEndpoint.start(exchange -> {
            responding.set(true);
            exchange.raw("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbody\r\n");
            bodyArrived.join();
            exchange.raw("0\r\n\r\n");
        }));
        proxy.start(spec());
        DatagramPath path = path();
        DatagramSocket sender = path.sender("127.0.0.1", true);
        path.route(number -> {
            if (responding.get()) {
                release.join();
            }
            return sender;
        });
        QuicPeer.Call call = client(path.address()).get(HOST, "/");
        assertThat(call.status()).isEqualTo(200);

        AtomicInteger lost = new AtomicInteger();
        path.loseAnswers(() -> !release.isDone() && lost.incrementAndGet() > 0);
        bodyArrived.complete(null);
        await().until(() -> proxy.server().activeExchanges() == 0 && lost.get() > 0);
        release.complete(null);

        assertThat(call.text()).isEqualTo("body");
    }

    /** The packet with only the FIN is lost. The client repeats the unacknowledged data, now with the FIN. */
    @ParameterizedTest
    @CsvSource({"GET, 0, false", "POST, 100, true", "POST, 100, false", "POST, 0, false"})
    void theEndOfARequestIsNoticedIfItComesWithRepeatedData(String method, int size, boolean declaresLength)
            throws Exception {
        proxy.start(spec());
        DatagramPath path = path();
        DatagramSocket sender = path.sender("127.0.0.1", true);
        path.route(number -> sender);
        QuicPeer client = client(path.address());
        // The earlier reset of another stream must make no difference.
        QuicPeer.Call cancelled = client.open("POST", HOST, "/digest");
        awaitActive(1);
        cancelled.stream()
                .shutdownOutput(Http3ErrorCode.H3_REQUEST_CANCELLED.code())
                .sync();
        client.get(HOST, "/").body();
        awaitActive(0);
        AtomicInteger lostAnswers = new AtomicInteger();
        path.loseAnswers(() -> lostAnswers.incrementAndGet() > 0);
        QuicPeer.Call call = declaresLength
                ? client.open(method, HOST, "/digest", "content-length", "" + size)
                : client.open(method, HOST, "/digest");
        if (size > 0) {
            call.send(BodyBytes.of(2, size)).sync();
        }
        await().until(() -> lostAnswers.get() > 1);

        AtomicInteger sent = new AtomicInteger();
        path.route(number -> sent.incrementAndGet() == 1 ? null : sender);
        call.end();
        await().until(() -> sent.get() > 2);
        path.loseAnswers(() -> false);

        assertThat(call.status()).isEqualTo(200);
        assertThat(call.text()).isEqualTo(BodyBytes.digest(2, size));
    }

    /** The last DATA frame is lost, but the FIN and then a reset arrive. To quiche, such a stream is finished. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCancelledUploadIsNotTakenForACompleteOne(boolean declaresLength) throws Exception {
        int deliveredBytes = 100;
        int lostBytes = 800;
        proxy.start(spec());
        DatagramPath path = path();
        DatagramSocket sender = path.sender("127.0.0.1", true);
        path.route(number -> sender);
        QuicPeer client = client(path.address());
        QuicPeer.Call call = declaresLength
                ? client.open("POST", HOST, "/digest", "content-length", "" + (deliveredBytes + lostBytes))
                : client.open("POST", HOST, "/digest");
        call.send(new byte[deliveredBytes]).sync();
        client.get(HOST, "/").body();
        awaitActive(1);

        path.route(number -> path.lastOfClient().length > lostBytes ? null : sender);
        // The codec would send the frame's header in a packet of its own, which would reveal the truncation.
        ByteBuf frame =
                Unpooled.buffer().writeByte(0).writeShort(0x4000 | lostBytes).writeZero(lostBytes);
        call.stream().pipeline().firstContext().writeAndFlush(frame).sync();
        call.stream().shutdownOutput().sync();
        call.stream().shutdownOutput(Http3ErrorCode.H3_REQUEST_CANCELLED.code()).sync();

        assertThatThrownBy(call::status).hasCauseInstanceOf(QuicStreamResetException.class);
        awaitActive(0);
    }

    /** The head of the response to a request by TCP. */
    private String byTcp(String authority) throws IOException {
        InetSocketAddress at = proxy.address(SECURE);
        try (Socket socket =
                TestAuthority.SHARED.client().getSocketFactory().createSocket(at.getAddress(), at.getPort())) {
            socket.getOutputStream()
                    .write(("GET / HTTP/1.1\r\nHost: " + authority + "\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Transport.class,
            names = {"EPOLL", "NIO"})
    @Tag(Part.SCENARIOS)
    void bodiesPassInBothDirections(Transport transport) throws Exception {
        proxy.on(transport).start(spec());
        QuicPeer client = client();

        QuicPeer.Call upload = client.open("POST", HOST, "/digest");
        upload.send(BodyBytes.of(2, LARGE));

        assertThat(upload.end().text()).isEqualTo(BodyBytes.digest(2, LARGE));
        assertThat(BodyBytes.digest(client.get(HOST, "/large").body())).isEqualTo(BodyBytes.digest(1, LARGE));
        assertThat(client.get(HOST, "/").text()).isEqualTo("127.0.0.1 NONE");
    }

    @ParameterizedTest
    @CsvSource({"GET, true", "DELETE, false", "DELETE, true", "OPTIONS, false"})
    void aRequestWhoseEndComesLaterHasNoBody(String method, boolean emptyFrame) throws Exception {
        proxy.start(spec());
        QuicPeer client = client();

        QuicPeer.Call call = client.open(method, HOST, "/");
        if (emptyFrame) {
            call.send(new byte[0]);
        }
        assertThat(client.get(HOST, "/").status()).isEqualTo(200);

        assertThat(call.end().text()).isEqualTo("127.0.0.1 NONE");
    }

    @Test
    void aGetThatStaysOpenIsForwardedAndKeepsItsLateBody() throws Exception {
        proxy.start(spec().clientHeader(Duration.ofSeconds(10)));
        QuicPeer.Call call = client().open("GET", HOST, "/digest");

        proxy.advanceUntilForwarded();
        call.send(BodyBytes.of(2, 10));

        assertThat(call.end().text()).isEqualTo(BodyBytes.digest(2, 10));
    }

    @ParameterizedTest
    @CsvSource({"1, false", "96, true"})
    void anUploadInTinyFramesCompletes(int frameBytes, boolean declaresLength) throws Exception {
        proxy.start(spec());
        int size = 5_000 * frameBytes;
        byte[] body = BodyBytes.of(2, size);
        QuicPeer.Call upload = declaresLength
                ? client().open("POST", HOST, "/digest", "content-length", "" + size)
                : client().open("POST", HOST, "/digest");

        for (int at = 0; at < size; at += frameBytes) {
            upload.send(Arrays.copyOfRange(body, at, at + frameBytes));
        }

        assertThat(upload.end().text()).isEqualTo(BodyBytes.digest(body));
    }

    @Test
    void altSvcNamesTheClientsPortWhileTheUdpPortIsBound() throws Exception {
        proxy.start(spec());
        assertThat(byTcp(HOST)).contains("Alt-Svc: h3=\":443\"\r\n").doesNotContain("h3=\":1\"");
        assertThat(byTcp(HOST + ":8443")).contains("Alt-Svc: h3=\":8443\"\r\n");

        proxy.swap(spec(false, FIRST));
        assertThat(byTcp(HOST)).doesNotContain(":443");

        try (DatagramSocket other = new DatagramSocket(proxy.address(SECURE))) {
            assertThat(proxy.server().apply(spec().build()))
                    .singleElement()
                    .matches(SpecProblem::bindFailure)
                    .asString()
                    .contains("UDP port", "HTTP/3", "taken");
            assertThat(byTcp(HOST)).startsWith("HTTP/1.1 200").doesNotContain(":443");
        }
        proxy.swap(spec());
        assertThat(byTcp(HOST)).contains(":443");
    }

    @Test
    void theHostChoosesTheCertificateAlsoAfterItsRenewal() throws Exception {
        CertificateSpec renewed = TestAuthority.SHARED.rsa(HOST);
        proxy.start(spec());
        QuicPeer before = client(proxy.address(SECURE), "X25519MLKEM768");
        assertThat(before.connection().sslEngine().getSession().getPeerCertificates()[0])
                .isEqualTo(OF_HOST.chain().get(0));

        proxy.swap(spec(true, FIRST, renewed));

        assertThat(client().connection().sslEngine().getSession().getPeerCertificates()[0])
                .isEqualTo(renewed.chain().get(0));
        assertThat(before.get(HOST, "/").status()).isEqualTo(200);
    }

    @Test
    void aHostThatIsPassedThroughIsLeftToTcp() throws Exception {
        proxy.start(spec());

        assertThatThrownBy(proxy.with(new QuicPeer(proxy.address(SECURE), "own.example"))::connection)
                .cause()
                .isInstanceOfSatisfying(
                        QuicClosedChannelException.class,
                        closed -> assertThat(closed.event()).matches(QuicConnectionCloseEvent::isTlsError));
        assertThat(client().get("own.example", "/").status()).isEqualTo(421);
    }

    @Test
    void aResponseThatIsCutDoesNotLookComplete() throws Exception {
        proxy.start(spec());
        DatagramPath path = path();
        QuicPeer client = client(path.address());
        client.connection();
        Random random = new Random(1);
        path.loseAnswers(() -> random.nextInt(4) == 0);

        for (int i = 0; i < 20; i++) {
            assertThatThrownBy(client.get(HOST, "/cut")::body).hasCauseInstanceOf(QuicStreamResetException.class);
        }
    }

    @Test
    void aCancelledRequestLeavesItsApplication() throws Exception {
        proxy.start(spec());
        QuicPeer.Call call = client().get(HOST, "/wait");
        awaitActive(1);

        call.cancel();

        awaitActive(0);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void streamsThatEndEarlyMakeRoomForFurtherOnes() throws Exception {
        proxy.inRealTime();
        proxy.start(spec());
        QuicPeer client = client();

        for (int i = 0; i <= H2Limits.MAX_STREAMS; i++) {
            QuicPeer.Call refused = client.awaitCredit().open("POST", "unknown.example", "/");
            assertThat(refused.status()).isEqualTo(404);
            refused.stream().shutdownOutput(Http3ErrorCode.H3_REQUEST_CANCELLED.code());
            QuicPeer.Call download = client.awaitCredit().get(HOST, "/large");
            download.head();
            download.cancel();
        }

        assertThat(client.awaitCredit().get(HOST, "/").status()).isEqualTo(200);
    }

    @Test
    @Tag(Part.FLOODS)
    void cancelledRequestsDoNotPileUpAtTheApplication() throws Exception {
        proxy.inRealTime();
        proxy.start(spec());
        QuicPeer client = client();

        for (int i = 0; i < 2 * H2Limits.MAX_STREAMS; i++) {
            client.awaitCredit().get(HOST, "/wait").cancel();
        }

        assertThat(client.awaitCredit().get(HOST, "/").status()).isEqualTo(200);
        awaitActive(0);
    }

    @Test
    void aClientThatResetsEveryStreamAtOnceLosesItsConnection() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        QuicChannel connection = client.connection();
        Runnable round = () -> {
            for (long i = connection.peerAllowedStreams(QuicStreamType.BIDIRECTIONAL); i > 0; i--) {
                QuicStreamChannel stream = connection
                        .createStream(QuicStreamType.BIDIRECTIONAL, null)
                        .getNow();
                if (stream != null) {
                    stream.shutdown(Http3ErrorCode.H3_REQUEST_CANCELLED.code());
                }
            }
        };

        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            connection.eventLoop().submit(round).await();
            return !connection.isActive();
        });
        client.awaitClosedByProxy();
    }

    @Test
    void aClientThatOpensUnidirectionalStreamsWithoutEndLosesItsConnection() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        QuicChannel connection = client.connection();

        await().pollInterval(Duration.ofMillis(10)).until(() -> {
            var opened =
                    connection.createStream(QuicStreamType.UNIDIRECTIONAL, null).await();
            if (opened.isSuccess()) {
                opened.getNow()
                        .writeAndFlush(new DefaultQuicStreamFrame(
                                Unpooled.directBuffer().writeByte(0x21), true));
            }
            return !connection.isActive();
        });
        client.awaitClosedByProxy();
    }

    @Test
    void headsPassTheSameChecks() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();

        assertThat(client.get(HOST, "/", "x", "a".repeat(40_000)).status()).isEqualTo(431);
        for (String[] field : new String[][] {
            {"x", "a\r\nb: c"},
            {"transfer-encoding", "chunked"},
            {"content-length", "5"},
            {"content-length", "x"},
            {"X", "a"}
        }) {
            assertThatThrownBy(client.get(HOST, "/wait", field)::body)
                    .hasCauseInstanceOf(QuicStreamResetException.class);
        }
        assertThatThrownBy(client.get(HOST, "/a b")::body).hasCauseInstanceOf(QuicStreamResetException.class);
        assertThat(client.get(HOST, "/").status()).isEqualTo(200);
    }

    @Test
    @Tag(Part.FLOODS)
    void anUploadThatWaitsHoldsUpNoOtherRequestAndCountsAsMemory() throws Exception {
        proxy.inRealTime();
        proxy.start(spec());
        QuicPeer client = client();
        int size = 10 * LARGE;
        QuicPeer.Call upload = client.open("POST", HOST, "/wait");
        ChannelFuture sent = upload.send(BodyBytes.of(3, size));

        await().until(() -> proxy.server().memory().used(MemoryBudget.Area.BUFFERS) > H2Limits.STREAM_WINDOW_BYTES);
        assertThat(client.get(HOST, "/").status()).isEqualTo(200);
        assertThat(sent.isDone()).isFalse();

        release.complete(null);
        assertThat(upload.end().text()).isEqualTo(BodyBytes.digest(3, size));
        await().until(() -> proxy.server().memory().used(MemoryBudget.Area.BUFFERS) < H2Limits.STREAM_WINDOW_BYTES);
    }

    @Test
    void uploadsThatWaitLeaveRoomInTheWindowForAnotherRequest() throws Exception {
        proxy.start(specWithSilentEndpoint());
        QuicPeer client = client();

        // Together they are as large as the window that a single upload of a distant client soon has.
        sendUploadsThatWait(client, 10);

        assertThat(client.get(HOST, "/").status()).isEqualTo(200);
        assertThat(client.goAways()).isEmpty();
    }

    @Test
    void aClientWhoseWaitingUploadsMayFillTheWindowFinishesItsRequestsAndHasToConnectAgain() throws Exception {
        proxy.start(specWithSilentEndpoint());
        QuicPeer client = client();
        QuicPeer.Call lasting = client.open("POST", HOST, "/digest");

        sendUploadsThatWait(client, 24);

        await().until(() -> !client.goAways().isEmpty());
        lasting.send(new byte[1_000]);
        assertThat(lasting.end().text()).isEqualTo(BodyBytes.digest(new byte[1_000]));
    }

    private SpecBuilder specWithSilentEndpoint() {
        return spec().upstream("silent", proxy.with(SilentAddress.open()).address())
                .route(SECURE, HOST, "/silent", "silent")
                .connect(NEVER);
    }

    /** Each body fits into the first window of its stream, so only the window of the connection can hold it up. */
    private static void sendUploadsThatWait(QuicPeer client, int count) throws Exception {
        List<QuicPeer.Call> uploads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            uploads.add(client.open("POST", HOST, "/silent"));
        }
        for (QuicPeer.Call upload : uploads) {
            upload.send(new byte[60_000]).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.0.0.5"})
    void aClientThatMovesBetweenRequestsIsAnsweredAndHasToConnectAgain(String newHost) throws Exception {
        proxy.start(spec().clientIdle(NEVER));
        DatagramPath path = path();
        QuicPeer client = client(path.address());
        client.get(HOST, "/").body();
        awaitActive(0);

        DatagramSocket moved = path.sender(newHost, true);
        // A late acknowledgement must not reveal the move, or the GOAWAY could arrive before the request is made.
        var requested = new CompletableFuture<DatagramSocket>();
        path.route(number -> requested.join());
        QuicPeer.Call next = client.get(HOST, "/");
        requested.complete(moved);

        assertThat(next.status()).isEqualTo(200);
        await().until(() -> !client.goAways().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.0.0.5"})
    void aClientThatMovesDuringARequestIsToldThatItsConnectionHasEnded(String newHost) throws Exception {
        proxy.start(spec());
        DatagramPath path = path();
        QuicPeer client = client(path.address());
        QuicPeer.Call upload = client.open("POST", HOST, "/digest");
        awaitActive(1);

        DatagramSocket moved = path.sender(newHost, true);
        path.route(number -> moved);
        upload.send(new byte[1]);
        // The client gets time to prove its new address.
        await().until(() -> !client.goAways().isEmpty());
        proxy.runClock();

        client.awaitClosedByProxy();
        awaitActive(0);
    }

    @Test
    void aHandshakeThatBeginsWithAForgedAddressCannotGoOnWithAnother() throws Exception {
        proxy.loops(1).start(spec());
        DatagramPath path = path();
        DatagramSocket forged = path.sender("127.0.0.9", false);
        DatagramSocket own = path.sender("127.0.0.1", true);
        path.route(number -> number == 0 ? forged : own);

        // This key share needs a second datagram.
        client(path.address(), "X25519MLKEM768");

        await().until(() -> counters().dropped(DropReason.REFUSED) > 1);
        assertThat(path.answers()).isEmpty();
    }

    @Test
    void underAFloodOfFirstPacketsClientsProveTheirAddress() throws Exception {
        proxy.loops(1).start(spec().clientHeader(NEVER));
        for (int i = 0; i < 24; i++) {
            DatagramPath path = path();
            DatagramSocket forged = path.sender("127.0.0.9", false);
            CountDownLatch sent = new CountDownLatch(1);
            path.route(number -> {
                sent.countDown();
                return number == 0 ? forged : null;
            });
            try (QuicPeer flooding = new QuicPeer(path.address(), HOST)) {
                sent.await();
            }
        }
        DatagramPath path = path();

        assertThat(client(path.address()).get(HOST, "/").status()).isEqualTo(200);

        assertThat(path.answers().get(0)[0] & 0xb0).as("a Retry packet").isEqualTo(0xb0);
        assertThat(counters().connections()).isEqualTo(16 + 1);
    }

    @Test
    void damagedDatagramsAreCountedAndGetNoAnswerThatIsLonger() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        client.connection();
        Random random = new Random(5);
        try (DatagramSocket stranger = new DatagramSocket()) {
            for (int i = 1; i <= 200; i++) {
                byte[] bytes = new byte[i % 2 == 0 ? 1_200 : random.nextInt(1_200)];
                random.nextBytes(bytes);
                if (i % 4 == 0) {
                    // A first packet of version 1 that cannot be decrypted.
                    ByteBuffer.wrap(bytes)
                            .put((byte) 0xc0)
                            .putInt(1)
                            .put((byte) 8)
                            .putLong(i)
                            .put((byte) 0)
                            .put((byte) 0)
                            .putShort((short) (0x4000 | 1_182));
                } else if (bytes.length == 1_200) {
                    bytes[0] = 0x40;
                }
                stranger.send(new DatagramPacket(bytes, bytes.length, proxy.address(SECURE)));
                int expected = i;
                await().pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(2))
                        .until(() -> counters().dropped(DropReason.MALFORMED)
                                        + counters().dropped(DropReason.NO_CONNECTION)
                                >= expected - expected / 4);
            }
        }

        assertThat(counters().dropped(DropReason.MALFORMED)).isGreaterThan(50);
        assertThat(client.get(HOST, "/").status()).isEqualTo(200);
        await().until(() -> counters().connections() == 1);
    }

    @Test
    void aStopAsksTheClientToLeaveWhileItWaitsForAResponse() throws Exception {
        proxy.drainGracePeriod(NEVER).start(spec());
        QuicPeer client = client();
        QuicPeer.Call call = client.get(HOST, "/wait");
        awaitActive(1);

        CompletableFuture<Boolean> stopped =
                CompletableFuture.supplyAsync(() -> proxy.server().drain(PATIENCE, false));

        proxy.runClock();
        await().during(Duration.ofSeconds(1)).until(() -> client.goAways().isEmpty());
        release.complete(null);
        assertThat(call.text()).isEqualTo(BodyBytes.digest(0, 0));
        assertThat(stopped.get()).isTrue();
        await().untilAsserted(() -> assertThat(client.goAways()).hasSize(2));
    }

    @Test
    void aStopWaitsUntilTheClientHasTheEndOfItsResponse() throws Exception {
        proxy.start(spec());
        DatagramPath path = path();
        QuicPeer client = client(path.address());
        QuicPeer.Call call = client.get(HOST, "/wait");
        awaitActive(1);
        CompletableFuture<Boolean> stopped = CompletableFuture.supplyAsync(() -> {
            boolean drained = proxy.server().drain(PATIENCE, true);
            proxy.server().close();
            return drained;
        });
        proxy.advanceUntil(() -> client.goAways().size() == 2);
        AtomicInteger lost = new AtomicInteger();
        path.loseAnswers(() -> lost.incrementAndGet() <= 3);

        release.complete(null);

        assertThat(call.text()).isEqualTo(BodyBytes.digest(0, 0));
        proxy.runClock();
        assertThat(stopped.get()).isTrue();
        assertThat(client.goAways().get(1)).isEqualTo(4);
    }

    /** The client sends such a request again on its next connection. */
    @Test
    void aRequestThatCrossesTheLastGoAwayIsRejected() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        QuicPeer.Call call = client.get(HOST, "/wait");
        awaitActive(1);
        CompletableFuture<Boolean> stopped =
                CompletableFuture.supplyAsync(() -> proxy.server().drain(NEVER, true));
        proxy.advanceUntil(() -> client.goAways().size() == 2);

        // Netty's codec would not send a request after a GOAWAY.
        QuicPeer.Call crossing = client.openWithIncompleteHead();

        assertThatThrownBy(crossing::body)
                .cause()
                .isInstanceOfSatisfying(
                        QuicStreamResetException.class,
                        reset -> assertThat(reset.applicationProtocolCode())
                                .isEqualTo(Http3ErrorCode.H3_REQUEST_REJECTED.code()));
        release.complete(null);
        assertThat(call.text()).isEqualTo(BodyBytes.digest(0, 0));
        proxy.runClock();
        assertThat(stopped.get()).isTrue();
    }

    @Test
    void anIdleConnectionAndAnIncompleteHeadEnd() throws Exception {
        proxy.start(spec().clientIdle(Duration.ofHours(1)));
        QuicPeer client = client();
        client.get(HOST, "/").body();

        // Only now, because a slow machine would miss these limits with the handshake.
        proxy.swap(spec().clientIdle(Duration.ofHours(1)).clientHeader(Duration.ofMillis(500)));
        proxy.runClock();
        assertThatThrownBy(client.openWithIncompleteHead()::body).hasCauseInstanceOf(QuicStreamResetException.class);
        proxy.swap(spec().clientIdle(Duration.ofMillis(500)));

        client.awaitClosedByProxy();
        assertThat(client.goAways()).isNotEmpty();
    }

    @Test
    void anIdleConnectionHasAMinute() throws Exception {
        proxy.start(spec().defaultTimeouts());
        QuicPeer returning = client();
        QuicPeer idle = client();
        await().until(() -> counters().handshakes(HandshakeResult.OK) == 2);

        proxy.stepJustShortOf(Duration.ofSeconds(60));
        assertThat(returning.get(HOST, "/").status()).isEqualTo(200);
        assertThat(returning.goAways()).isEmpty();
        proxy.stepOverLimit();

        await().until(() -> !idle.goAways().isEmpty());
    }

    @Test
    void aHeadHasTenSeconds() throws Exception {
        proxy.start(spec().defaultTimeouts());
        QuicPeer client = client();
        QuicPeer.Call incomplete = client.openWithIncompleteHead();
        client.get(HOST, "/").body();

        proxy.stepJustShortOf(Duration.ofSeconds(10));
        client.get(HOST, "/").body();
        assertThat(incomplete.hasEnded()).isFalse();
        proxy.stepOverLimit();

        assertThatThrownBy(incomplete::body).hasCauseInstanceOf(QuicStreamResetException.class);
    }

    /** Otherwise a browser or a router would drop the connection as idle. */
    @Test
    void aClientThatWaitsForItsResponseGetsAPacketEveryTenSeconds() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        QuicPeer.Call call = client.get(HOST, "/wait");
        awaitActive(1);

        for (int i = 0; i < 5; i++) {
            long before = client.connection().collectStats().get().recv();
            proxy.step(Duration.ofMillis(10_010));
            await().until(() -> client.connection().collectStats().get().recv() > before);
        }

        release.complete(null);
        assertThat(call.status()).isEqualTo(200);
    }

    @Test
    void aRelayedClientHasNoAddress() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(spec().filters(new AllowSpec(List.of("127.0.0.1"))));
        proxy.server().setRelays(InetAddress::isLoopbackAddress);

        client().get(HOST, "/").body();

        assertThat(log.next().error()).isEqualTo(ErrorCause.NOT_ALLOWED);
    }

    @Test
    void aBanEndsConnectionsAndRefusesNewOnes() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();
        client.get(HOST, "/").body();

        proxy.server().ban(InetAddress::isLoopbackAddress, 0);

        client.awaitClosedByProxy();
        long refused = counters().dropped(DropReason.REFUSED);
        client();
        await().until(() -> counters().dropped(DropReason.REFUSED) > refused);
    }

    @Test
    void theLimitForOneClientHolds() throws Exception {
        proxy.start(spec().limits(LimitSpec.defaults().withConnectionsPerClient(1)));
        client().get(HOST, "/").body();

        QuicPeer second = client();

        assertThatThrownBy(() -> second.get(HOST, "/").body()).isInstanceOf(ExecutionException.class);
        second.awaitClosedByProxy();
    }

    @Test
    void theLimitForAllClientsHolds() throws Exception {
        proxy.start(spec().limits(32 * 1024, 100, 1));
        client().get(HOST, "/").body();

        client();

        await().until(() -> counters().dropped(DropReason.LIMIT) > 0);
        assertThat(counters().handshakes(HandshakeResult.OK)).isOne();
    }

    @Test
    void onlyAClientThatExpectsATrailerGetsIt() throws Exception {
        proxy.start(spec());
        QuicPeer client = client();

        QuicPeer.Call browser = client.get(HOST, "/trailer");
        assertThat(browser.text()).isEqualTo("body");
        assertThat(browser.trailer()).isEmpty();
        assertThat(client.get(HOST, "/trailer", "te", "trailers").trailer().get("x-sum"))
                .hasToString("1");
        assertThat(client.get(HOST, "/trailer", "content-type", "application/grpc")
                        .trailer()
                        .get("x-sum"))
                .hasToString("1");
    }
}
