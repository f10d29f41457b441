package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.Hpack;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.ResettingEndpoint;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.UdpClient;
import io.scrimplb.proxy.partners.UdpEndpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.ToLongFunction;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How long each default timeout lasts, when it begins, and what restarts it. */
final class TimeoutLengthTest {
    private static final Duration HEAD = Duration.ofSeconds(10);
    private static final Duration CLIENT_IDLE = Duration.ofSeconds(60);
    private static final Duration FIRST_BYTE = Duration.ofMinutes(10);
    private static final Duration SESSION_IDLE = Duration.ofHours(1);

    /** Shorter than each of these. */
    private static final Duration A_WHILE = Duration.ofSeconds(6);

    private static final String UPLOAD = "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 10000\r\n\r\na=1";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final Semaphore nextPart = new Semaphore(0);
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(this::answer));

    private void answer(EndpointExchange exchange) throws IOException {
        switch (exchange.target()) {
            case "/silent" -> exchange.connectionEnded();
            case "/silent-after-body" -> {
                exchange.body().readAllBytes();
                exchange.connectionEnded();
            }
            case "/parts" -> {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\na");
                nextPart.acquireUninterruptibly();
                exchange.raw("b");
                exchange.connectionEnded();
            }
            case "/small" -> exchange.send(200, "x".repeat(4_000));
            case "/large" -> exchange.send(200, "x".repeat(20_000));
            case "/unfinished" -> {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n" + "x".repeat(200_000));
                exchange.connectionEnded();
            }
            default -> {
                if (exchange.head().lists("Upgrade", "websocket")) {
                    exchange.raw(StalledTransfersTest.switchingProtocols(exchange));
                    exchange.discardUntilClosed();
                } else {
                    exchange.send(200, "got " + exchange.body().readAllBytes().length);
                }
            }
        }
    }

    @AfterEach
    void releaseEndpoint() {
        nextPart.release();
    }

    private SpecBuilder web() {
        return SpecBuilder.webTo(endpoint.address()).defaultTimeouts();
    }

    private SpecBuilder secure() {
        return web().https("secure", SpecBuilder.anyPort())
                .certificates(TestAuthority.SHARED.ec("a.test"))
                .route("secure", "*", "/", "app");
    }

    private static EndpointTimeouts ofApplication(Duration firstByte, Duration idle) {
        return new EndpointTimeouts(Optional.empty(), Optional.of(firstByte), Optional.of(idle));
    }

    private long sum(ToLongFunction<ListenerCounters> counter) {
        return proxy.server().traffic().listeners().stream().mapToLong(counter).sum();
    }

    private long connections() {
        return sum(ListenerCounters::connections);
    }

    private boolean hasNothingInFlight() {
        return proxy.server().activeExchanges() == 0;
    }

    private long errors(ErrorCause cause) {
        return proxy.server().traffic().applications().stream()
                .mapToLong(application -> application.errors(cause))
                .sum();
    }

    private RawClient connect(String listener) {
        long before = connections();
        RawClient client = proxy.with(RawClient.connect(proxy.address(listener)));
        await().until(() -> connections() > before);
        return client;
    }

    /** Sends bytes, and waits until the proxy has read them. */
    private RawClient deliver(RawClient client, String bytes) throws IOException {
        long before = sum(ListenerCounters::bytesIn);
        client.send(bytes);
        await().until(() -> sum(ListenerCounters::bytesIn) >= before + bytes.length());
        return client;
    }

    private void awaitForwarded() {
        await().until(() -> endpoint.clientRequests() == 1);
    }

    @Test
    void aHeadHasTenSecondsFromItsFirstByteHoweverItTrickles() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client();
        client.get("a.test", "/");
        proxy.step(A_WHILE);
        deliver(client, "GET / HT");
        proxy.step(A_WHILE);
        deliver(client, "TP/1.1\r\n");

        proxy.assertExpiresAfter(HEAD.minus(A_WHILE), () -> errors(ErrorCause.HEADER_TIMEOUT) == 1);

        assertThat(client.response().status()).isEqualTo(408);
    }

    @Test
    void aKeptConnectionHasAMinuteFromItsLastResponse() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client();
        client.get("a.test", "/");
        proxy.step(A_WHILE);
        client.get("a.test", "/");

        proxy.assertExpiresAfter(CLIENT_IDLE, () -> connections() == 0);
    }

    @ParameterizedTest
    @CsvSource({"web, 192.0.2.0/24, 60", "web, 127.0.0.0/8, 60", "secure, 192.0.2.0/24, 10"})
    void aConnectionOnWhichNothingIsSentIsClosed(String listener, String trusted, int seconds) throws Exception {
        proxy.start(secure().trusted(trusted));
        connect(listener);

        proxy.assertExpiresAfter(Duration.ofSeconds(seconds), () -> connections() == 0);
    }

    @Test
    void aProxyHeaderHasTenSecondsFromItsFirstByteHoweverItTrickles() throws Exception {
        proxy.start(web().trusted("127.0.0.0/8"));
        RawClient client = connect("web");
        proxy.step(A_WHILE);
        client.send("PROXY TCP4 ");
        proxy.step(A_WHILE);
        client.send("192.0.2.7 ");

        proxy.assertExpiresAfter(HEAD.minus(A_WHILE), () -> errors(ErrorCause.HEADER_TIMEOUT) == 1);
    }

    @Test
    void aTcpSessionWaitsThreeSecondsForAProxyHeader() throws Exception {
        proxy.start(SpecBuilder.bare()
                .proxyProtocolUpstream(
                        ProxyProtocol.V1,
                        "app",
                        proxy.with(new TcpEchoEndpoint()).address())
                .tcp("raw", "app")
                .trusted("127.0.0.0/8")
                .defaultTimeouts());
        connect("raw");

        proxy.assertExpiresAfter(Duration.ofSeconds(3), () -> !hasNothingInFlight());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTlsHandshakeHasTenSecondsFromTheConnectionHoweverItTrickles(boolean wholeHello) throws Exception {
        proxy.start(secure());
        SSLEngine engine = TestAuthority.SHARED.client().createSSLEngine("a.test", 443);
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        RawClient client = connect("secure");
        proxy.step(A_WHILE);
        client.send(Arrays.copyOf(hello.array(), wholeHello ? hello.position() : 20));
        if (wholeHello) {
            assertThat(client.exactly(1)).as("the type of a handshake record").containsExactly(22);
        }

        proxy.assertExpiresAfter(
                HEAD.minus(A_WHILE), () -> sum(listener -> listener.handshakes(HandshakeResult.TIMEOUT)) == 1);
    }

    @Test
    void aRequestWaitsATenthOfASecondForTheStartOfItsBody() throws Exception {
        proxy.start(web());
        deliver(proxy.client(), "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 5\r\n\r\n");

        proxy.assertExpiresAfter(
                Duration.ofMillis(100),
                () -> proxy.server().traffic().endpoints().stream().anyMatch(counters -> counters.begun() > 0));
    }

    @Test
    void anEndpointHasAFifthOfASecondToAskForTheBody() throws Exception {
        proxy.start(web());
        RawClient client =
                proxy.client().head("PUT / HTTP/1.1", "Host: a.test", "Content-Length: 5", "Expect: 100-continue");
        awaitForwarded();

        proxy.stepJustShortOf(Duration.ofMillis(200));
        assertThat(client.isSilent()).isTrue();
        proxy.stepOverLimit();

        assertThat(client.responseHead().status()).isEqualTo(100);
    }

    @Test
    void anUploadHasAMinuteFromItsLastByte() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().send(UPLOAD);
        awaitForwarded();
        proxy.step(A_WHILE);
        deliver(client, "x");

        proxy.assertExpiresAfter(CLIENT_IDLE, this::hasNothingInFlight);

        assertThat(client.response().status()).isEqualTo(408);
    }

    /** At half of the minimum rate, a client is 30 seconds behind after a minute. */
    @ParameterizedTest
    @CsvSource({"1, 29, 32", "50, 58, 62"})
    void anUploadMayFallThirtySecondsBehindAHundredBytesASecond(int bytesPerSecond, int keptSeconds, int cutSeconds)
            throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().send(UPLOAD);
        awaitForwarded();

        int seconds = 0;
        for (; seconds < cutSeconds && !hasNothingInFlight(); seconds++) {
            client.sendAsFarAsTaken(new byte[bytesPerSecond]);
            proxy.step(Duration.ofSeconds(1));
        }

        assertThat(seconds).isGreaterThan(keptSeconds);
        assertThat(hasNothingInFlight()).isTrue();
        assertThat(client.response().status()).isEqualTo(408);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEndpointHasItsTimeForTheFirstByteFromTheEndOfTheRequest(boolean ownTimeout) throws Exception {
        Duration own = Duration.ofMinutes(20);
        proxy.start(ownTimeout ? web().timeouts(ofApplication(own, Duration.ofMinutes(5))) : web());
        RawClient client =
                proxy.client().send("POST /silent-after-body HTTP/1.1\r\nHost: a.test\r\nContent-Length: 4\r\n\r\na=1");
        awaitForwarded();
        proxy.step(A_WHILE);
        deliver(client, "2");

        proxy.assertExpiresAfter(ownTimeout ? own : FIRST_BYTE, this::hasNothingInFlight);

        assertThat(client.response().status()).isEqualTo(504);
    }

    @Test
    void anEndpointThatHoldsUpAnUploadHasItsTimeForTheFirstByte() throws Exception {
        proxy.start(web().expectContinue(NEVER));
        RawClient client = proxy.client()
                .head("PUT /silent HTTP/1.1", "Host: a.test", "Content-Length: 5", "Expect: 100-continue");
        awaitForwarded();

        proxy.assertExpiresAfter(FIRST_BYTE, this::hasNothingInFlight);

        assertThat(client.response().status()).isEqualTo(504);
    }

    @Test
    void anUploadThatIsAlreadyBeingAnsweredMayPauseForAnHour() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().send("POST /parts HTTP/1.1\r\nHost: a.test\r\nContent-Length: 4\r\n\r\na=1");
        client.responseHead();
        assertThat(client.exactText(1)).isEqualTo("a");

        proxy.assertExpiresAfter(SESSION_IDLE, () -> errors(ErrorCause.CLIENT_TIMEOUT) == 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResponseHasItsIdleTimeFromItsLastByte(boolean ownTimeout) throws Exception {
        Duration own = Duration.ofHours(2);
        proxy.start(ownTimeout ? web().timeouts(ofApplication(Duration.ofMinutes(5), own)) : web());
        RawClient client = proxy.client().head("GET /parts HTTP/1.1", "Host: a.test");
        client.responseHead();
        assertThat(client.exactText(1)).isEqualTo("a");
        proxy.step(A_WHILE);
        nextPart.release();
        assertThat(client.exactText(1)).isEqualTo("b");

        proxy.assertExpiresAfter(ownTimeout ? own : SESSION_IDLE, this::hasNothingInFlight);
    }

    @Test
    void aSubrequestHasTheTimeThatItsFilterGivesIt() throws Exception {
        Duration limit = Duration.ofSeconds(7);
        RequestFilter asks = request -> {
            var question = new Subrequest("app", "/silent", List.of(new HttpHeader("Host", "a.test")), true, limit, 0);
            request.ask(question, answer -> resumed -> answer);
            return null;
        };
        proxy.filters(asks).start(web());
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        awaitForwarded();

        proxy.assertExpiresAfter(limit, this::hasNothingInFlight);

        assertThat(client.response().status()).isEqualTo(504);
    }

    @Test
    void aGetMovesToAnotherEndpointAfterTheRetryTimeout() throws Exception {
        Duration limit = Duration.ofMillis(400);
        List<EndpointSpec> endpoints = List.of(
                SpecBuilder.endpoint(endpoint.address(), 100, false),
                SpecBuilder.endpoint(proxy.with(HttpEndpoint.named("other")).address(), 100, false));
        var retrying = new EndpointPolicy(Optional.empty(), 50, Duration.ZERO, Optional.of(limit), SiteSpec.UNKNOWN);
        proxy.start(SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, endpoints).with(retrying))
                .route("*", "/", "app"));
        RawClient client = proxy.client().head("GET /silent HTTP/1.1", "Host: a.test");
        awaitForwarded();

        proxy.assertExpiresAfter(
                limit, () -> proxy.server().traffic().endpoints().stream().allMatch(counters -> counters.begun() > 0));

        assertThat(client.response().text()).isEqualTo("other");
    }

    @Test
    void aGetThatIsResetWaitsASecondForNewsOfAReplacement() throws Exception {
        proxy.start(SpecBuilder.webTo(proxy.with(ResettingEndpoint.start()).address())
                .queue(QueueSpec.DEFAULT));
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();

        proxy.assertExpiresAfter(Duration.ofSeconds(1), this::hasNothingInFlight);

        assertThat(client.response().status()).isEqualTo(502);
    }

    /** The limit is shorter than the real time that {@code passTime} takes, so the timer has looked at the clock. */
    @ParameterizedTest
    @EnumSource(names = {"HTTP", "H2C", "HTTPS", "TCP"})
    void connectingEndsAtTheConnectTimeout(EndpointKind kind) throws Exception {
        proxy.start(kind.spec(proxy.with(SilentAddress.open()).address())
                .queue(SpecBuilder.NO_WAITING)
                .connect(Duration.ofMillis(100)));
        connect(kind == EndpointKind.TCP ? "raw" : "web").head("GET / HTTP/1.1", "Host: a.test");
        proxy.awaitFirstAttempt();

        proxy.passTime(Duration.ofMillis(90));
        assertThat(hasNothingInFlight()).isFalse();
        proxy.advance(Duration.ofMillis(20));

        proxy.awaitNothingInFlight();
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP", "TCP"})
    void anotherEndpointIsTriedIfConnectingTakes150Milliseconds(EndpointKind kind) throws Exception {
        proxy.start(kind.spec(proxy.with(SilentAddress.open()).address(), endpoint.address()));
        RawClient client = connect(kind == EndpointKind.TCP ? "raw" : "web").head("GET / HTTP/1.1", "Host: a.test");
        proxy.awaitFirstAttempt();

        proxy.assertExpiresAfter(
                Duration.ofMillis(150),
                () -> proxy.server().traffic().endpoints().stream().allMatch(counters -> counters.begun() > 0));

        assertThat(client.response().status()).isEqualTo(200);
    }

    @Test
    void requestsWaitThreeSecondsForTheSettingsOfAnHttp2Endpoint() throws Exception {
        StallingEndpoint silent = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webToHttp2(silent.address())
                .queue(SpecBuilder.NO_WAITING)
                .defaultTimeouts());
        // The first request is sent at once, and has the time for the first byte.
        proxy.client().head("GET /first HTTP/1.1", "Host: a.test");
        await().until(() -> silent.requests() > 0);
        deliver(proxy.client(), "GET /second HTTP/1.1\r\nHost: a.test\r\n\r\n");

        proxy.assertExpiresAfter(
                Duration.ofSeconds(3),
                () -> proxy.server().traffic().endpoints().stream()
                        .anyMatch(counters -> counters.begun() > counters.inFlight()));
    }

    @Test
    void aRefusedClientThatIsSilentKeepsItsConnectionForTwoSeconds() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().send("nonsense\r\n\r\n");
        assertThat(client.untilClosed()).startsWith("HTTP/1.1 400 ");

        proxy.assertExpiresAfter(Duration.ofSeconds(2), () -> connections() == 0);
    }

    @Test
    void aRefusedClientThatGoesOnSendingKeepsItsConnectionForFiveSeconds() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().send("nonsense\r\n\r\n");
        assertThat(client.untilClosed()).startsWith("HTTP/1.1 400 ");
        for (int second = 0; second < 4; second++) {
            proxy.step(Duration.ofSeconds(1));
            client.send("more");
        }

        proxy.assertExpiresAfter(Duration.ofSeconds(1), () -> connections() == 0);
    }

    @ParameterizedTest
    @CsvSource({"1, 60", "3600, 3600"})
    void aClientHasItsIdleTimeOrItsPauseToTakeTheLastResponseFromTheKernel(int pauseSeconds, int seconds)
            throws Exception {
        proxy.on(Transport.EPOLL).start(web().tunnelIdle(Duration.ofSeconds(pauseSeconds)));
        RawClient client = proxy.with(RawClient.connect(proxy.web(), 1_024));
        client.head("GET /large HTTP/1.1", "Host: a.test", "Connection: close");
        awaitForwarded();
        proxy.awaitNothingInFlight();

        proxy.assertExpiresAfter(Duration.ofSeconds(seconds), () -> connections() == 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTcpSessionHasItsIdleTimeFromItsLastByte(boolean ownTimeout) throws Exception {
        Duration own = Duration.ofHours(2);
        SpecBuilder spec =
                SpecBuilder.tcpTo(proxy.with(new TcpEchoEndpoint()).address()).defaultTimeouts();
        proxy.start(ownTimeout ? spec.timeouts(ofApplication(Duration.ofMinutes(5), own)) : spec);
        RawClient client = connect("raw");
        assertThat(client.send("a").exactText(1)).isEqualTo("a");
        proxy.step(A_WHILE);
        assertThat(client.send("b").exactText(1)).isEqualTo("b");

        proxy.assertExpiresAfter(ownTimeout ? own : SESSION_IDLE, this::hasNothingInFlight);
    }

    @Test
    void aHalfClosedTcpSessionHasFiveMinutes() throws Exception {
        AcceptingSocket late = proxy.with(AcceptingSocket.start("answers after the end", (socket, number) -> {
            socket.getInputStream().readAllBytes();
            socket.getOutputStream().write('a');
            nextPart.acquireUninterruptibly();
        }));
        proxy.start(SpecBuilder.tcpTo(late.address()).defaultTimeouts());
        assertThat(connect("raw").send("x").halfClose().exactText(1)).isEqualTo("a");

        proxy.assertExpiresAfter(Duration.ofMinutes(5), this::hasNothingInFlight);
    }

    @Test
    void aHalfClosedClientWaitsAMinuteForItsResponse() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client().head("GET /silent HTTP/1.1", "Host: a.test");
        awaitForwarded();
        proxy.step(A_WHILE);
        client.halfClose();

        proxy.assertExpiresAfter(CLIENT_IDLE, () -> connections() == 0);
    }

    @Test
    void aWebSocketHasAnHourFromItsLastByte() throws Exception {
        proxy.start(web());
        RawClient client = proxy.client()
                .head(
                        "GET / HTTP/1.1",
                        "Host: a.test",
                        "Connection: Upgrade",
                        "Upgrade: websocket",
                        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
                        "Sec-WebSocket-Version: 13");
        assertThat(client.responseHead().status()).isEqualTo(101);
        proxy.step(A_WHILE);
        deliver(client, "x");

        proxy.assertExpiresAfter(SESSION_IDLE, () -> errors(ErrorCause.TUNNEL_IDLE) == 1);
    }

    @Test
    void aWebSocketOverHttp2HasAnHourFromTheLastByteOfItsClient() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = StalledTransfersTest.openWebSocket(client);
        client.next(H2Frame.HEADERS, stream);
        proxy.step(A_WHILE);
        client.send(H2Frame.data(stream, false, "x")).stillServes();

        proxy.assertExpiresAfter(SESSION_IDLE, () -> errors(ErrorCause.TUNNEL_IDLE) == 1);
    }

    @Test
    void aWebSocketOverHttp2HasAnHourFromTheLastByteOfItsEndpoint() throws Exception {
        HttpEndpoint pushing = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw(StalledTransfersTest.switchingProtocols(exchange));
            nextPart.acquireUninterruptibly();
            exchange.raw("x");
            exchange.discardUntilClosed();
        }));
        proxy.start(SpecBuilder.webTo(pushing.address()).defaultTimeouts());
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = StalledTransfersTest.openWebSocket(client);
        client.next(H2Frame.HEADERS, stream);
        proxy.step(A_WHILE);
        nextPart.release();
        client.next(H2Frame.DATA, stream);

        proxy.assertExpiresAfter(SESSION_IDLE, () -> errors(ErrorCause.TUNNEL_IDLE) == 1);
    }

    @Test
    void anHttp2ConnectionHasAMinuteFromItsLastResponseWhateverPingsItSends() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web())).stillServes();
        proxy.step(A_WHILE);
        client.fetch("a.test", "/");
        proxy.step(A_WHILE);
        client.stillServes();

        proxy.assertExpiresAfter(CLIENT_IDLE.minus(A_WHILE), () -> connections() == 0);
    }

    @Test
    void anHttp2FrameHasTenSecondsFromItsFirstByteHoweverItTrickles() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web())).stillServes();
        proxy.step(A_WHILE);
        byte[] head = H2Frame.headers(1, true, Hpack.block(H2Client.request("GET", "a.test", "/")))
                .bytes();
        client.raw(Arrays.copyOf(head, 12));
        proxy.step(A_WHILE);
        client.raw(head[12]);

        proxy.assertExpiresAfter(HEAD.minus(A_WHILE), () -> !client.silentFor(Duration.ofMillis(20)));

        assertThat(client.isGoingAway()).isTrue();
    }

    @Test
    void anHttp2DataFrameMayPauseAsLongAsAnUpload() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", "/");
        client.send(H2Frame.data(stream, false, "a=1")).stillServes();
        awaitForwarded();
        client.raw(Arrays.copyOf(H2Frame.data(stream, false, "more").bytes(), 10));

        proxy.stepJustShortOf(CLIENT_IDLE);
        assertThat(hasNothingInFlight()).isFalse();
        proxy.stepOverLimit();

        assertThat(client.ended()).isEqualTo(H2Frame.NO_ERROR);
    }

    @Test
    void anHttp2PrefaceHasTenSecondsHoweverItTrickles() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.silent(proxy.web(), 0)).answeringNothing();
        client.preface().next(H2Frame.WINDOW_UPDATE, 0);
        proxy.step(A_WHILE);
        client.raw((byte) 0);

        proxy.assertExpiresAfter(HEAD.minus(A_WHILE), () -> !client.silentFor(Duration.ofMillis(20)));

        assertThat(client.isGoingAway()).isTrue();
    }

    /** Only a client that has begun to take a large response may pause, as a video player does. */
    @ParameterizedTest
    @CsvSource({
        "/small, 2000, 60",
        "/large, 0, 60",
        "/large, 2000, 3600",
        "/unfinished, 0, 60",
        "/unfinished, 2000, 3600"
    })
    void aDownloadThatItsClientDoesNotTakeIsReset(String path, int windowBytes, int seconds) throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, windowBytes))
                .keepingWindows();
        int stream = client.get("a.test", path);
        client.next(H2Frame.HEADERS, stream);
        for (int taken = 0; taken < windowBytes; ) {
            taken += client.next(H2Frame.DATA, stream).payload().length;
        }
        if (path.equals("/unfinished")) {
            await().until(() -> proxy.server().memory().used(MemoryBudget.Area.SOCKETS) > 0);
        } else {
            proxy.awaitNothingInFlight();
        }
        client.stillServes();

        proxy.assertExpiresAfter(Duration.ofSeconds(seconds), () -> !client.silentFor(Duration.ofMillis(20)));

        assertThat(client.next(H2Frame.RST_STREAM, stream).errorCode()).isEqualTo(H2Frame.CANCEL);
    }

    @Test
    void aClientThatTakesTheEndOfItsResponseByteByByteHasThirtySeconds() throws Exception {
        proxy.start(web());
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 0))
                .keepingWindows();
        int stream = client.get("a.test", "/small");
        client.next(H2Frame.HEADERS, stream);
        proxy.awaitNothingInFlight();

        int seconds = 0;
        while (seconds < 40
                && client.send(H2Frame.windowUpdate(stream, 1)).nextOf(stream).is(H2Frame.DATA)) {
            proxy.step(Duration.ofSeconds(1));
            seconds++;
        }

        assertThat(seconds).isBetween(30, 33);
    }

    @ParameterizedTest
    @CsvSource({"1, 30", "2, 120"})
    void aUdpFlowIsKeptLongerAfterItsSecondRequest(int requests, int seconds) throws Exception {
        proxy.start(SpecBuilder.udpTo(proxy.with(new UdpEndpoint()).address()).defaultTimeouts());
        UdpClient client = proxy.with(new UdpClient(proxy.address("udp")));
        for (int i = 0; i < requests; i++) {
            proxy.step(A_WHILE);
            client.ask("hello");
        }

        proxy.assertExpiresAfter(Duration.ofSeconds(seconds), () -> connections() == 0);
    }

    @Test
    void aDatagramOfTheEndpointKeepsAUdpFlow() throws Exception {
        UdpEndpoint streaming = proxy.with(new UdpEndpoint());
        proxy.start(SpecBuilder.udpTo(streaming.address()));
        UdpClient client = proxy.with(new UdpClient(proxy.address("udp")));
        client.ask("subscribe");
        proxy.step(A_WHILE);
        streaming.push("news", "subscribe");
        assertThat(client.receive()).isEqualTo("news");

        proxy.assertExpiresAfter(Duration.ofSeconds(30), () -> connections() == 0);
    }

    @ParameterizedTest
    @CsvSource({"990, 30", "1010, 120"})
    void aUdpFlowWithoutAnswersIsKeptLongerAfterItsFirstSecond(int apartMillis, int seconds) throws Exception {
        UdpEndpoint silent = proxy.with(new UdpEndpoint()).silent();
        proxy.start(SpecBuilder.udpTo(silent.address()));
        UdpClient client = proxy.with(new UdpClient(proxy.address("udp")));
        client.send("first");
        await().until(() -> silent.got("first"));
        proxy.step(Duration.ofMillis(apartMillis));
        client.send("second");
        await().until(() -> silent.got("second"));

        proxy.assertExpiresAfter(Duration.ofSeconds(seconds), () -> connections() == 0);
    }

    @Test
    void aUdpFlowStaysWithARemovedEndpointForTwoSecondsOfSilence() throws Exception {
        UdpEndpoint old = proxy.with(new UdpEndpoint());
        UdpEndpoint next = proxy.with(new UdpEndpoint());
        proxy.start(SpecBuilder.udpTo(old.address()));
        UdpClient client = proxy.with(new UdpClient(proxy.address("udp")));
        client.ask("before");
        proxy.swap(SpecBuilder.udpTo(next.address()));

        proxy.stepJustShortOf(Duration.ofSeconds(2));
        client.ask("in time");
        proxy.stepJustShortOf(Duration.ofSeconds(2));
        proxy.stepOverLimit();
        client.ask("late");

        assertThat(old.got("in time")).isTrue();
        assertThat(next.got("late")).isTrue();
        // The flow would outlast the check of the fixture.
        proxy.step(SESSION_IDLE);
    }
}
