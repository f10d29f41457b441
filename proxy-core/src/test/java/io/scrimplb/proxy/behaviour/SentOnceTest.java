package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.H2EndpointExchange;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A request that is not safe to repeat is never sent twice. These are all the events after which the proxy might send a
 * request again. Each one happens to the first arrival of a request, and any endpoint would answer a second one.
 */
final class SentOnceTest {
    private static final String TARGET = "/order";
    private static final int OK = 200;

    /** The status of an answer to the first arrival that comes after a long time. */
    private static final int LATE = 202;

    private static final Duration LIMIT = Duration.ofSeconds(10);

    private static final Request GET = new Request("GET", "", true);
    private static final Request PUT = new Request("PUT", "hello", true);
    private static final Request POST = new Request("POST", "hello", false);
    private static final Request EMPTY_POST = new Request("POST", "", false);

    /** The kinds alternate, because the proxy reuses the state of a request for the next one. */
    private static final List<Request> REQUESTS = List.of(GET, POST, PUT, EMPTY_POST);

    private record Request(String method, String body, boolean repeatable) {
        @Override
        public String toString() {
            return method + " " + body;
        }
    }

    /** Which requests are sent again. */
    enum Again {
        NONE,
        REPEATABLE,
        /** The endpoint has declared that it did not process the request. */
        ALL
    }

    /** How the proxy reaches its two endpoints. */
    enum Link {
        NEW_CONNECTION,
        POOLED_CONNECTION,
        TUNNEL,
        HTTP2,
        /** Each endpoint is the only one of a child load balancer. */
        BEHIND_CHILD,
        /** The endpoints play child load balancers. */
        AS_CHILD
    }

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final List<String> arrivals = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Boolean> release = new CompletableFuture<>();
    private EndpointPolicy policy = policy(Optional.empty(), EndpointPolicy.Reuse.ALWAYS);
    private Duration firstByte = NEVER;
    private volatile int failingArrivals = 1;
    private int applications;

    @AfterEach
    void releaseEndpoints() {
        release.complete(true);
    }

    static Stream<Arguments> http1Events() {
        HttpEndpoint.Handler close = EndpointExchange::closeAfterwards;
        HttpEndpoint.Handler reset = EndpointExchange::reset;
        String interim = "HTTP/1.1 103 Early Hints\r\n\r\n";
        return Stream.of(
                argumentSet("a close", Link.NEW_CONNECTION, close, Again.REPEATABLE, 502),
                argumentSet("a reset", Link.NEW_CONNECTION, reset, Again.REPEATABLE, 502),
                argumentSet("a close of a pooled connection", Link.POOLED_CONNECTION, close, Again.REPEATABLE, 502),
                argumentSet("a reset of a pooled connection", Link.POOLED_CONNECTION, reset, Again.REPEATABLE, 502),
                argumentSet("a reset behind a tunnel", Link.TUNNEL, reset, Again.REPEATABLE, 502),
                argumentSet("a reset behind a child", Link.BEHIND_CHILD, reset, Again.REPEATABLE, 502),
                argumentSet("half a head", Link.NEW_CONNECTION, closeAfter("HTTP/1.1 200"), Again.NONE, 502),
                argumentSet("an invalid head", Link.NEW_CONNECTION, closeAfter("what?\r\n\r\n"), Again.NONE, 502),
                argumentSet("an interim response", Link.NEW_CONNECTION, closeAfter(interim), Again.NONE, 502),
                argumentSet("status 408", Link.POOLED_CONNECTION, closeAfter(head(408)), Again.NONE, 408),
                argumentSet("status 503", Link.NEW_CONNECTION, closeAfter(head(503)), Again.NONE, 503),
                argumentSet("an error of a child", Link.AS_CHILD, closeAfter(head(502)), Again.NONE, 502),
                argumentSet("declined as untouched", Link.AS_CHILD, decline(503, "untouched"), Again.ALL, 503),
                argumentSet("declined for now", Link.AS_CHILD, decline(503, "for-now"), Again.ALL, 503),
                argumentSet("declined as unanswered", Link.AS_CHILD, decline(502, "unanswered"), Again.REPEATABLE, 502),
                argumentSet("declined for another reason", Link.AS_CHILD, decline(503, "other"), Again.NONE, 503),
                argumentSet("declined with a success", Link.AS_CHILD, decline(201, "untouched"), Again.NONE, 201),
                argumentSet(
                        "declined after an interim response",
                        Link.AS_CHILD,
                        closeAfter(interim + head(503, "Scrimp-Declined: untouched\r\n")),
                        Again.NONE,
                        503),
                argumentSet(
                        "declined by an application", Link.NEW_CONNECTION, decline(503, "untouched"), Again.NONE, 503),
                argumentSet(
                        "declined by a child's application",
                        Link.BEHIND_CHILD,
                        decline(503, "untouched"),
                        Again.NONE,
                        503));
    }

