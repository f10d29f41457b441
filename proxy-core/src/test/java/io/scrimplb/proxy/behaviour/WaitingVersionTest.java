package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An endpoint whose version waits, beside one of the version that serves. */
class WaitingVersionTest {

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint next = proxy.with(HttpEndpoint.named("new"));

    @Test
    void errorsOfTheOldVersionDoNotLetItIn() throws IOException {
        start(proxy.with(HttpEndpoint.start(exchange -> exchange.send(500, "old"))));

        RawClient client = proxy.client();
        for (int i = 0; i < 50; i++) {
            assertThat(client.get("a.test", "/").text()).isEqualTo("old");
        }

        assertThat(next.connections()).isZero();
        assertThat(factsOfNew()).containsExactly(EndpointFact.WAITING);
    }

    @Test
    void itServesTheRequestThatFindsTheOldVersionStopped() throws IOException {
        HttpEndpoint old = proxy.with(HttpEndpoint.named("old"));
        start(old);
        old.stopAccepting();

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("new");
        assertThat(factsOfNew()).isEmpty();
    }

    /** The kernel resets the connections in the backlog when an application closes its port. */
    @Test
    void itServesTheRequestThatTheOldVersionDropsAsItStops() throws IOException {
        start(stoppingAtFirstRequest());

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("new");
    }

    @Test
    void aDroppedRequestWaitsUntilAnotherVersionMayServe() throws IOException {
        HttpEndpoint old = stoppingAtFirstRequest();
        proxy.start(spec(endpoint(old, "old"), true));

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() ->
                condition().waiting() == 1 && condition().endpoints().get(0).stopped());
        assertThat(next.connections()).isZero();
        proxy.swap(spec(endpoint(old, "old"), false));

