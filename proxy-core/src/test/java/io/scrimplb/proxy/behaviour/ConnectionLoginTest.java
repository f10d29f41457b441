package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.NtlmApplication;
import io.scrimplb.proxy.partners.ProxyHeaderEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** NTLM and Negotiate log a connection in (RFC 4559). The connection then serves only the client that logged in. */
class ConnectionLoginTest {
    private static final int STRANGERS = 15;
    private static final String ANN = "Authorization: Negotiate ann";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private HttpEndpoint endpoint() {
        return proxy.with(HttpEndpoint.start(new NtlmApplication()::handle));
    }

    /** Logs in by NTLM, in the same steps as a browser. */
    private static RawResponse login(RawClient client, String host, String user) throws IOException {
        assertThat(client.get(host, "/").status()).isEqualTo(401);
        RawResponse challenged = client.get(host, "/", "Authorization: NTLM hello");
        assertThat(challenged.status()).isEqualTo(401);
        return client.get(host, "/", "Authorization: " + challenged.head().value("WWW-Authenticate") + " " + user);
    }

    private void strangersAreNobody() throws IOException {
        for (int i = 0; i < STRANGERS; i++) {
            try (RawClient stranger = RawClient.connect(proxy.web())) {
                assertThat(stranger.get("a.test", "/").text()).isEqualTo("nobody");
            }
        }
    }

    private static SSLContext serverTls() {
        return TestAuthority.SHARED.server(TestAuthority.SHARED.ec("app.example"));
    }