    @ParameterizedTest(name = "{argumentSetName}")
    @MethodSource("http1Events")
    void aRequestIsSentAgainOnlyIfThatIsSafe(Link link, HttpEndpoint.Handler event, Again again, int status)
            throws IOException {
        List<EndpointSpec> endpoints = List.of(http1(link, event), http1(link, event));

        for (Request request : REQUESTS) {
            assertOutcome(send(request, link, endpoints), request, again, status);
        }
    }

    static Stream<Arguments> http2Events() {
        H2Endpoint.Handler close = H2EndpointExchange::closeConnection;
        H2Endpoint.Handler goAwayBefore = exchange -> exchange.goAway(0, H2Frame.NO_ERROR);
        H2Endpoint.Handler goAwayAfter = exchange -> {
            exchange.goAway(exchange.stream(), H2Frame.INTERNAL_ERROR);
            exchange.closeConnection();
        };
        return Stream.of(
                argumentSet("a close", close, Again.REPEATABLE),
                argumentSet("INTERNAL_ERROR", reset(H2Frame.INTERNAL_ERROR), Again.REPEATABLE),
                argumentSet("CANCEL", reset(H2Frame.CANCEL), Again.REPEATABLE),
                argumentSet("NO_ERROR", reset(H2Frame.NO_ERROR), Again.REPEATABLE),
                argumentSet("REFUSED_STREAM", reset(H2Frame.REFUSED_STREAM), Again.ALL),
                argumentSet("a late REFUSED_STREAM", afterInterim(reset(H2Frame.REFUSED_STREAM)), Again.NONE),
                argumentSet("a GOAWAY that includes the stream", goAwayAfter, Again.REPEATABLE),
                argumentSet("a GOAWAY that excludes the stream", goAwayBefore, Again.ALL),
                argumentSet("a late GOAWAY that excludes the stream", afterInterim(goAwayBefore), Again.NONE));
    }