        assertThat(client.response().text()).isEqualTo("new");
    }

    /** Docker's proxy does this for a container that has stopped. */
    @Test
    void itServesTheRequestThatFindsThePortOfTheOldVersionClosingEveryConnection() throws IOException {
        start(proxy.with(HttpEndpoint.start(EndpointExchange::reset)));

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("new");
    }

    @Test
    void aRequestThatTheOldVersionAlwaysDropsDoesNotLetItInAndIsSentThreeTimesAtMost() throws IOException {
        HttpEndpoint old = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/crash")) {
                exchange.reset();
            } else {
                exchange.send(200, "old");
            }
        }));
        start(old);

        assertThat(proxy.client().get("a.test", "/crash").status()).isEqualTo(502);
        assertThat(old.clientRequests()).isBetween(1, 3);
        assertThat(next.connections()).isZero();
    }

    @Test
    void itNeverGetsAPostThatTheOldVersionMayHaveCarriedOut() throws IOException {
        start(stoppingAtFirstRequest());

        RawClient client = proxy.client().head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 0");

        assertThat(client.response().status()).isEqualTo(502);
        assertThat(next.connections()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itServesADroppedRequestThatBeganBeforeItWasAnnounced(boolean oldIsWithdrawn) throws IOException {
        CompletableFuture<Void> announced = new CompletableFuture<>();
        HttpEndpoint old = stoppingAfter(announced);
        proxy.start(only(endpoint(old, "old")));
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> old.clientRequests() == 1);

        proxy.swap(oldIsWithdrawn ? only(endpoint(next, "new")) : spec(endpoint(old, "old"), false));
        announced.complete(null);

        assertThat(client.response().text()).isEqualTo("new");
    }

    private HttpEndpoint stoppingAtFirstRequest() {
        return stoppingAfter(CompletableFuture.completedFuture(null));
    }

    /** An endpoint that takes a request, waits for a signal, closes its port and then resets the connection. */
    private HttpEndpoint stoppingAfter(CompletableFuture<Void> signal) {
        AtomicReference<HttpEndpoint> self = new AtomicReference<>();
        self.set(proxy.with(HttpEndpoint.start(exchange -> {
            signal.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
            self.get().stopAccepting();
            exchange.reset();
        })));
        return self.get();
    }

    @Test
    void allRequestsWaitAfterARefusalUntilAnotherVersionMayServe() throws IOException {
        HttpEndpoint old = proxy.with(HttpEndpoint.named("old"));
        proxy.start(spec(endpoint(old, "old"), true));
        old.stopAccepting();

        List<RawClient> clients = List.of(proxy.client(), proxy.client(), proxy.client());
        for (RawClient client : clients) {
            client.head("GET / HTTP/1.1", "Host: a.test");
        }
        await().until(() -> condition().waiting() == clients.size());
        assertThat(next.connections()).isZero();
        proxy.swap(spec(endpoint(old, "old"), false));

        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("new");
        }
    }

    @Test
    void aProbeFindsOutWithoutAClientWhetherTheServingVersionAnswers() throws Exception {
        HttpEndpoint old = proxy.with(HttpEndpoint.named("old"));
        start(old);
        CountDownLatch answered = new CountDownLatch(1);
        CountDownLatch ejected = new CountDownLatch(1);
        proxy.server().versionProbes().onEjection(ejected::countDown);

        proxy.server().versionProbes().probe("app", answered::countDown);
        answered.await();
        assertThat(condition().endpoints().get(0).stopped()).isFalse();
        old.stopAccepting();
        proxy.server().versionProbes().probe("app", () -> {});
        ejected.await();

        assertThat(condition().endpoints().get(0).stopped()).isTrue();
        assertThat(next.connections()).isZero();
    }

    @Test
    void aBusyOldVersionDoesNotLetItIn() throws IOException {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        start(proxy.with(
                HttpEndpoint.start(exchange -> ended.completeOnTimeout(null, PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                        .join())));
        try {
            proxy.client().head("GET / HTTP/1.1", "Host: a.test");

            proxy.awaitFirstAttempt();
            for (int i = 0; i < 4; i++) {
                proxy.passTime(Duration.ofSeconds(1));
                assertThat(factsOfNew()).isNotEmpty();
            }
        } finally {
            ended.complete(null);
        }
    }

    @Test
    void aBackendThatLeavesDoesNotLetItIn() throws IOException {
        HttpEndpoint old = proxy.with(HttpEndpoint.named("old"));
        start(new EndpointSpec("member", old.address(), 100, false, true, AdminState.ENABLED, "old"));

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("old");
    }

    private void start(HttpEndpoint old) {
        start(endpoint(old, "old"));
    }

    private void start(EndpointSpec old) {
        proxy.start(spec(old, false));
    }

    private SpecBuilder spec(EndpointSpec old, boolean incompatible) {
        SplitSpec split = new SplitSpec(
                List.of(
                        new SplitSpec.Group(Set.of("old"), 100, false),
                        new SplitSpec.Group(Set.of("new"), 0, true, incompatible)),
                HashKey.CLIENT,
                Optional.empty(),
                incompatible);
        UpstreamSpec upstream = new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(old, endpoint(next, "new")));
        return routed(upstream.with(split));
    }

    private static SpecBuilder only(EndpointSpec endpoint) {
        return routed(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoint)));
    }

    private static SpecBuilder routed(UpstreamSpec upstream) {
        return SpecBuilder.web()
                .upstream(upstream)
                .queue(new QueueSpec(Integer.MAX_VALUE, 1, Duration.ofHours(1)))
                .route("*", "/", "app");
    }

    private static EndpointSpec endpoint(HttpEndpoint at, String version) {
        return new EndpointSpec("member", at.address(), 100, false, false, AdminState.ENABLED, version);
    }

    private UpstreamCondition condition() {
        return proxy.server().traffic().conditions().iterator().next();
    }

    private Set<EndpointFact> factsOfNew() {
        return condition().endpoints().get(1).facts().keySet();
    }
}
