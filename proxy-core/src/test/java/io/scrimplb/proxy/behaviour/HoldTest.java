package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.UpstreamUsage;
import io.scrimplb.proxy.UpstreamUsage.OfEndpoint;
import io.scrimplb.proxy.UpstreamUsage.Role;
import io.scrimplb.proxy.WakeProgress;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.WebSocketClient;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member holds the requests of its endpoints. */
class HoldTest {

    /** Without a hold, nothing would wait. */
    private static final QueueSpec NO_WAITING = SpecBuilder.NO_WAITING;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final HttpEndpoint a = proxy.with(HttpEndpoint.start(exchange -> {
        switch (exchange.target()) {
            case "/slow" -> {
                released.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
                exchange.send(200, "a");
            }
            case "/events", "/chunks" -> {
                String type = exchange.target().equals("/events") ? "text/event-stream" : "text/plain";
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Type: " + type
                        + "\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n");
                exchange.connectionEnded();
                exchange.closeAfterwards();
            }
            default -> exchange.send(200, "a");
        }
    }));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));

    @Test
    void requestsWaitBeyondTheUsualQueueAndAllAreServedAtTheRelease() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()).queue(NO_WAITING));
        hold(a.address(), Hold.PAUSED);

        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            clients.add(proxy.client()
                    .head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 2")
                    .send("hi"));
        }
        until(() -> usage(a.address()).waiting() == 20);
        proxy.passTime(QueueSpec.MAX_HOLD.dividedBy(2));
        assertThat(clients.get(0).isSilent()).isTrue();
        assertThat(a.connections()).isZero();
        hold(a.address(), Hold.NONE);

        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("a");
        }
        assertThat(a.clientRequests()).isEqualTo(20);
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "SLEEPING"})
    void requestsWaitHoweverLongAgoTheHoldBegan(Hold hold) throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()).queue(NO_WAITING));
        hold(a.address(), hold);
        proxy.passTime(Duration.ofMinutes(17));

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();
        hold(a.address(), Hold.NONE);

        assertThat(client.response().text()).isEqualTo("a");
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "SLEEPING"})
    void aRequestWaitsAMinuteForTheRelease(Hold hold) throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()).queue(QueueSpec.DEFAULT));
        hold(a.address(), hold);
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();

        proxy.assertExpiresAfter(Duration.ofMinutes(1), () -> proxy.server().activeExchanges() == 0);

        assertThat(client.response().status()).isEqualTo(503);
    }

    @Test
    void aResponseWithoutALengthCountsAsAStreamAfterFiveSeconds() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        proxy.client().head("GET /chunks HTTP/1.1", "Host: a.test").responseHead();

        proxy.assertExpiresAfter(
                Duration.ofSeconds(5),
                () -> usage(a.address()).endpoints().get(0).streams() == 1);
    }

    @Test
    void keepingAwakeEndsAfterItsTime() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        hold(a.address(), Hold.SLEEPING);
        proxy.server().members().keepAwake(member(a.address()), "app", Duration.ofSeconds(7));

        proxy.assertExpiresAfter(Duration.ofSeconds(7), () -> usage(a.address()).waiting() == 0);
    }

    @Test
    void tcpConnectionsWaitToo() throws Exception {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.tcpTo(echo.address()).queue(NO_WAITING));
        hold(echo.address(), Hold.SLEEPING);

        RawClient session = proxy.with(RawClient.connect(proxy.address("raw")).send("hello"));
        until(() -> usage(echo.address()).waiting() == 1);
        hold(echo.address(), Hold.NONE);

        assertThat(session.exactText(5)).isEqualTo("hello");
    }

    @Test
    void anotherEndpointTakesTheRequestsAlsoThoseOfASession() throws Exception {
        proxy.start(SpecBuilder.web()
                .upstream("app", new BalancePolicy.Hash(HashKey.CLIENT), endpoint(a.address()), endpoint(b.address()))
                .route("*", "/", "app"));
        boolean atA = get("/").text().equals("a");

        hold(atA ? a.address() : b.address(), Hold.PAUSED);

        assertThat(get("/").text()).isEqualTo(atA ? "b" : "a");
    }

    @Test
    void aWaitingVersionDoesNotStandIn() throws Exception {
        SplitSpec split = new SplitSpec(
                List.of(new SplitSpec.Group(Set.of("1"), 100, false), new SplitSpec.Group(Set.of("2"), 0, true)),
                HashKey.CLIENT,
                Optional.empty());
        UpstreamSpec app = new UpstreamSpec(
                "app", BalancePolicy.ROUND_ROBIN, List.of(version(a.address(), "1"), version(b.address(), "2")));
        proxy.start(SpecBuilder.web().upstream(app.with(split)).route("*", "/", "app"));
        hold(a.address(), Hold.SLEEPING);

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> usage(a.address()).waiting() == 1);
        hold(a.address(), Hold.NONE);

        assertThat(client.response().text()).isEqualTo("a");
        assertThat(b.clientRequests()).isZero();
    }

    @Test
    void failuresAreForgottenAndNoCheckRunsWhileItIsHeld() throws Exception {
        AtomicInteger status = new AtomicInteger(500);
        HttpEndpoint app = proxy.with(HttpEndpoint.start(exchange -> exchange.send(status.get(), "app")));
        HealthCheckSpec check = new HealthCheckSpec("/", Duration.ofMillis(20), NEVER, 100, 1);
        proxy.start(SpecBuilder.web()
                .upstream(new UpstreamSpec(
                                "app",
                                BalancePolicy.ROUND_ROBIN,
                                List.of(endpoint(app.address()), endpoint(b.address())))
                        .with(EndpointPolicy.DEFAULT.with(Optional.of(check))))
                .route("*", "/", "app"));
        until(() -> facts(0).contains(EndpointFact.UNHEALTHY));

        hold(app.address(), Hold.PAUSED);
        // The application may be late in counting a check from before the hold.
        until(() -> {
            int before = app.requests();
            awaitChecksOfB();
            awaitChecksOfB();
            return app.requests() == before;
        });
        int checks = app.requests();
        assertThat(facts(0)).containsExactly(EndpointFact.HELD);
        assertThat(proxy.server().unhealthy()).isEmpty();

        status.set(200);
        hold(app.address(), Hold.NONE);
        assertThat(facts(0)).as("it serves at once").isEmpty();
        until(() -> app.requests() > checks);
    }

    private void awaitChecksOfB() {
        int before = b.requests();
        until(() -> b.requests() > before + 10);
    }

    @Test
    void keptConnectionsAreNotUsedAfterAHold() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        get("/");
        hold(a.address(), Hold.PAUSED);
        until(() -> a.open() == 0);
        hold(a.address(), Hold.NONE);
        get("/");
        int connections = a.connections();

        hold(a.address(), Hold.PAUSED);
        hold(a.address(), Hold.NONE);
        get("/");

        assertThat(a.connections()).isGreaterThan(connections);
    }

    @Test
    void onlyARequestThatPassesTheFiltersAsksForASleeper() throws Exception {
        proxy.filters(request -> request.info().path().equals("/refused") ? LocalReply.of(403) : null);
        proxy.start(SpecBuilder.webTo(a.address()));
        List<String> wanted = new CopyOnWriteArrayList<>();
        proxy.server().members().onSleeperWanted(wanted::add);
        hold(a.address(), Hold.SLEEPING);

        assertThat(get("/refused").status()).isEqualTo(403);
        assertThat(wanted).isEmpty();
        assertThat(usage(a.address()).activity()).isZero();

        RawClient first = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        RawClient second = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> usage(a.address()).waiting() == 2 && !wanted.isEmpty());
        assertThat(wanted).containsExactly(member(a.address()));
        hold(a.address(), Hold.NONE);
        assertThat(List.of(first.response().text(), second.response().text())).containsOnly("a");
    }

    @Test
    void requestsDoNotWakeASleeperThatDrains() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()).queue(new QueueSpec(Integer.MAX_VALUE, 1, NEVER)));
        proxy.server()
                .members()
                .put(
                        member(a.address()),
                        new MemberReport(false, Set.of("app"), Set.of(), null, Map.of("app", Hold.SLEEPING)));

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");

        until(() -> proxy.server().traffic().conditions().iterator().next().waiting() == 1);

        assertThat(usage(a.address()).waiting()).isZero();
        hold(a.address(), Hold.NONE);
        assertThat(client.response().text()).isEqualTo("a");
    }

    @Test
    void aFailedStartEndsTheWaitWithItsOwnMessage() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        hold(a.address(), Hold.SLEEPING);
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> usage(a.address()).waiting() == 1);

        proxy.server()
                .members()
                .put(
                        member(a.address()),
                        new MemberReport(false, Set.of(), Set.of("app"), null, Map.of("app", Hold.START_FAILED)));

        for (RawResponse response : List.of(client.response(), get("/"))) {
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.text()).contains("could not be started");
        }
        assertThat(proxy.server().failedToStart()).hasSize(1);
        assertThat(a.connections()).isZero();
    }

    @Test
    void noRequestWaitsForAHoldThatNobodyWillEnd() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        hold(a.address(), Hold.SLEEPING);
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> usage(a.address()).waiting() == 1);

        proxy.server().members().abandonHolds();

        assertThat(client.response().text()).contains("could not be started");
        hold(a.address(), Hold.NONE);
        assertThat(get("/").text()).isEqualTo("a");
    }

    @Test
    void aMaintenanceAlsoStopsTheRequestsThatWaitUnlessTheirClientIsAllowed() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()).trusted("127.0.0.0/8"));
        hold(a.address(), Hold.PAUSED);
        RawClient visitor = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        RawClient operator = proxy.client().head("GET / HTTP/1.1", "Host: a.test", "X-Forwarded-For: 192.0.2.7");
        until(() -> usage(a.address()).waiting() == 2);

        proxy.swap(SpecBuilder.webTo(a.address())
                .trusted("127.0.0.0/8")
                .filters(new MaintenanceSpec("back at noon", Optional.empty(), List.of("192.0.2.0/24"))));
        hold(a.address(), Hold.NONE);

        assertThat(visitor.response().text()).contains("back at noon");
        assertThat(operator.response().text()).isEqualTo("a");
        assertThat(a.clientRequests()).isEqualTo(1);
        assertThat(usage(a.address()).waiting()).isZero();
    }

    @Test
    void aStoppedEndpointIsHeldBeforeItsMemberHasReported() {
        EndpointSpec stopped = new EndpointSpec(
                "web",
                a.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                EndpointSpec.STOPPED,
                Optional.empty(),
                false,
                Optional.empty());

        proxy.start(SpecBuilder.web().upstream("app", BalancePolicy.ROUND_ROBIN, stopped));

        assertThat(facts(0)).containsExactly(EndpointFact.SLEEPING);
    }

    @Test
    void keepingAwakeCountsAsAWaitingRequestForThatApplicationOnly() {
        proxy.start(SpecBuilder.webTo(a.address()));
        var members = proxy.server().members();
        String member = member(a.address());
        hold(a.address(), Hold.SLEEPING);
        assertThat(members.keepAwake(member, "other", Duration.ofHours(1))).isEmpty();
        assertThat(usage(a.address()).waiting()).isZero();

        assertThat(members.keepAwake(member, "app", Duration.ofHours(1))).contains(new WakeProgress(true, Map.of()));
        assertThat(usage(a.address()).waiting()).isOne();

        hold(a.address(), Hold.START_FAILED);
        assertThat(members.keepAwake(member, "app", Duration.ZERO)).contains(WakeProgress.FAILED);
        assertThat(usage(a.address()).waiting()).isZero();
    }

    @Test
    void aDrainingProxySendsWaitingRequestsToTheAddressAtWhichTheApplicationWokeUp() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        String member = member(a.address());
        hold(a.address(), Hold.SLEEPING);
        assertThat(proxy.server().members().awaited(member)).isEmpty();
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> proxy.server().members().awaited(member).contains("app"));
        assertThat(proxy.server().drain(Duration.ZERO, false)).isFalse();

        proxy.server().endHold(member, "app", new WakeProgress(false, Map.of(b.address(), "container")));

        assertThat(client.response().text()).isEqualTo("b");
    }

    @Test
    void waitingRequestsFailIfAnotherProxyCannotWakeTheApplication() throws Exception {
        proxy.start(SpecBuilder.webTo(a.address()));
        hold(a.address(), Hold.SLEEPING);
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> usage(a.address()).waiting() == 1);

        proxy.server().endHold(member(a.address()), "app", WakeProgress.FAILED);

        assertThat(client.response().status()).isEqualTo(503);
    }

    @Test
    void streamsAreToldFromRequestsAlsoAtAWithdrawnEndpoint() throws Exception {
        EndpointSpec next = new EndpointSpec(member(a.address()), b.address(), 100, false);
        proxy.start(SpecBuilder.webTo(a.address()));
        RawClient slow = proxy.client().head("GET /slow HTTP/1.1", "Host: a.test");
        proxy.client().head("GET /events HTTP/1.1", "Host: a.test").responseHead();
        until(() -> a.clientRequests() == 2);
        assertThat(usage(a.address()).endpoints())
                .extracting(OfEndpoint::streams)
                .containsExactly(1);
        proxy.client().head("GET /chunks HTTP/1.1", "Host: a.test").responseHead();

        proxy.swap(SpecBuilder.web()
                .upstream("app", BalancePolicy.ROUND_ROBIN, next)
                .route("*", "/", "app"));

        // The response without a length becomes a stream after some seconds. The request without a response never does.
        proxy.advance(Duration.ofSeconds(10));
        until(() -> withdrawn().streams() == 2);
        assertThat(withdrawn().requests()).isEqualTo(1);
        released.complete(null);
        assertThat(slow.response().text()).isEqualTo("a");
        until(() -> withdrawn().requests() == 0);
    }

    @Test
    void aRequestThatCannotConnectToAWithdrawnEndpointGoesToItsSuccessor() throws Exception {
        QueueSpec patient = new QueueSpec(Integer.MAX_VALUE, 1, NEVER);
        SilentAddress gone = proxy.with(SilentAddress.open());
        proxy.start(SpecBuilder.webTo(gone.address()).queue(patient));
        RawClient client = proxy.client()
                .head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 2")
                .send("hi");
        until(() -> usage(gone.address()).endpoints().get(0).requests() == 1);

        proxy.swap(SpecBuilder.webTo(a.address()).queue(patient));
        gone.close();

        assertThat(client.response().text()).isEqualTo("a");
    }

    @Test
    void aRequestThatARestartCutsOffWaitsForTheRelease() throws Exception {
        HttpEndpoint restarting = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.connection() == 1) {
                released.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
                exchange.reset();
            } else {
                exchange.send(200, "restarted");
            }
        }));
        proxy.start(SpecBuilder.webTo(restarting.address()).queue(NO_WAITING));
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        until(() -> restarting.clientRequests() == 1);

        hold(restarting.address(), Hold.PAUSED);
        released.complete(null);
        until(() -> usage(restarting.address()).endpoints().get(0).requests() == 0);
        hold(restarting.address(), Hold.NONE);

        assertThat(client.response().text()).isEqualTo("restarted");
    }

    @Test
    void aWebSocketIsAStreamUntilItIsClosed() throws Exception {
        WebSocketEndpoint sockets = proxy.with(new WebSocketEndpoint());
        proxy.start(SpecBuilder.webTo(sockets.address()));
        WebSocketClient socket = WebSocketClient.connect(HttpClient.newHttpClient(), proxy.web(), "/chat");
        hold(sockets.address(), Hold.PAUSED);

        assertThat(socket.exchange("hi")).isEqualTo("hi");
        assertThat(usage(sockets.address()).endpoints()).containsExactly(new OfEndpoint("", Role.SERVING, true, 0, 1));
        socket.close();
        until(() -> usage(sockets.address()).endpoints().get(0).streams() == 0);
    }

    @Test
    void anEndpointWithoutWeightIsTriedOnRequest() {
        proxy.start(SpecBuilder.web()
                .upstream("app", BalancePolicy.ROUND_ROBIN, SpecBuilder.endpoint(a.address(), 0, false)));
        assertThat(usage(a.address()).endpoints()).containsExactly(new OfEndpoint("", Role.STANDBY, false, 0, 0));

        until(() -> {
            proxy.server().members().tryStandbys(member(a.address()), Set.of("app"));
            return usage(a.address()).endpoints().get(0).works();
        });
    }

    private OfEndpoint withdrawn() {
        return usage(a.address()).endpoints().stream()
                .filter(one -> one.role() == Role.WITHDRAWN)
                .findFirst()
                .orElseThrow();
    }

    private static void until(Callable<Boolean> condition) {
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10)).until(condition);
    }

    private RawResponse get(String target) throws IOException {
        return proxy.client().get("a.test", target);
    }

    private Set<EndpointFact> facts(int endpoint) {
        return proxy.server()
                .traffic()
                .conditions()
                .iterator()
                .next()
                .endpoints()
                .get(endpoint)
                .facts()
                .keySet();
    }

    private void hold(InetSocketAddress endpoint, Hold hold) {
        proxy.server()
                .members()
                .put(member(endpoint), new MemberReport(false, Set.of(), Set.of(), null, Map.of("app", hold)));
    }

    private UpstreamUsage usage(InetSocketAddress endpoint) {
        return proxy.server().members().usage(member(endpoint), Set.of("app")).get("app");
    }

    private static EndpointSpec endpoint(InetSocketAddress address) {
        return SpecBuilder.endpoint(address, 100, false);
    }

    private static EndpointSpec version(InetSocketAddress address, String version) {
        return new EndpointSpec(member(address), address, 100, false, false, AdminState.ENABLED, version);
    }

    private static String member(InetSocketAddress address) {
        return endpoint(address).member();
    }
}