    @ParameterizedTest(name = "{argumentSetName}")
    @MethodSource("http2Events")
    void aStreamIsSentAgainOnlyIfThatIsSafe(H2Endpoint.Handler event, Again again) throws IOException {
        List<EndpointSpec> endpoints = List.of(http2(event), http2(event));

        for (Request request : REQUESTS) {
            assertOutcome(send(request, Link.HTTP2, endpoints), request, again, 502);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NEW_CONNECTION", "HTTP2", "BEHIND_CHILD"})
    void onlyARepeatableRequestLeavesAnEndpointThatIsSilentForTheRetryTimeout(Link link) throws IOException {
        policy = policy(Optional.of(LIMIT), EndpointPolicy.Reuse.ALWAYS);
        List<EndpointSpec> endpoints = List.of(silent(link), silent(link));

        for (Request request : REQUESTS) {
            release = new CompletableFuture<>();
            RawClient client = send(request, link, endpoints);
            await().until(() -> !arrivals.isEmpty());
            proxy.passTime(LIMIT.plusSeconds(1));
            release.complete(true);

            assertOutcome(client, request, Again.REPEATABLE, LATE);
        }
    }

    @Test
    void noRequestIsSentAgainAfterTheResponseTimeout() throws IOException {
        firstByte = Duration.ofMillis(100);
        List<EndpointSpec> endpoints = List.of(silent(Link.NEW_CONNECTION), silent(Link.NEW_CONNECTION));

        for (Request request : REQUESTS) {
            RawClient client = send(request, Link.NEW_CONNECTION, endpoints);
            await().until(() -> !arrivals.isEmpty());
            proxy.advanceUntil(() -> proxy.server().activeExchanges() == 0);

            assertOutcome(client, request, Again.NONE, 504);
        }
    }

    @Test
    void aRequestStaysAtAnEndpointThatIsReplacedMeanwhile() throws IOException {
        RawClient client = send(POST, Link.NEW_CONNECTION, List.of(silent(Link.NEW_CONNECTION)));
        await().until(() -> !arrivals.isEmpty());

        proxy.swap(spec(Link.NEW_CONNECTION, List.of(silent(Link.NEW_CONNECTION))));
        proxy.passTime(LIMIT);
        release.complete(true);

        assertOutcome(client, POST, Again.NONE, LATE);
    }

    /** The late response of an endpoint that was given up could otherwise reach another client. */
    @Test
    void theRetryTimeoutClosesEachConnectionThatItGivesUpAndStopsAtTheThirdEndpoint() throws IOException {
        policy = policy(Optional.of(LIMIT), EndpointPolicy.Reuse.ALWAYS);
        failingArrivals = Integer.MAX_VALUE;
        AtomicInteger closed = new AtomicInteger();
        HttpEndpoint.Handler event = exchange -> closed.addAndGet(exchange.connectionEnded() ? 1 : 0);
        List<EndpointSpec> endpoints = Stream.generate(() -> http1(Link.NEW_CONNECTION, event))
                .limit(4)
                .toList();
        send(GET, Link.NEW_CONNECTION, endpoints);

        for (int sent = 1; sent <= 3; sent++) {
            int expected = sent;
            await().until(() -> arrivals.size() == expected && closed.get() == expected - 1);
            proxy.passTime(LIMIT.plusSeconds(1));
        }

        assertThat(proxy.server().activeExchanges()).isOne();
        assertThat(proxy.server().traffic().endpoints())
                .filteredOn(endpoint -> endpoint.begun() > 0)
                .hasSize(3);
    }

    /** The proxy keeps only the start of a large body, and must not send that as the whole request. */
    @ParameterizedTest
    @CsvSource({"16384, REPEATABLE", "16385, NONE"})
    void aRepeatableRequestIsSentAgainOnlyIfItsWholeBodyIsKept(int bytes, Again again) throws IOException {
        Request put = new Request("PUT", "x".repeat(bytes), true);
        HttpEndpoint.Handler reset = EndpointExchange::reset;
        List<EndpointSpec> endpoints = List.of(http1(Link.NEW_CONNECTION, reset), http1(Link.NEW_CONNECTION, reset));
        proxy.start(spec(Link.NEW_CONNECTION, endpoints));
        RawClient client =
                proxy.client().head("PUT " + TARGET + " HTTP/1.1", "Host: a.test", "Content-Length: " + bytes);
        // What arrives together with the head is always kept.
        proxy.advanceUntilForwarded();

        assertOutcome(client.send(put.body()), put, again, 502);
    }

    @Test
    void aGrpcCallThatAnEndpointRefusesIsSentAgain() throws IOException {
        proxy.start(spec(Link.HTTP2, List.of(http2(reset(H2Frame.REFUSED_STREAM)))));

        assertThat(grpcCall().status()).isEqualTo(OK);
        assertThat(arrivals).containsExactly("POST hello", "POST hello");
    }

    /** REFUSED_STREAM would make the client repeat the request. */
    @ParameterizedTest
    @CsvSource({H2Frame.REFUSED_STREAM + ", true", H2Frame.INTERNAL_ERROR + ", false"})
    void aGrpcClientIsNotToldThatAProcessedRequestWasRefused(int code, boolean afterInterim) throws IOException {
        H2Endpoint.Handler event = afterInterim ? afterInterim(reset(code)) : reset(code);
        proxy.start(spec(Link.HTTP2, List.of(http2(event), http2(event))));

        assertThat(grpcCall().reset()).isEqualTo(H2Frame.INTERNAL_ERROR);
        assertThat(arrivals).containsExactly("POST hello");
    }

    private H2Client.Response grpcCall() throws IOException {
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", TARGET, "content-type: application/grpc");
        return client.send(H2Frame.data(stream, true, "hello")).response(stream);
    }

    /** The client would repeat a request that the GOAWAY does not include. */
    @Test
    void aGoAwayForAnErrorIncludesTheRequestsThatWereForwarded() throws IOException {
        proxy.start(spec(Link.NEW_CONNECTION, List.of(silent(Link.NEW_CONNECTION))));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", TARGET);
        client.send(H2Frame.data(stream, true, "hello"));
        await().until(() -> !arrivals.isEmpty());

        client.send(H2Frame.windowUpdate(0, 0));

        assertThat(client.next(H2Frame.GOAWAY, 0).number()).isEqualTo(stream);
    }

    @Test
    void aChildWhoseEndpointRefusesConnectionsHandsEveryRequestBack() throws IOException {
        EndpointSpec broken = asChild(child(proxy.with(RefusingAddress.open()).address()));
        EndpointSpec working = http1(Link.BEHIND_CHILD, exchange -> exchange.send(OK, ""));

        for (Request request : REQUESTS) {
            assertOutcome(send(request, Link.BEHIND_CHILD, List.of(broken, working)), request, Again.NONE, OK);
            assertOutcome(send(request, Link.BEHIND_CHILD, List.of(working, broken)), request, Again.NONE, OK);
        }
    }

    @Test
    void aRequestWaitsForAnOnlyChildThatExpectsAnEndpointSoon() throws IOException {
        List<EndpointSpec> child = List.of(http1(Link.AS_CHILD, decline(503, "for-now")));

        assertOutcome(send(POST, Link.AS_CHILD, child), POST, Again.ALL, OK);
    }

    /** The request itself may be what crashes them. */
    @ParameterizedTest
    @EnumSource(names = {"NEW_CONNECTION", "AS_CHILD"})
    void aRepeatableRequestReachesAtMostThreeEndpoints(Link link) throws IOException {
        failingArrivals = Integer.MAX_VALUE;
        HttpEndpoint.Handler event = link == Link.AS_CHILD ? decline(502, "unanswered") : EndpointExchange::reset;
        List<EndpointSpec> endpoints =
                Stream.generate(() -> http1(link, event)).limit(5).toList();

        assertThat(send(GET, link, endpoints).response().status()).isEqualTo(502);
        assertThat(arrivals).hasSize(3);
    }

    /** An application that stops may close a pooled connection just as a request is sent on it. */
    @Test
    void aRequestThatCouldNotBeSentAgainAvoidsPooledConnectionsIfThePolicySaysSo() throws IOException {
        policy = policy(Optional.empty(), EndpointPolicy.Reuse.IF_REPEATABLE);
        EndpointSpec endpoint = http1(Link.POOLED_CONNECTION, exchange -> {
            if (exchange.number() > 1) {
                exchange.closeAfterwards();
            } else {
                exchange.send(OK, "");
            }
        });

        for (Request request : List.of(GET, POST, EMPTY_POST)) {
            assertOutcome(send(request, Link.POOLED_CONNECTION, List.of(endpoint)), request, Again.REPEATABLE, OK);
        }
    }

    @Test
    void onlyTheWinnerOfTwoConnectionAttemptsGetsTheRequest() throws IOException {
        SSLContext tls = TestAuthority.SHARED.server(TestAuthority.SHARED.ec("127.0.0.1"));
        AtomicInteger connections = new AtomicInteger();
        CompletableFuture<Boolean> loserEnded = new CompletableFuture<>();
        AcceptingSocket.ConnectionHandler handler = (socket, number) -> {
            SSLSocket secure = (SSLSocket) tls.getSocketFactory().createSocket(socket, null, socket.getPort(), true);
            secure.setUseClientMode(false);
            if (connections.incrementAndGet() == 1) {
                // The handshake begins only when the other endpoint has the request.
                release.join();
                try {
                    receives(secure);
                } finally {
                    loserEnded.complete(true);
                }
            } else if (receives(secure)) {
                release.complete(true);
                loserEnded.join();
                secure.getOutputStream().write(head(OK).getBytes(US_ASCII));
            }
        };
        proxy.start(EndpointKind.HTTPS.spec(
                proxy.with(AcceptingSocket.start("one", handler)).address(),
                proxy.with(AcceptingSocket.start("other", handler)).address()));
        RawClient client = proxy.client().head("POST " + TARGET + " HTTP/1.1", "Host: a.test", "Content-Length: 0");
        await().until(() -> connections.get() == 1);

        proxy.passTime(Duration.ofSeconds(2));

        assertThat(client.response().status()).isEqualTo(OK);
        assertThat(arrivals).containsExactly("POST");
    }

    /** Returns whether the client's request has arrived on this connection. */
    private boolean receives(Socket socket) throws IOException {
        Optional<MessageHead> head = new WireReader(socket.getInputStream()).head();
        return head.isPresent()
                && head.get().target().equals(TARGET)
                && arrivals.add(head.get().method());
    }

    // ---- Events

    private static String head(int status, String... lines) {
        return "HTTP/1.1 " + status + " Whatever\r\n" + String.join("", lines)
                + "Connection: close\r\nContent-Length: 0\r\n\r\n";
    }

    private static HttpEndpoint.Handler closeAfter(String text) {
        return exchange -> {
            exchange.raw(text);
            exchange.closeAfterwards();
        };
    }

    private static HttpEndpoint.Handler decline(int status, String reason) {
        return closeAfter(head(status, "Scrimp-Declined: " + reason + "\r\n"));
    }

    private static H2Endpoint.Handler reset(int code) {
        return exchange -> exchange.reset(code);
    }

    private static H2Endpoint.Handler afterInterim(H2Endpoint.Handler event) {
        return exchange -> {
            exchange.headers(false, ":status: 103");
            event.handle(exchange);
        };
    }

    // ---- Endpoints

    /** Records a request, and returns whether the event of the test happens to it. */
    private boolean meetsEvent(String target, String method, InputStream body) throws IOException {
        if (!target.equals(TARGET)) {
            return false;
        }
        String arrival = method + " " + new String(body.readAllBytes(), US_ASCII);
        synchronized (arrivals) {
            arrivals.add(arrival);
            return arrivals.size() <= failingArrivals;
        }
    }

    private EndpointSpec http1(Link link, HttpEndpoint.Handler event) {
        InetSocketAddress address = proxy.with(HttpEndpoint.start(exchange -> {
                    if (meetsEvent(exchange.target(), exchange.method(), exchange.body())) {
                        event.handle(exchange);
                    } else {
                        exchange.send(OK, "");
                    }
                }))
                .address();
        return switch (link) {
            case BEHIND_CHILD -> asChild(child(address));
            case AS_CHILD -> asChild(address);
            default -> new EndpointSpec(address);
        };
    }

    private EndpointSpec http2(H2Endpoint.Handler event) {
        return new EndpointSpec(proxy.with(H2Endpoint.start(exchange -> {
                    if (meetsEvent(exchange.path(), exchange.method(), exchange.body())) {
                        event.handle(exchange);
                    } else {
                        exchange.send(OK, "");
                    }
                }))
                .address());
    }

    /** Answers the first arrival only after {@link #release}. */
    private EndpointSpec silent(Link link) {
        if (link == Link.HTTP2) {
            return http2(exchange -> {
                release.join();
                exchange.send(LATE, "");
            });
        }
        return http1(link, exchange -> {
            release.join();
            exchange.send(LATE, "");
        });
    }

    private InetSocketAddress child(InetSocketAddress endpoint) {
        ProxyEngine child =
                proxy.with(ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1), proxy::nanoTime));
        child.admitParents(NetworkSet.parse(List.of("127.0.0.1")));
        SpecBuilder spec = SpecBuilder.bare()
                .listener(new HttpListenerSpec(
                        SpecBuilder.WEB, SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .upstream("app", endpoint)
                .route("*", "/", "app")
                .queue(SpecBuilder.NO_WAITING);
        assertThat(child.apply(spec.build())).isEmpty();
        return child.boundListeners().get(SpecBuilder.WEB);
    }

    private static EndpointSpec asChild(InetSocketAddress address) {
        return new EndpointSpec(
                "child",
                address,
                SpecBuilder.DEFAULT_WEIGHT,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.of(new ChildSpec(1, 1, true)),
                Optional.empty());
    }

    // ---- The proxy and its client

    private static EndpointPolicy policy(Optional<Duration> retryTimeout, EndpointPolicy.Reuse reuse) {
        return new EndpointPolicy(
                Optional.empty(), 50, Duration.ZERO, retryTimeout, SiteSpec.UNKNOWN, EndpointTimeouts.NONE, reuse);
    }

    private SpecBuilder spec(Link link, List<EndpointSpec> endpoints) {
        String name = "app" + applications;
        ConnectionSpec connection = link == Link.HTTP2 ? ConnectionSpec.of(EndpointProtocol.H2C) : ConnectionSpec.HTTP;
        return SpecBuilder.web()
                .upstream(new UpstreamSpec(name, BalancePolicy.ROUND_ROBIN, endpoints, connection).with(policy))
                .route("*", "/", name)
                .firstByte(firstByte);
    }

    /** Sends a request to a new application, whose endpoints have neither connections nor earlier failures. */
    private RawClient send(Request request, Link link, List<EndpointSpec> endpoints) throws IOException {
        applications++;
        arrivals.clear();
        if (link == Link.TUNNEL) {
            proxy.throughTunnel();
        }
        if (proxy.isNew()) {
            proxy.start(spec(link, endpoints));
        } else {
            proxy.swap(spec(link, endpoints));
        }
        RawClient client = proxy.client();
        for (int i = 0; link == Link.POOLED_CONNECTION && i < endpoints.size(); i++) {
            assertThat(client.get("a.test", "/").status()).isEqualTo(OK);
        }
        return client.send(request.method() + " " + TARGET + " HTTP/1.1\r\nHost: a.test\r\nContent-Length: "
                + request.body().length() + "\r\n\r\n" + request.body());
    }

    /** @param status what the client gets if the request is not sent again */
    private void assertOutcome(RawClient client, Request request, Again again, int status) throws IOException {
        boolean sentAgain = again == Again.ALL || (again == Again.REPEATABLE && request.repeatable());

        int answered = client.response().status();

        assertThat(arrivals).isEqualTo(Collections.nCopies(sentAgain ? 2 : 1, request.toString()));
        assertThat(answered).as("status of " + request).isEqualTo(sentAgain ? OK : status);
    }
}
