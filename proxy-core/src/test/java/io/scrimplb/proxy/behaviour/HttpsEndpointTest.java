package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS to endpoints: which certificates the proxy accepts, and what the client gets after a refusal. */
final class HttpsEndpointTest {
    private static final TestAuthority AUTHORITY = TestAuthority.SHARED;
    private static final CertificateSpec NAMED = AUTHORITY.ec("backend.example");
    private static final CertificateSpec ADDRESSED = AUTHORITY.ec("127.0.0.1", "::1");

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private static EndpointTlsSpec trusting(String serverName) {
        return new EndpointTlsSpec(
                List.of(AUTHORITY.certificate()),
                serverName.isEmpty() ? Optional.empty() : Optional.of(serverName),
                false);
    }

    private static SpecBuilder spec(InetSocketAddress endpoint, EndpointTlsSpec tls) {
        return SpecBuilder.web()
                .upstream(new UpstreamSpec(
                        "app",
                        BalancePolicy.P2C,
                        List.of(SpecBuilder.endpoint(endpoint, 100, false)),
                        new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE)))
                .route("*", "/", "app");
    }

    private HttpEndpoint endpoint(CertificateSpec shown) {
        return proxy.with(HttpEndpoint.startSecure(AUTHORITY.server(shown), exchange -> exchange.send(200, "secret")));
    }

    private RawResponse get() throws Exception {
        return proxy.client().get("app.example", "/");
    }

    @EveryEngine
    void asksForTheNameAndVerifiesIt(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = endpoint(NAMED);
        proxy.by(engine).start(spec(endpoint.address(), trusting("backend.example")));

        assertThat(get().text()).isEqualTo("secret");
        assertThat(get().text()).isEqualTo("secret");
        assertThat(endpoint.connections()).as("connections are kept").isEqualTo(1);
        assertThat(((ExtendedSSLSession) endpoint.sessions().get(0)).getRequestedServerNames())
                .containsExactly(new SNIHostName("backend.example"));
    }

    @EveryEngine
    void verifiesTheAddressWhereNoNameIsSet(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = endpoint(ADDRESSED);
        proxy.by(engine).start(spec(endpoint.address(), trusting("")));

        assertThat(get().text()).isEqualTo("secret");
        assertThat(((ExtendedSSLSession) endpoint.sessions().get(0)).getRequestedServerNames())
                .isEmpty();
    }

    private void assertRefused() throws Exception {
        RawResponse response = get();
        assertThat(response.status()).isEqualTo(502);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("upstream-tls");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Ed25519", "secp521r1"})
    void anEndpointWithARareKeyIsReachedAndVerified(String type) throws Exception {
        HttpEndpoint endpoint = endpoint(AUTHORITY.withKey(type, "backend.example"));
        proxy.by(TlsEngine.OPENSSL).start(spec(endpoint.address(), trusting("backend.example")));

        assertThat(get().text()).isEqualTo("secret");
        int connections = endpoint.connections();
        endpoint.closeConnections();
        await().until(() -> endpoint.open() == 0);
        assertThat(get().text()).isEqualTo("secret");
        assertThat(endpoint.connections()).as("no handshake fails again").isEqualTo(connections + 1);

        proxy.swap(spec(endpoint.address(), trusting("other.example")));
        assertRefused();
    }

    @Test
    void theFirstHealthCheckOfAnEndpointWithARareKeyPasses() throws Exception {
        HttpEndpoint endpoint = endpoint(AUTHORITY.withKey("Ed25519", "backend.example"));
        HealthCheckSpec check = new HealthCheckSpec("/", Duration.ofHours(1), NEVER, 1, 1);
        UpstreamSpec upstream = spec(endpoint.address(), trusting("backend.example"))
                .build()
                .upstreams()
                .get(0);
        proxy.by(TlsEngine.OPENSSL)
                .start(SpecBuilder.web()
                        .upstream(upstream.with(EndpointPolicy.DEFAULT.with(Optional.of(check))))
                        .route("*", "/", "app"));

        await().until(() ->
                endpoint.requests() > 0 || !proxy.server().unhealthy().isEmpty());

        assertThat(proxy.server().unhealthy()).isEmpty();
    }

    @EveryEngine
    void anotherNameIsRefused(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = endpoint(NAMED);
        proxy.by(engine).start(spec(endpoint.address(), trusting("other.example")));

        assertRefused();
        assertThat(endpoint.requests()).isZero();
        proxy.swap(spec(endpoint.address(), trusting("")));
        assertRefused();
        proxy.swap(spec(endpoint.address(), trusting("backend.example")));
        assertThat(get().text()).isEqualTo("secret");
    }

    @EveryEngine
    void anotherAuthorityIsRefusedUnlessAnybodyWillDo(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = endpoint(NAMED);
        TestAuthority stranger = new TestAuthority();
        EndpointTlsSpec other =
                new EndpointTlsSpec(List.of(stranger.certificate()), Optional.of("backend.example"), false);
        proxy.by(engine).start(spec(endpoint.address(), other));

        assertRefused();
        proxy.swap(spec(endpoint.address(), new EndpointTlsSpec(List.of(), Optional.of("backend.example"), false)));
        assertRefused();
        assertThat(endpoint.requests()).isZero();
        proxy.swap(spec(endpoint.address(), new EndpointTlsSpec(List.of(), Optional.empty(), true)));
        assertThat(get().text()).isEqualTo("secret");
    }

    @EveryEngine
    void connectionsMadeByOtherRulesAreNotUsedAgain(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = endpoint(NAMED);
        proxy.by(engine).start(spec(endpoint.address(), new EndpointTlsSpec(List.of(), Optional.empty(), true)));
        assertThat(get().text()).isEqualTo("secret");

        proxy.swap(spec(endpoint.address(), trusting("other.example")));
        assertRefused();
    }

    @EveryEngine
    void anEndpointWithoutTlsIsRefused(TlsEngine engine) throws Exception {
        AcceptingSocket endpoint = proxy.with(AcceptingSocket.start("ClearTextEndpoint", (socket, number) -> {
            socket.getInputStream().read(new byte[100]);
            socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        }));
        proxy.by(engine).start(spec(endpoint.address(), trusting("backend.example")));

        assertRefused();
    }

    @Test
    void aHandshakeThatStallsCountsAsConnecting() throws Exception {
        proxy.runClock();
        StallingEndpoint endpoint = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(spec(endpoint.address(), trusting("")).connect(Duration.ofMillis(400)));

        RawResponse response = get();
        assertThat(response.status()).isEqualTo(504);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("connect-timeout");
    }

    private static void pause(CountDownLatch until) {
        try {
            assertThat(until.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void exchangesThatComeBetweenTheHandshakeAndSettingsShareTheConnection() throws Exception {
        CountDownLatch shaken = new CountDownLatch(1);
        CountDownLatch greet = new CountDownLatch(1);
        H2Endpoint endpoint = proxy.with(H2Endpoint.start(exchange -> exchange.send(200, "secret")))
                .secured(AUTHORITY.server(NAMED))
                .greeting(() -> {
                    shaken.countDown();
                    pause(greet);
                });
        proxy.start(spec(endpoint.address(), trusting("backend.example")));
        List<RawClient> clients = new ArrayList<>();
        clients.add(proxy.client().head("GET / HTTP/1.1", "Host: a.test"));
        pause(shaken);
        for (int i = 0; i < 5; i++) {
            clients.add(proxy.client().head("GET / HTTP/1.1", "Host: a.test"));
        }
        await().until(() -> proxy.server().activeExchanges() == 6);
        greet.countDown();

        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("secret");
        }
        assertThat(endpoint.connections()).isEqualTo(1);
    }

    @Test
    void anEndpointThatTakesFewStreamsGetsNoMoreConnectionsThanThatTakes() throws Exception {
        CountDownLatch all = new CountDownLatch(8);
        CountDownLatch greet = new CountDownLatch(1);
        H2Endpoint endpoint = proxy.with(H2Endpoint.with(new int[] {H2Frame.MAX_CONCURRENT_STREAMS, 2}, exchange -> {
                    all.countDown();
                    pause(all);
                    exchange.send(200, "together");
                }))
                .secured(AUTHORITY.server(NAMED))
                .greeting(() -> pause(greet));
        proxy.start(spec(endpoint.address(), trusting("backend.example")));
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            clients.add(proxy.client().head("GET / HTTP/1.1", "Host: a.test"));
        }
        await().until(() -> proxy.server().activeExchanges() == 8);
        greet.countDown();

        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("together");
        }
        // The fifth is a check of the proxy, if the greeting takes over half a second.
        assertThat(endpoint.connections()).isBetween(4, 5);
    }

    @Test
    void connectionsToAnEndpointThatTakesFewStreamsAreMadeAtTheSameTime() throws Exception {
        CountDownLatch all = new CountDownLatch(8);
        CountDownLatch first = new CountDownLatch(1);
        CountDownLatch others = new CountDownLatch(3);
        AtomicInteger greetings = new AtomicInteger();
        H2Endpoint endpoint = proxy.with(H2Endpoint.with(new int[] {H2Frame.MAX_CONCURRENT_STREAMS, 2}, exchange -> {
                    all.countDown();
                    pause(all);
                    exchange.send(200, "together");
                }))
                .secured(AUTHORITY.server(NAMED))
                .greeting(() -> {
                    if (greetings.getAndIncrement() == 0) {
                        pause(first);
                    } else {
                        others.countDown();
                        pause(others);
                    }
                });
        proxy.start(spec(endpoint.address(), trusting("backend.example")));
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            clients.add(proxy.client().head("GET / HTTP/1.1", "Host: a.test"));
        }
        await().until(() -> proxy.server().activeExchanges() == 8);
        first.countDown();

        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("together");
        }
        assertThat(endpoint.connections()).isEqualTo(4);
    }

    /** A response that lasts until the connection ends is only complete with a close_notify. */
    @EveryEngine
    void aResponseThatSomebodyCutsIsNotTakenForWhole(TlsEngine engine) throws Exception {
        var context = AUTHORITY.server(NAMED);
        AcceptingSocket endpoint = proxy.with(AcceptingSocket.start("CuttingEndpoint", (plain, number) -> {
            SSLSocket secure = (SSLSocket) context.getSocketFactory().createSocket(plain, null, plain.getPort(), false);
            secure.setUseClientMode(false);
            secure.getInputStream().read(new byte[1000]);
            secure.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\nhalf".getBytes(StandardCharsets.US_ASCII));
            if (number == 1) {
                secure.close();
            }
            plain.close();
        }));
        proxy.by(engine).start(spec(endpoint.address(), trusting("backend.example")));

        RawResponse whole = get();
        assertThat(whole.complete()).isTrue();
        assertThat(whole.text()).isEqualTo("half");
        RawResponse cut = get();
        assertThat(cut.complete()).isFalse();
    }

    @EveryEngine
    @Tag(Part.SLOW)
    void carriesBodiesBothWays(TlsEngine engine) throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startSecure(AUTHORITY.server(NAMED), exchange -> {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            exchange.body().transferTo(body);
            exchange.send(200, body.toString(StandardCharsets.ISO_8859_1));
        }));
        proxy.by(engine).start(spec(endpoint.address(), trusting("backend.example")));
        String text = "0123456789abcdef".repeat(20_000);

        var client = proxy.client();
        client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + text.length() + "\r\n\r\n" + text);
        assertThat(client.response("POST").text()).isEqualTo(text);
    }

    @EveryEngine
    @Tag(Part.SLOW)
    void anOldDeviceIsReachedWithAnySuiteThatNginxAndCaddyOffer(TlsEngine engine) throws Exception {
        CertificateSpec rsa = AUTHORITY.rsa("device.example");
        EndpointTlsSpec insecure = new EndpointTlsSpec(List.of(), Optional.empty(), true);
        proxy.by(engine).start(SpecBuilder.web());
        for (String suite : List.of(
                "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
                "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
                "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
                "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
                "TLS_RSA_WITH_AES_128_GCM_SHA256",
                "TLS_RSA_WITH_AES_256_GCM_SHA384",
                "TLS_RSA_WITH_AES_128_CBC_SHA",
                "TLS_RSA_WITH_AES_256_CBC_SHA")) {
            try (var device = (SSLServerSocket) AUTHORITY
                    .server(suite.contains("ECDSA") ? NAMED : rsa)
                    .getServerSocketFactory()
                    .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                // Recent JDKs have disabled the suites without ECDHE.
                if (List.of(device.getEnabledCipherSuites()).contains(suite)) {
                    device.setEnabledProtocols(new String[] {"TLSv1.2"});
                    device.setEnabledCipherSuites(new String[] {suite});
                    new Thread(() -> answerOnce(device), "device").start();
                    proxy.swap(spec((InetSocketAddress) device.getLocalSocketAddress(), insecure));

                    assertThat(get().status()).as(suite).isEqualTo(204);
                }
            }
        }
    }

    private static void answerOnce(SSLServerSocket device) {
        try (Socket socket = device.accept()) {
            var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            lines.lines().takeWhile(line -> !line.isEmpty()).forEach(line -> {});
            socket.getOutputStream().write("HTTP/1.1 204 No Content\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            // The client gets 502, which fails the test.
        }
    }
}