    private void startWithTlsTo(HttpEndpoint endpoint) {
        var tls = new EndpointTlsSpec(List.of(TestAuthority.SHARED.certificate()), Optional.of("app.example"), false);
        proxy.start(SpecBuilder.web()
                .upstream(
                        "app",
                        new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE),
                        proxy.with(endpoint).address())
                .route("*", "/", "app"));
    }

    @Test
    void aLoginByNtlmSucceedsAndServesNobodyElse() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint().address(), endpoint().address()));
        RawClient ann = proxy.client();
        RawClient bob = proxy.client();

        assertThat(login(ann, "a.test", "ann").text()).isEqualTo("ann");
        assertThat(login(bob, "a.test", "bob").text()).isEqualTo("bob");

        strangersAreNobody();
        for (int i = 0; i < 3; i++) {
            assertThat(ann.get("a.test", "/").text()).isEqualTo("ann");
            assertThat(bob.get("a.test", "/").text()).isEqualTo("bob");
        }
        strangersAreNobody();
    }

    @Test
    void aLoginByNegotiateServesNobodyElse() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint().address()));
        RawClient ann = proxy.client();

        assertThat(ann.get("a.test", "/", ANN).text()).isEqualTo("ann");

        strangersAreNobody();
        assertThat(ann.get("a.test", "/").text()).isEqualTo("ann");
    }

    @Test
    void theLoginEndsWithTheClientsConnection() throws Exception {
        HttpEndpoint endpoint = endpoint();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        try (RawClient ann = RawClient.connect(proxy.web())) {
            ann.get("a.test", "/", ANN);
            assertThat(endpoint.open()).isEqualTo(1);
        }

        await().until(() -> endpoint.open() == 0);
    }

    @Test
    void aClientCanLogInAgainWhenTheApplicationClosedTheConnection() throws Exception {
        HttpEndpoint endpoint = endpoint();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient ann = proxy.client();
        login(ann, "a.test", "ann");

        endpoint.closeConnections();

        assertThat(login(ann, "a.test", "ann").text()).isEqualTo("ann");
    }

    @Test
    void aClientIsLoggedInToAFewApplicationsAtTheSameTime() throws Exception {
        SpecBuilder spec = SpecBuilder.web();
        HttpEndpoint first = endpoint();
        spec.upstream("app0", first.address()).route("a0.test", "/", "app0");
        for (int i = 1; i <= 4; i++) {
            spec.upstream("app" + i, endpoint().address()).route("a" + i + ".test", "/", "app" + i);
        }
        proxy.start(spec);
        RawClient ann = proxy.client();

        for (int i = 0; i <= 4; i++) {
            assertThat(login(ann, "a" + i + ".test", "ann").text()).isEqualTo("ann");
        }

        for (int i = 1; i <= 4; i++) {
            assertThat(ann.get("a" + i + ".test", "/").text()).isEqualTo("ann");
        }
        // The fifth login ended the first one.
        await().until(() -> first.open() == 0);
        assertThat(ann.get("a0.test", "/").text()).isEqualTo("nobody");
    }

    @Test
    void theConnectionEndsWhenItsEndpointLeft() throws Exception {
        HttpEndpoint leaving = endpoint();
        proxy.start(SpecBuilder.webTo(leaving.address()));
        RawClient ann = proxy.client();
        login(ann, "a.test", "ann");

        proxy.swap(SpecBuilder.webTo(endpoint().address()).revision(2));

        await().until(() -> leaving.open() == 0);
        assertThat(ann.get("a.test", "/").text()).isEqualTo("nobody");
    }

    @Test
    void aLoginByHttp2ServesThatRequestAlone() throws Exception {
        HttpEndpoint endpoint = endpoint();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client several = proxy.with(H2Client.connect(proxy.web()));

        assertThat(several.fetch("a.test", "/", "authorization: Negotiate ann").text())
                .isEqualTo("ann");

        // An HTTP/2 connection may come from a proxy with many users.
        assertThat(several.fetch("a.test", "/").text()).isEqualTo("nobody");
        strangersAreNobody();
    }

    @Test
    void aLoginToAnEndpointOfHttp2HasAConnectionOfItsOwn() throws Exception {
        H2Endpoint endpoint = proxy.with(H2Endpoint.start(new NtlmApplication()::handle));
        proxy.start(SpecBuilder.webToHttp2(endpoint.address()));
        RawClient ann = proxy.client();
        assertThat(ann.get("a.test", "/").text()).isEqualTo("nobody");

        assertThat(ann.get("a.test", "/", ANN).text()).isEqualTo("ann");

        strangersAreNobody();
    }

    @Test
    void aLoginGoesByHttp11ToAnEndpointThatWouldRatherSpeakHttp2() throws Exception {
        startWithTlsTo(HttpEndpoint.startPreferringHttp2(serverTls(), new NtlmApplication()::handle));
        RawClient ann = proxy.client();

        assertThat(ann.get("a.test", "/", ANN).text()).isEqualTo("ann");

        assertThat(ann.get("a.test", "/").text()).isEqualTo("ann");
    }

    @Test
    void aLoginOnATlsConnectionThatWasSharedBeforeServesNobodyElse() throws Exception {
        NtlmApplication application = new NtlmApplication();
        startWithTlsTo(HttpEndpoint.startSecure(serverTls(), exchange -> {
            if (exchange.target().equals("/public")) {
                exchange.send(200, "");
            } else {
                application.handle(exchange);
            }
        }));
        RawClient ann = proxy.client();
        ann.get("a.test", "/public");

        assertThat(ann.get("a.test", "/", ANN).text()).isEqualTo("ann");

        strangersAreNobody();
    }

    @ParameterizedTest
    @EnumSource(names = {"V1", "V2"})
    void aLoginHoldsAtAnEndpointThatIsToldOfItsClients(ProxyProtocol version) throws Exception {
        ProxyHeaderEndpoint endpoint = proxy.with(ProxyHeaderEndpoint.http(new NtlmApplication()::handle));
        proxy.start(SpecBuilder.web()
                .proxyProtocolUpstream(version, "app", endpoint.address())
                .route("*", "/", "app"));
        RawClient ann = proxy.client();

        assertThat(login(ann, "a.test", "ann").text()).isEqualTo("ann");

        strangersAreNobody();
        assertThat(ann.get("a.test", "/").text()).isEqualTo("ann");
    }
}
