package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Draining: takes no new work, and finishes current work within a time limit. */
class DrainTest {

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CountDownLatch answer = new CountDownLatch(1);
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
        switch (exchange.target()) {
            case "/slow" -> {
                awaitAnswer();
                exchange.send(200, "done");
            }
            case "/halves" -> {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ndo");
                awaitAnswer();
                exchange.raw("ne");
            }
            default -> exchange.send(200, "done");
        }
    }));

    private void awaitAnswer() throws IOException {
        try {
            answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    private CompletableFuture<Boolean> drain(Duration limit) {
        return CompletableFuture.supplyAsync(() -> proxy.server().drain(limit, true));
    }

    private CompletableFuture<Boolean> drainWithoutHurry() {
        return CompletableFuture.supplyAsync(() -> proxy.server().drain(NEVER, false));
    }

    /** Time has to pass, because the proxy waits a moment for clients to close their ends. */
    private void assertEnds(CompletableFuture<Boolean> drained) throws Exception {
        proxy.runClock();
        assertThat(drained.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    private RawClient slowRequest() throws IOException {
        RawClient client = proxy.client();
        client.head("GET /slow HTTP/1.1", "Host: a.test");
        await().until(() -> endpoint.requests() == 1);
        return client;
    }

    private void awaitRefused(InetSocketAddress address) {
        await().untilAsserted(() ->
                assertThatThrownBy(() -> RawClient.connect(address).close()).isInstanceOf(UncheckedIOException.class));
    }

    @Test
    void aProxyWithNothingInFlightIsDrainedAtOnce() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        assertThat(drain(NEVER).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    @Test
    void whatIsInFlightEndsAndNothingNewIsAccepted() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        RawClient client = slowRequest();

        CompletableFuture<Boolean> drained = drain(NEVER);

        awaitRefused(address);
        assertThat(drained).isNotDone();
        answer.countDown();
        RawResponse response = client.response();
        assertThat(response.text()).isEqualTo("done");
        assertThat(response.head().lists("Connection", "close")).isTrue();
        assertThat(client.closedWithin(PROMPTLY)).isTrue();
        assertEnds(drained);
    }

    @Test
    void anIdleConnectionIsClosed() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient idle = proxy.client();
        assertThat(idle.get("a.test", "/").status()).isEqualTo(200);

        CompletableFuture<Boolean> drained = drain(NEVER);

        assertThat(idle.closedWithin(PROMPTLY)).isTrue();
        assertEnds(drained);
    }

    @Test
    void aRequestThatWasOnItsWayOnAKeptConnectionIsAnsweredUnlessTheProxyIsInAHurry() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        RawClient kept = proxy.client();
        assertThat(kept.get("a.test", "/").status()).isEqualTo(200);

        CompletableFuture<Boolean> drained = drainWithoutHurry();
        awaitRefused(address);

        RawResponse last = kept.get("a.test", "/");
        assertThat(last.text()).isEqualTo("done");
        assertThat(last.head().lists("Connection", "close")).isTrue();
        assertEnds(drained);
    }

    @Test
    void aResponseThatBeganBeforeTheEndMayBeFollowedByOneMoreRequest() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        RawClient kept = proxy.client();
        kept.head("GET /halves HTTP/1.1", "Host: a.test");
        assertThat(kept.responseHead().lists("Connection", "close")).isFalse();

        CompletableFuture<Boolean> drained = drainWithoutHurry();
        awaitRefused(address);
        answer.countDown();

        assertThat(kept.exactText(4)).isEqualTo("done");
        assertThat(kept.get("a.test", "/").head().lists("Connection", "close")).isTrue();
        assertEnds(drained);
    }

    @Test
    void aKeptConnectionWithoutAnotherRequestIsClosedAfterAWhile() throws Exception {
        proxy.drainGracePeriod(Duration.ofMillis(100)).start(SpecBuilder.webTo(endpoint.address()));
        RawClient quiet = proxy.client();
        assertThat(quiet.get("a.test", "/").status()).isEqualTo(200);

        CompletableFuture<Boolean> drained = drainWithoutHurry();

        assertEnds(drained);
        assertThat(quiet.closedWithin(PROMPTLY)).isTrue();
    }

    private CompletableFuture<Boolean> beginToDrain() {
        CompletableFuture<Boolean> drained = drainWithoutHurry();
        await().until(() -> proxy.server().boundListeners().isEmpty());
        return drained;
    }

    private long connections() {
        return proxy.server().traffic().listeners().stream()
                .mapToLong(ListenerCounters::connections)
                .sum();
    }

    @ParameterizedTest
    @ValueSource(strings = {"kept", "new", "TLS", "trusted"})
    void aQuietConnectionHasTwoSecondsForARequest(String kind) throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .https("secure", SpecBuilder.anyPort())
                .certificates(TestAuthority.SHARED.ec("a.test"))
                .trusted(kind.equals("trusted") ? "127.0.0.0/8" : "192.0.2.0/24"));
        RawClient quiet = proxy.with(RawClient.connect(proxy.address(kind.equals("TLS") ? "secure" : "web")));
        if (kind.equals("kept")) {
            quiet.get("a.test", "/");
        }
        await().until(() -> connections() == 1);
        CompletableFuture<Boolean> drained = beginToDrain();

        proxy.assertExpiresAfter(Duration.ofSeconds(2), () -> !quiet.isSilent());

        assertEnds(drained);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBrowserHasTwoSecondsForARequestAndOneMoreToConfirmTheEnd(boolean used) throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client browser = proxy.with(H2Client.connect(proxy.web()));
        if (used) {
            browser.fetch("a.test", "/", "user-agent: Mozilla/5.0");
        }
        browser.stillServes().answeringNothing();
        CompletableFuture<Boolean> drained = beginToDrain();

        proxy.assertExpiresAfter(Duration.ofSeconds(2), () -> !browser.silentFor(Duration.ofMillis(20)));
        assertThat(browser.next(H2Frame.GOAWAY, 0).number()).isEqualTo(Integer.MAX_VALUE);
        browser.next(H2Frame.PING, 0);
        proxy.assertExpiresAfter(Duration.ofSeconds(1), () -> !browser.silentFor(Duration.ofMillis(20)));
        assertThat(browser.next(H2Frame.GOAWAY, 0).number()).isEqualTo(used ? 1 : 0);

        browser.close();
        assertEnds(drained);
    }

    @Test
    void aBrowserIsAskedToLeaveWhileItWaitsForAResponse() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        H2Client kept = proxy.with(H2Client.connect(address));
        assertThat(kept.fetch("a.test", "/", "user-agent: Mozilla/5.0").text()).isEqualTo("done");

        CompletableFuture<Boolean> drained = drainWithoutHurry();
        awaitRefused(address);
        int stream = kept.get("a.test", "/slow");

        proxy.passTime(Duration.ofMillis(600));
        assertThat(kept.silentFor(Duration.ofMillis(20))).isTrue();
        answer.countDown();
        assertThat(kept.next().is(H2Frame.GOAWAY)).isTrue();
        assertThat(kept.response(stream).text()).isEqualTo("done");
        assertThat(kept.ended()).isEqualTo(H2Frame.NO_ERROR);
        kept.close();
        assertEnds(drained);
    }

    @Test
    void anotherClientOfHttp2IsAskedToLeaveBeforeItsNextRequest() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        H2Client kept = proxy.with(H2Client.connect(proxy.web()));
        assertThat(kept.fetch("a.test", "/", "user-agent: Java-http-client/17").text())
                .isEqualTo("done");

        CompletableFuture<Boolean> drained = drainWithoutHurry();

        assertThat(kept.ended()).isEqualTo(H2Frame.NO_ERROR);
        kept.close();
        assertEnds(drained);
    }

    /** A client sends every request again that the last GOAWAY does not include. */
    @Test
    void aStreamThatCrossesTheFirstGoAwayIsAnsweredAndIncludedInTheLastOne() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        H2Client kept = proxy.with(H2Client.connect(proxy.web()));
        assertThat(kept.fetch("a.test", "/", "user-agent: Java-http-client/17").text())
                .isEqualTo("done");
        kept.answeringNothing();
        CompletableFuture<Boolean> drained = drainWithoutHurry();
        assertThat(kept.next(H2Frame.GOAWAY, 0).number()).isEqualTo(Integer.MAX_VALUE);
        H2Frame ping = kept.next(H2Frame.PING, 0);
        proxy.passTime(Duration.ZERO);

        int crossing = kept.get("a.test", "/");
        assertThat(kept.response(crossing).text()).isEqualTo("done");
        kept.send(H2Frame.of(H2Frame.PING, H2Frame.ACK, 0, ping.payload()));

        assertThat(kept.next(H2Frame.GOAWAY, 0).number()).isEqualTo(crossing);
        kept.close();
        assertEnds(drained);
    }

    @Test
    void aStreamThatCrossesTheLastGoAwayIsNotForwarded() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        H2Client kept = proxy.with(H2Client.connect(proxy.web()));
        int slow = kept.get("a.test", "/slow", "user-agent: Java-http-client/17");
        await().until(() -> endpoint.requests() == 1);
        CompletableFuture<Boolean> drained = drainWithoutHurry();
        kept.next(H2Frame.GOAWAY, 0);
        assertThat(kept.next(H2Frame.GOAWAY, 0).number()).isEqualTo(slow);
        kept.next(H2Frame.PING, 0);

        kept.get("a.test", "/slow");
        kept.stillServes();

        assertThat(proxy.server().activeExchanges()).isOne();
        answer.countDown();
        assertThat(kept.response(slow).text()).isEqualTo("done");
        kept.close();
        assertEnds(drained);
    }

    @Test
    void aBrowserIsAskedToLeaveAfterAWhileEvenIfItGetsNoResponse() throws Exception {
        proxy.drainGracePeriod(Duration.ofMillis(100)).start(SpecBuilder.webTo(endpoint.address()));
        H2Client waiting = proxy.with(H2Client.connect(proxy.web()));
        int stream = waiting.get("a.test", "/slow", "user-agent: Mozilla/5.0");
        await().until(() -> endpoint.requests() == 1);

        CompletableFuture<Boolean> drained = drainWithoutHurry();

        await().until(() -> proxy.server().boundListeners().isEmpty());
        proxy.passTime(Duration.ofMillis(200));
        assertThat(waiting.next(H2Frame.GOAWAY, 0).errorCode()).isEqualTo(H2Frame.NO_ERROR);
        answer.countDown();
        assertThat(waiting.response(stream).text()).isEqualTo("done");
        waiting.close();
        assertEnds(drained);
    }

    @Test
    void whatDoesNotEndInTimeIsReported() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        slowRequest();
        long start = System.nanoTime();

        assertThat(drain(Duration.ofMillis(500)).get(PROMPTLY.toMillis(), TimeUnit.MILLISECONDS))
                .isFalse();

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(500));
        answer.countDown();
    }

    @Test
    void aStopFirstWaitsForTheRequestsInFlightButNotForLaterOnes() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient early = proxy.client().head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 2");
        await().until(() -> proxy.server().activeExchanges() == 1);

        assertThat(proxy.server().awaitRequestsInFlight(Duration.ZERO)).isFalse();

        slowRequest();
        assertThat(early.send("hi").response().text()).isEqualTo("done");
        assertThat(proxy.server().awaitRequestsInFlight(PROMPTLY)).isTrue();
        answer.countDown();
    }

    @ParameterizedTest
    @CsvSource({"GET, true", "POST, false"})
    void aStopGivesUpALateRequestOnlyIfTheClientMayRepeatIt(String method, boolean mayEnd) throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        assertThat(proxy.server().awaitRequestsInFlight(Duration.ZERO)).isTrue();
        proxy.client().head(method + " /slow HTTP/1.1", "Host: a.test", "Content-Length: 0");
        await().until(() -> endpoint.requests() == 1);

        assertThat(proxy.server().drainRequests(Duration.ZERO, Duration.ZERO)).isEqualTo(mayEnd);
        answer.countDown();
    }

    @Test
    void aStopWaitsBeyondItsGracePeriodForALateRequestThatIsNotSafeToRepeat() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        assertThat(proxy.server().awaitRequestsInFlight(Duration.ZERO)).isTrue();
        RawClient late = proxy.client().head("POST /slow HTTP/1.1", "Host: a.test", "Content-Length: 0");
        await().until(() -> endpoint.requests() == 1);

        CompletableFuture<Boolean> drained =
                CompletableFuture.supplyAsync(() -> proxy.server().drainRequests(Duration.ZERO, NEVER));

        awaitRefused(address);
        await().until(() -> proxy.server().boundListeners().isEmpty());
        proxy.passTime(Duration.ZERO);
        assertThat(drained).isNotDone();
        answer.countDown();
        assertThat(late.response().text()).isEqualTo("done");
        assertEnds(drained);
    }

    @Test
    void aDrainIsNotOverWhileAKeptConnectionMayStillBringARequest() throws Exception {
        proxy.drainGracePeriod(NEVER).start(SpecBuilder.webTo(endpoint.address()));
        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(200);
        proxy.awaitNothingInFlight();

        assertThat(proxy.server().drain(Duration.ZERO, false)).isFalse();
    }

    @Test
    void aTcpSessionMayEndInItsOwnTime() throws Exception {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.tcpTo(echo.address()));
        InetSocketAddress address = proxy.address("raw");
        RawClient client = proxy.with(RawClient.connect(address)).send("x");
        assertThat(client.exactText(1)).isEqualTo("x");

        CompletableFuture<Boolean> drained = drain(NEVER);

        awaitRefused(address);
        client.send("still");
        assertThat(client.exactText(5)).isEqualTo("still");
        assertThat(drained).isNotDone();
        client.close();
        assertEnds(drained);
    }

    @Test
    void pipelinedRequestsOfAConnectionEndWithTheOneInFlight() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        InetSocketAddress address = proxy.web();
        RawClient client = slowRequest();
        CompletableFuture<Boolean> drained = drain(NEVER);
        awaitRefused(address);
        answer.countDown();

        assertThat(client.response().text()).isEqualTo("done");

        assertEnds(drained);
        assertThat(proxy.server().activeExchanges()).isZero();
    }

    /**
     * Starts an https port and an http port for the same application.
     *
     * @param patience for connections without a request
     */
    private void startBoth(Duration patience) {
        proxy.drainGracePeriod(patience)
                .start(SpecBuilder.webTo(endpoint.address())
                        .https("secure", SpecBuilder.anyPort())
                        .certificates(TestAuthority.SHARED.ec("a.test"))
                        .route("secure", "*", "/", "app"));
    }

    @Test
    void whoConnectedBeforeTheEndGetsAnAnswerToTheFirstRequest() throws Exception {
        startBoth(NEVER);
        InetSocketAddress address = proxy.web();
        InetSocketAddress https = proxy.address("secure");
        RawClient secure = proxy.with(TlsClient.asking("a.test").connect(https));
        Socket shaking = proxy.with(new Socket(https.getAddress(), https.getPort()));
        RawClient clear = proxy.client();
        H2Client http2 = proxy.with(H2Client.silent(address, 0));

        CompletableFuture<Boolean> drained = drain(NEVER);
        awaitRefused(address);

        RawClient late = proxy.with(TlsClient.asking("a.test").over(shaking));
        assertThat(late.get("a.test", "/").text()).isEqualTo("done");
        assertThat(clear.get("a.test", "/").text()).isEqualTo("done");
        assertThat(secure.get("a.test", "/").text()).isEqualTo("done");
        assertThat(http2.preface().send(H2Frame.settings()).fetch("a.test", "/").text())
                .isEqualTo("done");
        assertEnds(drained);
    }

    @Test
    @Tag(Part.SLOW)
    void aStopUnderSteadyNewConnectionsAnswersAllThatWereMade() throws Exception {
        startBoth(NEVER);
        InetSocketAddress clear = proxy.web();
        InetSocketAddress secure = proxy.address("secure");
        List<CompletableFuture<String>> clients = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            clients.add(CompletableFuture.supplyAsync(
                    () -> connectUntilRefused(clear, RawClient::over), command -> new Thread(command).start()));
            clients.add(CompletableFuture.supplyAsync(
                    () -> connectUntilRefused(secure, TlsClient.asking("a.test")::over),
                    command -> new Thread(command).start()));
        }
        await().until(() -> endpoint.requests() > 50);

        assertThat(drain(NEVER).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();

        for (CompletableFuture<String> client : clients) {
            assertThat(client.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isEqualTo("refused");
        }
    }

    /** Makes a client of an open connection. */
    private interface Begin {
        RawClient over(Socket connected) throws IOException;
    }

    /** Sends one request on each new connection. Returns what happened to a request, or that connections are refused. */
    private static String connectUntilRefused(InetSocketAddress address, Begin begin) {
        while (true) {
            Socket socket;
            try {
                socket = new Socket(address.getAddress(), address.getPort());
            } catch (IOException refused) {
                return "refused";
            }
            try (RawClient client = begin.over(socket)) {
                int status = client.get("a.test", "/").status();
                if (status != 200) {
                    return "status " + status;
                }
            } catch (IOException lost) {
                return lost.toString();
            }
        }
    }

    @Test
    void aConnectionThatNobodyUsesDoesNotHoldUpTheEnd() throws Exception {
        startBoth(Duration.ofMillis(100));
        RawClient clear = proxy.client();
        RawClient secure = proxy.with(RawClient.connect(proxy.address("secure")));

        CompletableFuture<Boolean> drained = drain(NEVER);

        assertEnds(drained);
        assertThat(clear.closedWithin(PROMPTLY)).isTrue();
        assertThat(secure.closedWithin(PROMPTLY)).isTrue();
    }
}
