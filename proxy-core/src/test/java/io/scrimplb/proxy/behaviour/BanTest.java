package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What banned clients get. */
class BanTest {
    private static final String LOOPBACK = "127.0.0.1";
    private static final String BANNED = "192.0.2.7";
    private static final String FOR_BANNED = "X-Forwarded-For: " + BANNED;
    private static final String FOR_OTHER = "X-Forwarded-For: 192.0.2.8";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("hello"));

    private void ban(String... addresses) {
        proxy.server().ban(client -> List.of(addresses).contains(client.getHostAddress()), 0);
    }

    private static String header(String client) {
        return "PROXY TCP4 " + client + " 198.51.100.1 56324 8443\r\n";
    }

    private RawClient connect(String listener) {
        return proxy.with(RawClient.connect(proxy.address(listener)));
    }

    @Test
    void aBannedClientLosesItsConnectionAndGetsNoNewOneUntilTheBanEnds() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient open = proxy.client();
        assertThat(open.get("a.test", "/", FOR_OTHER).status()).isEqualTo(200);

        ban(LOOPBACK);

        assertThat(open.closedWithin(PATIENCE)).isTrue();
        assertThat(proxy.client().closedWithin(PATIENCE)).isTrue();
        proxy.server().ban(null, 0);
        RawClient later = proxy.client();
        assertThat(later.get("a.test", "/").status()).isEqualTo(200);

        ban(LOOPBACK);
        assertThat(later.closedWithin(PATIENCE)).as("closed by the next ban").isTrue();
    }

    @Test
    void aRelayIsNeitherBannedNorAllowedNorTrustedByItsNetwork() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        proxy.server().setRelays(InetAddress::isLoopbackAddress);
        ban(LOOPBACK);
        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(200);

        proxy.swap(SpecBuilder.webTo(endpoint.address())
                .filters(new AllowSpec(List.of(LOOPBACK, BANNED)))
                .trusted("127.0.0.0/8"));
        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(403);
        assertThat(proxy.client().get("a.test", "/", FOR_BANNED).status()).isEqualTo(403);

        proxy.swap(SpecBuilder.webTo(endpoint.address())
                .filters(new AllowSpec(List.of(BANNED)))
                .trusted("0.0.0.0"));
        assertThat(proxy.client().get("a.test", "/", FOR_BANNED).status()).isEqualTo(200);
    }

    @Test
    void aRelayIsTrustedByItsExactAddress() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(new AllowSpec(List.of(BANNED)))
                .trusted("127.0.0.0/8")
                .trusted(LOOPBACK + "/32"));
        proxy.server().setRelays(InetAddress::isLoopbackAddress);

        assertThat(proxy.client().get("a.test", "/", FOR_BANNED).status()).isEqualTo(200);
    }

    @Test
    void aTrustedProxyIsNeverBannedAndItsBannedClientGets403() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted(LOOPBACK));
        ban(LOOPBACK, BANNED);
        RawClient front = proxy.client();

        RawResponse refused = front.get("a.test", "/", FOR_BANNED);

        assertThat(refused.status()).isEqualTo(403);
        assertThat(refused.head().value("X-Scrimp-Error")).isEqualTo("banned");
        assertThat(front.get("a.test", "/", "X-Forwarded-For: 192.0.2.8, ::ffff:" + BANNED)
                        .status())
                .isEqualTo(403);
        assertThat(front.get("a.test", "/", FOR_OTHER).status()).isEqualTo(200);
        assertThat(front.get("a.test", "/").status()).isEqualTo(200);
    }

    @Test
    void aForwardedWebSocketEndsAndThoseOfOthersStay() throws Exception {
        proxy.start(
                SpecBuilder.webTo(proxy.with(new WebSocketEndpoint()).address()).trusted(LOOPBACK));
        RawClient banned = webSocket(FOR_BANNED);
        RawClient other = webSocket(FOR_OTHER);

        ban(LOOPBACK, BANNED);

        assertThat(banned.closedWithin(PATIENCE)).isTrue();
        assertThat(other.send("\u0081\u0082\0\0\0\0hi").exactText(4)).endsWith("hi");
    }

    private RawClient webSocket(String from) throws IOException {
        RawClient client = proxy.client()
                .head(
                        "GET / HTTP/1.1",
                        "Host: a.test",
                        from,
                        "Upgrade: websocket",
                        "Connection: Upgrade",
                        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
                        "Sec-WebSocket-Version: 13");
        assertThat(client.responseHead().startLine()).contains("101");
        return client;
    }

    @Test
    void forwardedRequestsInFlightEndAndTheConnectionOfTheProxyStays() throws Exception {
        StallingEndpoint stalling = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(stalling.address()).trusted(LOOPBACK));
        H2Client front = proxy.with(H2Client.connect(proxy.web()));
        int stream = front.get("a.test", "/", "x-forwarded-for: " + BANNED);
        RawClient old = proxy.client().head("GET / HTTP/1.1", "Host: a.test", FOR_BANNED);
        await().until(() -> stalling.requests() >= 2);

        ban(BANNED);

        assertThat(front.response(stream).value("x-scrimp-error")).isEqualTo("banned");
        assertThat(old.response().status()).isEqualTo(403);
        assertThat(front.fetch("a.test", "/", "x-forwarded-for: " + BANNED).status())
                .isEqualTo(403);
    }

    @Test
    void theProxyProtocolNamesTheClientOfRawTcp() throws Exception {
        proxy.start(
                SpecBuilder.tcpTo(proxy.with(new TcpEchoEndpoint()).address()).trusted(LOOPBACK));
        RawClient banned = connect("raw").send(header(BANNED) + "a");
        RawClient other = connect("raw").send(header("192.0.2.8") + "b");
        assertThat(banned.exactText(1) + other.exactText(1)).isEqualTo("ab");

        ban(LOOPBACK, BANNED);

        assertThat(banned.closedWithin(PATIENCE)).isTrue();
        assertThat(connect("raw").send(header(BANNED) + "c").untilClosed()).isEmpty();
        assertThat(other.send("d").exactText(1)).isEqualTo("d");
    }

    @Test
    void aChildBansTheClientsThatItsParentNamesAndNeverTheParent() throws Exception {
        proxy.start(SpecBuilder.bare()
                .listener(
                        new HttpListenerSpec("web", SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .listener(new TcpListenerSpec("raw", SpecBuilder.anyPort(), "echo", Optional.of("")))
                .upstream("app", endpoint.address())
                .upstream("echo", proxy.with(new TcpEchoEndpoint()).address())
                .route("a.test", "/", "app"));
        proxy.server().admitParents(NetworkSet.ALL);
        RawClient parent = connect("web");
        RawClient session = connect("raw").send(header(BANNED) + "a");
        assertThat(parent.get("a.test", "/", FOR_BANNED).status()).isEqualTo(200);
        assertThat(session.exactText(1)).isEqualTo("a");

        ban(LOOPBACK, BANNED);

        assertThat(session.closedWithin(PATIENCE)).isTrue();
        assertThat(parent.get("a.test", "/", FOR_BANNED).status()).isEqualTo(403);
        assertThat(parent.get("a.test", "/", FOR_OTHER).status()).isEqualTo(200);
        assertThat(connect("web").get("a.test", "/").status()).isEqualTo(200);
    }

    @Test
    void aBannedAuthorityGetsItsHttpChallengeAndNothingElse() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).challenges(new ChallengeSpec.Http("token", "proof")));
        ban(LOOPBACK);
        RawClient authority = proxy.client();

        assertThat(authority.get("a.test", "/.well-known/acme-challenge/token").text())
                .isEqualTo("proof");
        assertThat(authority.get("a.test", "/.well-known/acme-challenge/other").status())
                .isEqualTo(403);
        assertThat(authority.get("a.test", "/").status()).isEqualTo(403);

        proxy.swap(SpecBuilder.webTo(endpoint.address()));
        assertThat(authority.closedWithin(PATIENCE)).isTrue();
    }

    @Test
    void aBannedClientGetsNoHandshakeAndNoPassthroughExceptForAChallenge() throws Exception {
        TcpEchoEndpoint undecrypted = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.bare()
                .tls()
                .certificates(TestAuthority.SHARED.ec("a.test"))
                .challenges(new ChallengeSpec.TlsAlpn("new.test", TestAuthority.SHARED.ec("new.test")))
                .upstream("app", undecrypted.address())
                .passthrough("b.test", "app"));
        ban(LOOPBACK);

        try (RawClient authority =
                TlsClient.asking("new.test").offering("acme-tls/1").connect(proxy.web())) {
            assertThat(authority.protocol()).isEqualTo("acme-tls/1");
        }
        for (String host : List.of("a.test", "b.test")) {
            assertThatThrownBy(() -> TlsClient.asking(host).connect(proxy.web()))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        }
        assertThat(proxy.server().traffic().applications().stream()
                        .mapToLong(one -> one.errors(ErrorCause.BANNED))
                        .sum())
                .isEqualTo(2);
    }

    @Test
    void explainNamesTheBan() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted(LOOPBACK));
        ban(BANNED);

        assertThat(explain(BANNED).fate().text()).contains("the client is banned");
        assertThat(explain(LOOPBACK, FOR_BANNED).fate().text()).isEqualTo("403: your address is banned");
        assertThat(explain(LOOPBACK, FOR_OTHER).isServed()).isTrue();
    }

    private Explanation explain(String client, String... headers) throws IOException {
        String url = "http://a.test:" + proxy.web().getPort();
        return proxy.server()
                .explain(
                        HypotheticalRequest.of(url, "GET", List.of(headers), InetAddress.getByName(client)),
                        UnaryOperator.identity());
    }
}
