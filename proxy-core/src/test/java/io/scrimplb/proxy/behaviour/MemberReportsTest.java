package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.MemberReports.RemainingWork;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.WebSocketClient;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What members say about their endpoints takes effect without a new spec. */
class MemberReportsTest {
    private static final RemainingWork NOTHING = new RemainingWork(Map.of(), Set.of());
    private static final MemberReport DRAINING = new MemberReport(false, Set.of("app"), Set.of(), null, Map.of());
    private static final MemberReport LEAVING = new MemberReport(true, Set.of(), Set.of(), null, Map.of());
    private static final MemberReport NOT_READY = new MemberReport(false, Set.of(), Set.of("app"), null, Map.of());
    private static final MemberReport NORMAL = new MemberReport(false, Set.of(), Set.of(), null, Map.of());

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final HttpEndpoint a = proxy.with(HttpEndpoint.start(exchange -> {
        if (exchange.target().equals("/slow")) {
            released.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
        }
        exchange.send(200, "a");
    }));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));

    @Test
    void drainingEndpointGetsNoNewRequestsAndFinishesItsWork() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        RawClient slow = proxy.client().head("GET /slow HTTP/1.1", "Host: a.test");
        await().until(() -> a.clientRequests() == 1);
        proxy.swap(SpecBuilder.webTo(a.address(), b.address()));

        report(a.address(), DRAINING);

        assertThat(answers()).containsExactly("b");
        assertThat(remaining(a.address())).isEqualTo(new RemainingWork(Map.of("app", 1), Set.of()));
        released.complete(null);
        assertThat(slow.response().text()).isEqualTo("a");
        await().until(() -> remaining(a.address()).equals(NOTHING));
        assertThat(a.clientRequests()).isEqualTo(1);

        report(a.address(), NORMAL);
        assertThat(answers()).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void drainingEndpointIsNotUsedEvenIfThereIsNoOther() throws Exception {
        proxy.runClock();
        proxy.start(SpecBuilder.tcpTo(a.address()).queue(SpecBuilder.BRIEF_WAITING));
        report(a.address(), DRAINING);

        try (RawClient client = RawClient.connect(proxy.address("raw"))) {
            assertThat(client.closedWithin(PATIENCE)).isTrue();
        }

        assertThat(a.connections()).isZero();
        assertThat(remaining(a.address())).isEqualTo(NOTHING);
    }

    @Test
    void requestsWaitWhileTheOnlyEndpointDrainsForARestart() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        report(a.address(), DRAINING);
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> proxy.server().activeExchanges() == 1);
        assertThat(remaining(a.address())).isEqualTo(NOTHING);

        report(a.address(), NORMAL);

        assertThat(client.response().text()).isEqualTo("a");
    }

    @Test
    void endpointOfALeavingMemberIsUsedOnlyIfThereIsNoOther() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address(), b.address()));
        report(a.address(), LEAVING);

        assertThat(answers()).containsExactly("b");
        assertThat(remaining(a.address())).isEqualTo(NOTHING);

        report(b.address(), LEAVING);
        assertThat(answers()).isSubsetOf("a", "b");
        assertThat(remaining(a.address())).isEqualTo(new RemainingWork(Map.of(), Set.of("app")));
    }

    @Test
    void endpointThatItsMemberFindsNotReadyIsUsedOnlyIfThereIsNoOther() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address(), b.address()));

        report(a.address(), NOT_READY);
        assertThat(answers()).containsExactly("b");

        report(b.address(), NOT_READY);
        assertThat(answers()).isSubsetOf("a", "b");
    }

    @Test
    void reportIsKeptForEndpointsThatAreAddedLater() throws Exception {
        proxy.start(SpecBuilder.webTo(b.address()));
        report(a.address(), DRAINING);

        proxy.swap(SpecBuilder.webTo(a.address(), b.address()));

        assertThat(answers()).containsExactly("b");
    }

    @Test
    void webSocketsAndTcpSessionsOfWhatDrainsCountUntilTheyAreClosed() throws Exception {
        WebSocketEndpoint sockets = proxy.with(new WebSocketEndpoint());
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.webTo(sockets.address())
                .upstream("echo", echo.address())
                .tcp("raw", "echo"));
        WebSocketClient socket = WebSocketClient.connect(HttpClient.newHttpClient(), proxy.web(), "/chat");
        assertThat(socket.exchange("hi")).isEqualTo("hi");
        RawClient session = RawClient.connect(proxy.address("raw")).send("hello");
        assertThat(session.exactText(5)).isEqualTo("hello");

        report(sockets.address(), new MemberReport(false, Set.of("other"), Set.of(), null, Map.of()));
        assertThat(remaining(sockets.address())).as("goes on").isEqualTo(NOTHING);
        report(sockets.address(), DRAINING);
        report(echo.address(), new MemberReport(false, Set.of("echo"), Set.of(), null, Map.of()));
        assertThat(remaining(sockets.address()).inFlight()).isEqualTo(Map.of("app", 1));
        assertThat(remaining(echo.address()).inFlight()).isEqualTo(Map.of("echo", 1));

        socket.close();
        session.close();
        await().until(() -> remaining(sockets.address()).equals(NOTHING));
        await().until(() -> remaining(echo.address()).equals(NOTHING));
    }

    /** A load balancer may stop while a backend drains. */
    @Test
    void aClosedProxyIsAskedWithoutAnError() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        proxy.server().close();

        proxy.server().members().countRemainingWork(member(a.address()), work -> {});
    }

    private void report(InetSocketAddress endpoint, MemberReport report) {
        proxy.server().members().put(member(endpoint), report);
    }

    private RemainingWork remaining(InetSocketAddress endpoint) throws Exception {
        CompletableFuture<RemainingWork> answer = new CompletableFuture<>();
        proxy.server().members().countRemainingWork(member(endpoint), answer::complete);
        return answer.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static String member(InetSocketAddress endpoint) {
        return SpecBuilder.endpoint(endpoint, 1, false).member();
    }

    /** Who answers eight requests. */
    private Set<String> answers() throws IOException {
        Set<String> answers = new HashSet<>();
        try (RawClient client = RawClient.connect(proxy.entry())) {
            for (int i = 0; i < 8; i++) {
                answers.add(client.get("a.test", "/").text());
            }
        }
        return answers;
    }
}
