package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients wait while the routes have expired, and then get the routes of that moment. */
class ExpiredRoutesTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @Test
    void requestsOnOpenConnectionsAndTcpSessionsWaitForTheNextRoutes() throws IOException {
        HttpEndpoint old = proxy.with(HttpEndpoint.named("old"));
        proxy.start(routesTo(old));
        RawClient open = proxy.client();
        assertThat(open.get("a.test", "/").text()).isEqualTo("old");

        proxy.server().expireRoutesAt(proxy.nanoTime() - Duration.ofHours(1).toNanos());
        open.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 4").send("body");
        RawClient session = proxy.with(RawClient.connect(proxy.address("raw")));
        session.head("GET / HTTP/1.1", "Host: a.test");
        proxy.passTime(Duration.ofMillis(300));
        assertThat(open.isSilent()).isTrue();
        proxy.swap(routesTo(proxy.with(HttpEndpoint.named("new"))));
        proxy.server().expireRoutesAt(proxy.nanoTime() + Duration.ofHours(1).toNanos());

        assertThat(open.response().text()).isEqualTo("new");
        assertThat(session.response().text()).isEqualTo("new");
        assertThat(open.get("a.test", "/").text()).isEqualTo("new");
    }

    @Test
    void routesAreUsedUntilTheMomentOfTheirExpiry() throws IOException {
        proxy.start(routesTo(proxy.with(HttpEndpoint.named("old"))));
        RawClient client = proxy.client();
        Duration life = Duration.ofSeconds(2);
        proxy.server().expireRoutesAt(proxy.nanoTime() + life.toNanos());

        proxy.stepJustShortOf(life);
        assertThat(client.get("a.test", "/").text()).isEqualTo("old");
        proxy.stepOverLimit();
        client.head("GET / HTTP/1.1", "Host: a.test");
        proxy.step(Duration.ZERO);

        proxy.swap(routesTo(proxy.with(HttpEndpoint.named("new"))));
        proxy.server().expireRoutesAt(proxy.nanoTime() + life.toNanos());
        assertThat(client.response().text()).isEqualTo("new");
    }

    private static SpecBuilder routesTo(HttpEndpoint endpoint) {
        return SpecBuilder.web()
                .upstream("app", endpoint.address())
                .route("*", "/", "app")
                .upstream("plain", endpoint.address())
                .tcp("raw", "plain");
    }
}
