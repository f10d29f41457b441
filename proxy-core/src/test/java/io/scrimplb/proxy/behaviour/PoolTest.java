package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What happens to idle connections to endpoints. */
class PoolTest {
    /** Too short for the proxy to suspect the endpoint and open a connection of its own. */
    private static final Duration RESPONSE_TIME = Duration.ofMillis(50);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @Test
    void idleConnectionsToAnEndpointThatLeftAreClosed() throws Exception {
        HttpEndpoint leaving = proxy.with(HttpEndpoint.named("leaving"));
        HttpEndpoint staying = proxy.with(HttpEndpoint.named("staying"));
        proxy.start(SpecBuilder.webTo(leaving.address(), staying.address()));
        RawClient client = proxy.client();
        client.get("a.test", "/");
        client.get("a.test", "/");
        assertThat(leaving.open()).isEqualTo(1);

        proxy.swap(SpecBuilder.webTo(staying.address()).revision(2));

        await().until(() -> leaving.open() == 0);
        assertThat(staying.open()).isEqualTo(1);
        assertThat(client.get("a.test", "/").text()).isEqualTo("staying");
        assertThat(staying.connections()).as("its connection outlived the swap").isEqualTo(1);
    }

    @Test
    void aConnectionInUseWhenItsEndpointLeftIsClosedAfterItsExchange() throws Exception {
        CountDownLatch answer = new CountDownLatch(1);
        HttpEndpoint leaving = proxy.with(HttpEndpoint.start(exchange -> {
            try {
                answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw new java.io.IOException(e);
            }
            exchange.send(200, "done");
        }));
        HttpEndpoint staying = proxy.with(HttpEndpoint.named("staying"));
        proxy.start(SpecBuilder.webTo(leaving.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> leaving.requests() == 1);

        proxy.swap(SpecBuilder.webTo(staying.address()).revision(2));
        answer.countDown();

        assertThat(client.response().text()).isEqualTo("done");
        await().until(() -> leaving.open() == 0);
        assertThat(client.get("a.test", "/").text()).isEqualTo("staying");
    }

    @Test
    void anEndpointThatLeftAndCameBackIsUsedAgain() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/").text()).isEqualTo("a");

        proxy.swap(SpecBuilder.webTo().queue(SpecBuilder.BRIEF_WAITING).revision(2));
        proxy.runClock();
        assertThat(client.get("a.test", "/").status()).isEqualTo(503);
        proxy.swap(SpecBuilder.webTo(endpoint.address()).revision(3));

        assertThat(client.get("a.test", "/").text()).isEqualTo("a");
    }

    @Test
    void twoApplicationsAtOneAddressKeepTheirConnectionsAndCountsApart() throws Exception {
        HttpEndpoint shared = proxy.with(HttpEndpoint.named("shared"));
        proxy.start(SpecBuilder.web()
                .upstream("one", shared.address())
                .upstream("two", shared.address())
                .route("one.test", "/", "one")
                .route("two.test", "/", "two"));
        RawClient client = proxy.client();
        client.get("one.test", "/");
        client.get("one.test", "/");
        client.get("two.test", "/");

        await().untilAsserted(() -> assertThat(proxy.server().traffic().endpoints())
                .extracting(counters -> counters.application() + " " + counters.responses())
                .containsExactlyInAnyOrder("one 2", "two 1"));
    }

    @Test
    void twoOverlappingSlowRequestsDoNotTurnKeepAliveOff() throws Exception {
        Map<String, CompletableFuture<String>> slow =
                Map.of("/first", new CompletableFuture<>(), "/second", new CompletableFuture<>());
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
                200,
                slow.containsKey(exchange.target())
                        ? slow.get(exchange.target()).join()
                        : "quick")));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient first = proxy.client().head("GET /first HTTP/1.1", "Host: a.test");
        RawClient second = proxy.client().head("GET /second HTTP/1.1", "Host: a.test");
        await().until(() -> endpoint.requests() == 2);
        slow.get("/first").complete("done");
        first.response();
        slow.get("/second").complete("done");
        second.response();

        for (int i = 0; i < 50; i++) {
            second.get("a.test", "/");
        }

        assertThat(endpoint.connections()).isEqualTo(2);
    }

    @Test
    void aConnectionIsKeptFor25SecondsFromItsLastResponse() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            proxy.advance(RESPONSE_TIME);
            exchange.send(200, "a");
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        assertKeptFor25Seconds(endpoint::connections, endpoint::open);
    }

    @Test
    void anHttp2ConnectionIsKeptFor25SecondsFromItsLastResponse() throws Exception {
        H2Endpoint endpoint = proxy.with(H2Endpoint.start(exchange -> {
            proxy.advance(RESPONSE_TIME);
            exchange.send(200, "a");
        }));
        proxy.start(SpecBuilder.webToHttp2(endpoint.address()));

        assertKeptFor25Seconds(endpoint::connections, endpoint::open);
    }

    private void assertKeptFor25Seconds(IntSupplier accepted, IntSupplier open) throws Exception {
        Duration limit = Duration.ofSeconds(25);
        RawClient client = proxy.client();
        client.get("a.test", "/");
        for (int i = 0; i < 2; i++) {
            proxy.stepJustShortOf(limit);
            client.get("a.test", "/");
        }
        assertThat(accepted.getAsInt()).isOne();

        proxy.assertExpiresAfter(limit, () -> open.getAsInt() == 0);
    }

    /** The endpoint may close an older connection just as the request is sent, and a POST cannot be repeated. */
    @ParameterizedTest
    @CsvSource({"1990, 1", "2010, 2"})
    void aPostTakesOnlyAConnectionThatWasUsedWithinTwoSeconds(int idleMillis, int connections) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.get("a.test", "/");

        proxy.step(Duration.ofMillis(idleMillis));
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 0").response();

        assertThat(endpoint.connections()).isEqualTo(connections);
    }

    @ParameterizedTest
    @CsvSource({"2990, 3", "3010, 1"})
    void anHttp2ConnectionThatIsSilentForTheConnectTimeoutGetsNoNewRequests(int silentMillis, int numberOnConnection)
            throws Exception {
        CompletableFuture<Void> asked = new CompletableFuture<>();
        H2Endpoint endpoint = proxy.with(H2Endpoint.start(exchange -> {
            if (exchange.path().equals("/silent")) {
                asked.complete(null);
            } else {
                exchange.send(200, String.valueOf(exchange.number()));
            }
        }));
        proxy.start(SpecBuilder.webToHttp2(endpoint.address()).defaultTimeouts());
        RawClient client = proxy.client();
        client.get("a.test", "/");
        proxy.client().head("GET /silent HTTP/1.1", "Host: a.test");
        await().until(asked::isDone);

        proxy.step(Duration.ofMillis(silentMillis));

        assertThat(client.get("a.test", "/").text()).isEqualTo(String.valueOf(numberOnConnection));
    }
}
