package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.ErrorPagesFilter.Page;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.EOFException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Timeouts, error pages and plain routes hold for their application, and for no other. */
class ApplicationSettingsTest {

    private static final Duration SHORT = Duration.ofMillis(100);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String LARGE = "<p>" + "sorry ".repeat(9_000);
    private static final ErrorPagesFilter PAGES = new ErrorPagesFilter(
            List.of(new Page(new StatusRange(400, 599), "<p>any"), new Page(new StatusRange(502, 502), LARGE)));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    private InetSocketAddress endpoint(HttpEndpoint.Handler application) {
        InetSocketAddress address = proxy.with(HttpEndpoint.start(application)).address();
        proxy.with(() -> released.complete(true));
        return address;
    }

    @Test
    void anApplicationWithALongerTimeoutIsAwaitedWhileAnotherGets504() throws Exception {
        CompletableFuture<Boolean> arrived = new CompletableFuture<>();
        InetSocketAddress slow = endpoint(exchange -> {
            arrived.complete(true);
            released.join();
            exchange.send(200, "late");
        });
        proxy.start(SpecBuilder.web()
                .firstByte(SHORT)
                .upstream("patient", slow)
                .timeouts(new EndpointTimeouts(Optional.empty(), Optional.of(HOUR), Optional.empty()))
                .upstream("other", slow)
                .route("patient.test", "/", "patient")
                .route("other.test", "/", "other"));

        RawClient waiting = proxy.client().head("GET / HTTP/1.1", "Host: patient.test");
        arrived.join();
        proxy.runClock();
        assertThat(proxy.client().get("other.test", "/").status()).isEqualTo(504);
        released.complete(true);

        assertThat(waiting.response().text()).isEqualTo("late");
    }

    @Test
    void idleResponsesAndTcpSessionsEndAfterTheTimeoutOfTheirApplication() throws Exception {
        InetSocketAddress silent = endpoint(exchange -> {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\na");
            released.join();
        });
        proxy.start(SpecBuilder.webTo(silent)
                .upstream("db", silent)
                .tcp("raw", "db")
                .tunnelIdle(HOUR)
                .timeouts(new EndpointTimeouts(Optional.empty(), Optional.empty(), Optional.of(SHORT))));

        RawClient session = proxy.with(RawClient.connect(proxy.address("raw")));

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        ReceivedBody body = client.body("GET", client.responseHead());
        proxy.runClock();

        assertThatThrownBy(body::readAllBytes).isInstanceOfAny(EOFException.class, SocketException.class);
        assertThat(session.closedWithin(PATIENCE)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void errorsOfTheProxyGetThePagesOfTheirApplication(boolean http2Client, boolean http2Endpoint) throws Exception {
        if (http2Client) {
            proxy.overHttp2();
        }
        if (http2Endpoint) {
            proxy.endpointsOverHttp2();
        }
        InetSocketAddress failing = endpoint(exchange -> {
            if (exchange.target().equals("/own")) {
                exchange.send(502, "its own");
            } else {
                exchange.reset();
            }
        });
        proxy.start(SpecBuilder.web()
                .upstream("app", failing)
                .upstream(UpstreamSpec.local("closed", new AllowSpec(List.of("10.0.0.0/8"))))
                .upstream(
                        UpstreamSpec.local("paused", new MaintenanceSpec("back at noon", Optional.empty(), List.of())))
                .filters(PAGES)
                .upstream("other", failing)
                .queue(SpecBuilder.NO_WAITING)
                .route("a.test", "/", "app")
                .route("a.test", "/closed", "closed")
                .route("a.test", "/paused", "paused")
                .route("a.test", "/other", "other"));
        RawClient client = proxy.client();

        RawResponse failed = client.get("a.test", "/");
        assertThat(failed.status()).isEqualTo(502);
        assertThat(failed.text()).isEqualTo(LARGE);
        assertThat(failed.head().all("Content-Type")).containsExactly("text/html; charset=utf-8");
        assertThat(failed.head().all("Cache-Control")).containsExactly("no-store");
        assertThat(failed.head().has("X-Scrimp-Error")).isTrue();
        assertThat(client.get("a.test", "/other").text()).contains("502 Bad Gateway");
        assertThat(client.get("a.test", "/closed").text()).isEqualTo("<p>any");
        assertThat(client.get("a.test", "/paused").text()).contains("back at noon");
        assertThat(client.get("a.test", "/own").text()).isEqualTo("its own");
        assertThat(client.get("a.test", "/", "Accept: application/json").text()).startsWith("{\"status\":502");
    }

    @Test
    void aListenerThatRedirectsServesOnlyItsPlainRoutes() throws Exception {
        InetSocketAddress application = endpoint(exchange -> exchange.send(200, "served"));
        proxy.start(SpecBuilder.bare()
                .redirect(SpecBuilder.WEB, 443)
                .upstream("plain", application)
                .upstream("secure", application)
                .plainRoute("*.a.test", "/", "plain")
                .route("*.b.test", "/", "plain")
                .route("www.a.test", "/admin", "secure"));
        RawClient client = proxy.client();

        assertThat(client.get("www.a.test", "/x").text()).isEqualTo("served");
        assertThat(client.get("www.b.test", "/x").status()).isEqualTo(301);
        assertThat(client.get("unknown.test", "/x").status()).isEqualTo(301);
        Map<String, String> paths = Map.of(
                "/admin", "/admin", "/x/../admin", "/admin", "/%61dmin/y", "/admin/y", "/x/..;/admin", "/x/..;/admin");
        for (Map.Entry<String, String> path : paths.entrySet()) {
            assertThat(client.get("www.a.test", path.getKey()).head().all("Location"))
                    .containsExactly("https://www.a.test" + path.getValue());
        }
    }
}
