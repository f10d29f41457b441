package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What happens to idle connections to endpoints. */
class PoolTest {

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
}
