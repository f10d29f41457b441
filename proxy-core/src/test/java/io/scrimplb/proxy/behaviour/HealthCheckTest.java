package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.ProxyHeaderEndpoint;
import io.scrimplb.proxy.partners.ResettingEndpoint;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HealthCheckTest {
    private static final Duration INTERVAL = Duration.ofMillis(20);
    private static final HealthCheckSpec CHECK = check(Optional.of("/healthz"), StatusRange.SUCCESS);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private static HealthCheckSpec check(Optional<String> path, StatusRange expected) {
        return new HealthCheckSpec(path, Optional.of("shop.example"), List.of(expected), INTERVAL, NEVER, 1, 2);
    }

    private static SpecBuilder checked(
            HealthCheckSpec check, ConnectionSpec connection, InetSocketAddress... addresses) {
        List<EndpointSpec> endpoints = Arrays.stream(addresses)
                .map(address -> SpecBuilder.endpoint(address, SpecBuilder.DEFAULT_WEIGHT, false))
                .toList();
        UpstreamSpec plain = new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, endpoints, connection);
        return SpecBuilder.bare().upstream(plain.with(new EndpointPolicy(Optional.of(check), 50, Duration.ZERO)));
    }

    static SpecBuilder checked(InetSocketAddress... addresses) {
        return checked(CHECK, ConnectionSpec.HTTP, addresses);
    }

    private List<UnhealthyEndpoint> unhealthy() {
        return proxy.server().unhealthy();
    }

    private void awaitUnhealthy(int count) {
        await().pollInterval(INTERVAL)
                .untilAsserted(() -> assertThat(unhealthy()).hasSize(count));
    }

    /** Waits until an endpoint was checked several times more. */
    private static void awaitChecks(HttpEndpoint endpoint) {
        int before = endpoint.requests();
        await().pollInterval(INTERVAL).until(() -> endpoint.requests() > before + 3);
    }

    private HttpEndpoint endpoint(HttpEndpoint.Handler handler) {
        return proxy.with(HttpEndpoint.start(handler));
    }

    @Test
    void endpointThatFailsItsChecksGetsNoRequestsUntilItPassesThemAgain() throws IOException {
        AtomicReference<Integer> health = new AtomicReference<>(500);
        HttpEndpoint sick =
                endpoint(exchange -> exchange.send(exchange.target().equals("/healthz") ? health.get() : 200, "sick"));
        HttpEndpoint well = proxy.with(HttpEndpoint.named("well"));
        proxy.start(checked(sick.address(), well.address())
                .http(SpecBuilder.WEB, SpecBuilder.anyPort())
                .route("*", "/", "app"));
        awaitUnhealthy(1);

        assertThat(unhealthy().get(0).reason()).isEqualTo("GET /healthz returned 500 instead of 200-399");
        assertThat(unhealthy().get(0).used()).isFalse();
        for (int i = 0; i < 4; i++) {
            assertThat(proxy.client().get("shop.example", "/").text()).isEqualTo("well");
        }
        health.set(200);
        awaitUnhealthy(0);

        assertThat(List.of(
                        proxy.client().get("shop.example", "/").text(),
                        proxy.client().get("shop.example", "/").text()))
                .containsExactlyInAnyOrder("well", "sick");
    }

    @Test
    void allEndpointsAreUsedIfAllFailTheirChecks() throws IOException {
        HttpEndpoint.Handler wrongPath =
                exchange -> exchange.send(exchange.target().equals("/healthz") ? 404 : 200, "served");
        proxy.start(checked(endpoint(wrongPath).address(), endpoint(wrongPath).address())
                .http(SpecBuilder.WEB, SpecBuilder.anyPort())
                .route("*", "/", "app"));
        awaitUnhealthy(2);

        assertThat(unhealthy()).allMatch(UnhealthyEndpoint::used);
        assertThat(proxy.client().get("shop.example", "/").text()).isEqualTo("served");
    }

    @Test
    void checkIsARequestForTheApplicationsHostThatEndsItsConnection() {
        Queue<MessageHead> seen = new ConcurrentLinkedQueue<>();
        HttpEndpoint endpoint = endpoint(exchange -> {
            seen.add(exchange.head());
            exchange.send(200, "fine");
        });
        proxy.start(checked(endpoint.address()));
        awaitChecks(endpoint);

        assertThat(seen.element().startLine()).isEqualTo("GET /healthz HTTP/1.1");
        assertThat(seen.element().lines())
                .contains("Host: shop.example", "User-Agent: scrimp-health-check", "Connection: close");
        await().untilAsserted(() -> assertThat(endpoint.open()).isLessThan(3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkHasTheHeaderFieldsOfAClientsRequest(boolean http2) throws IOException {
        Map<String, List<String>> seen = new ConcurrentHashMap<>();
        HttpEndpoint endpoint = endpoint(exchange -> {
            seen.put(
                    exchange.target(),
                    exchange.head().lines().stream()
                            .map(line -> line.replaceAll("(?i)(x-request-id|x-forwarded-port):.*", "$1"))
                            .toList());
            // Else the gateway may reuse a connection that the end of a check has closed.
            exchange.send(200, "", "Connection: close");
        });
        if (http2) {
            proxy.endpointsOverHttp2();
        }
        proxy.start(checked(endpoint.address())
                .filters(new HeadersSpec(
                        new HeaderEditSpec(Map.of("X-Key", "secret"), Map.of(), List.of()), HeaderEditSpec.NONE))
                .http(SpecBuilder.WEB, SpecBuilder.anyPort())
                .route("*", "/", "app"));

        assertThat(proxy.client().get("shop.example", "/").text()).isEmpty();

        await().untilAsserted(() -> assertThat(seen.get("/healthz")).containsAll(seen.get("/")));
    }

    @Test
    void failureIsLoggedOnceEvenIfItComesBackAtOnce() throws IOException {
        AtomicReference<Integer> health = new AtomicReference<>(503);
        HttpEndpoint endpoint = endpoint(exchange -> exchange.send(health.get(), ""));
        try (CapturedLog log = new CapturedLog()) {
            proxy.start(checked(endpoint.address()));
            awaitUnhealthy(1);
            awaitChecks(endpoint);
            health.set(200);
            awaitUnhealthy(0);
            awaitChecks(endpoint);
            health.set(503);
            awaitUnhealthy(1);
            health.set(200);
            awaitUnhealthy(0);

            assertThat(log.lines("WARN")).singleElement().asString().contains("of app fails its health check: GET");
        }
    }

    private String faultOf(InetSocketAddress address) {
        proxy.start(checked(
                new HealthCheckSpec(CHECK.path(), CHECK.host(), CHECK.expectedStatus(), INTERVAL, NEVER, 1, 2),
                ConnectionSpec.HTTP,
                address));
        awaitUnhealthy(1);
        return unhealthy().get(0).reason();
    }

    @Test
    void endpointThatDoesNotAnswerInTimeIsUnhealthy() {
        HttpEndpoint silent = proxy.with(HttpEndpoint.start(EndpointExchange::connectionEnded));
        Duration timeout = Duration.ofMillis(100);
        proxy.start(
                checked(new HealthCheckSpec("/healthz", NEVER, timeout, 1, 1), ConnectionSpec.HTTP, silent.address()));
        await().until(() -> silent.requests() == 1);

        proxy.passTime(timeout.minusMillis(10));
        assertThat(unhealthy()).isEmpty();
        proxy.advance(Duration.ofMillis(20));

        awaitUnhealthy(1);
        assertThat(unhealthy().get(0).reason()).isEqualTo("GET /healthz: no response within 100 ms");
    }

    @Test
    void endpointThatBreaksTheConnectionIsUnhealthy() {
        assertThat(faultOf(proxy.with(ResettingEndpoint.start()).address())).startsWith("GET /healthz: the connection");
    }

    @Test
    void endpointThatRefusesConnectionsIsUnhealthy() {
        assertThat(faultOf(proxy.with(RefusingAddress.open()).address())).isEqualTo("connection refused");
    }

    @Test
    void endpointWhoseResponseIsNotHttpIsUnhealthy() {
        assertThat(faultOf(endpoint(exchange -> exchange.raw("hello, who is there?\r\n\r\n"))
                        .address()))
                .contains("the response is not valid: ");
    }

    @Test
    void interimResponseIsNotTheAnswer() {
        assertThat(faultOf(endpoint(exchange -> exchange.raw(
                                "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n"))
                        .address()))
                .contains("returned 500");
    }

    @Test
    void expectedStatusIsConfigurable() {
        HttpEndpoint locked = endpoint(exchange -> exchange.send(401, "who are you?"));
        HttpEndpoint open = endpoint(exchange -> exchange.send(200, "welcome"));
        HealthCheckSpec check = check(CHECK.path(), new StatusRange(401, 401));
        proxy.start(checked(check, ConnectionSpec.HTTP, locked.address(), open.address()));
        awaitUnhealthy(1);
        awaitChecks(locked);

        assertThat(unhealthy())
                .singleElement()
                .extracting(UnhealthyEndpoint::reason)
                .isEqualTo("GET /healthz returned 200 instead of 401");
    }

    @Test
    void http2EndpointIsCheckedByHttp2() {
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        H2Endpoint endpoint = proxy.with(H2Endpoint.start(exchange -> {
            seen.add(exchange.value(":authority") + exchange.path());
            exchange.send(exchange.number() > 0 && seen.size() > 3 ? 503 : 200, "a body");
        }));
        proxy.start(checked(CHECK, ConnectionSpec.of(EndpointProtocol.H2C), endpoint.address()));
        awaitUnhealthy(1);

        assertThat(seen).hasSizeGreaterThan(4).containsOnly("shop.example/healthz");
        assertThat(unhealthy().get(0).reason()).contains("returned 503");
    }

    private static ConnectionSpec https(String serverName) {
        EndpointTlsSpec tls =
                new EndpointTlsSpec(List.of(TestAuthority.SHARED.certificate()), Optional.of(serverName), false);
        return new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE);
    }

    @Test
    void httpsEndpointIsCheckedByTheVersionThatItPrefersAndNeedsAValidCertificate() {
        var secure = TestAuthority.SHARED.server(TestAuthority.SHARED.ec("shop.example"));
        HttpEndpoint http1 = proxy.with(HttpEndpoint.startSecure(secure, exchange -> exchange.send(200, "")));
        H2Endpoint http2 = proxy.with(H2Endpoint.start(exchange -> exchange.send(200, "fine")))
                .secured(secure);
        proxy.start(checked(CHECK, https("shop.example"), http1.address(), http2.address()));
        awaitChecks(http1);
        await().until(() -> http2.requests() > 3);
        assertThat(unhealthy()).isEmpty();

        proxy.swap(checked(CHECK, https("other.example"), http1.address()));
        awaitUnhealthy(1);
        assertThat(unhealthy().get(0).reason()).startsWith("TLS: ");
    }

    @Test
    void endpointThatWantsAProxyHeaderGetsTheAddressOfTheProxy() {
        for (ProxyProtocol version : List.of(ProxyProtocol.V1, ProxyProtocol.V2)) {
            ProxyHeaderEndpoint endpoint = proxy.with(ProxyHeaderEndpoint.http());
            ConnectionSpec connection = new ConnectionSpec(EndpointProtocol.HTTP, EndpointTlsSpec.DEFAULT, version);
            if (proxy.isNew()) {
                proxy.start(checked(CHECK, connection, endpoint.address()));
            } else {
                proxy.swap(checked(CHECK, connection, endpoint.address()));
            }
            await().until(() -> endpoint.receivedHeaders().size() > 3);

            assertThat(endpoint.receivedHeaders())
                    .allMatch(told -> told.startsWith(version.name()) && told.contains("127.0.0.1"));
            assertThat(unhealthy()).isEmpty();
        }
    }

    @Test
    void rawEndpointIsCheckedByConnecting() {
        TcpEchoEndpoint endpoint = proxy.with(new TcpEchoEndpoint());
        RefusingAddress closed = proxy.with(RefusingAddress.open());
        proxy.start(checked(CHECK, ConnectionSpec.of(EndpointProtocol.RAW), endpoint.address(), closed.address()));
        awaitUnhealthy(1);
        await().until(() -> endpoint.connections() > 3);

        assertThat(unhealthy())
                .singleElement()
                .extracting(UnhealthyEndpoint::reason)
                .isEqualTo("connection refused");
    }

    @Test
    void endpointOfAnotherLoadBalancerIsCheckedSoonWhenThatOneDoubtsIt() {
        HttpEndpoint endpoint = endpoint(exchange -> exchange.send(exchange.connection() > 1 ? 500 : 200, ""));
        Queue<CheckChange> changes = new ConcurrentLinkedQueue<>();
        proxy.start(SpecBuilder.bare());
        proxy.server().healthChecks().share(one -> false);
        AtomicInteger checksUntilChange = new AtomicInteger();
        proxy.server().healthChecks().listen(change -> {
            // From now on it is checked at every interval, so a later look may count more.
            checksUntilChange.set(endpoint.requests());
            changes.add(change);
        });
        proxy.swap(checked(endpoint.address()));
        await().until(() -> endpoint.requests() == 1);

        proxy.server().healthChecks().suspect(one -> one.address().equals(endpoint.address()));
        awaitUnhealthy(1);

        await().until(() -> !changes.isEmpty());
        assertThat(checksUntilChange).hasValue(2);
        assertThat(changes).singleElement().matches(CheckChange::hinted);
    }

    @Test
    void endpointIsHealthyOnceItIsNotCheckedAnyMore() {
        HttpEndpoint endpoint = endpoint(exchange -> exchange.send(500, ""));
        proxy.start(checked(endpoint.address()));
        awaitUnhealthy(1);

        proxy.swap(SpecBuilder.bare().upstream("app", endpoint.address()));

        awaitUnhealthy(0);
    }

    @Test
    void checkThatWouldAddLinesToTheRequestIsRefused() {
        HttpEndpoint endpoint = endpoint(exchange -> exchange.send(200, ""));
        List<SpecProblem> problems = proxy.startWith(checked(
                        check(Optional.of("/ HTTP/1.1\r\nHost: inner"), StatusRange.SUCCESS),
                        ConnectionSpec.HTTP,
                        endpoint.address())
                .build());

        assertThat(problems).singleElement().asString().contains("health check of app", "the path");
    }
}
