package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.partners.WebSocketClient;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Upgrade of RFC 9110 section 7.8, as WebSocket uses it (RFC 6455). */
class WebSocketTest {
    private static final String HANDSHAKE = "GET /chat HTTP/1.1\r\nHost: a.test\r\nUpgrade: websocket\r\n"
            + "Connection: keep-alive, Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            + "Sec-WebSocket-Version: 13\r\n\r\n";
    /** A masked text frame with {@code hi}; the mask is zero. */
    private static final String FRAME = "\u0081\u0082\0\0\0\0hi";

    private static final String ECHOED = "\u0081\u0002hi";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final WebSocketEndpoint endpoint = proxy.with(new WebSocketEndpoint());
    private final HttpClient http = HttpClient.newHttpClient();

    @EveryTransport
    void messagesGoBothWays(Transport transport) throws Exception {
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));
        WebSocketClient client = proxy.with(WebSocketClient.connect(http, proxy.web(), "/chat?room=1"));

        for (int i = 0; i < 20; i++) {
            assertThat(client.exchange("message " + i)).isEqualTo("message " + i);
        }
        byte[] large = BodyBytes.of(1, 1 << 20);
        assertThat(client.exchange(large)).isEqualTo(large);
        assertThat(proxy.server().activeExchanges()).isEqualTo(1);
    }

    @Test
    void theBytesOfAnOpenSessionCountForItsApplication() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        WebSocketClient client = proxy.with(WebSocketClient.connect(http, proxy.web(), "/chat"));

        assertThat(client.exchange(BodyBytes.of(1, 100_000))).hasSize(100_000);

        await().untilAsserted(() -> assertThat(proxy.server().traffic().applications())
                .anySatisfy(usage -> {
                    assertThat(usage.requests()).isEqualTo(1);
                    assertThat(usage.bytesIn()).isBetween(100_000L, 102_000L);
                    assertThat(usage.bytesOut()).isBetween(100_000L, 102_000L);
                }));
        assertThat(client.open()).isTrue();
    }

    @Test
    void theHandshakeReachesTheEndpointWithItsHopByHopLines() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send(HANDSHAKE);

        MessageHead response = client.responseHead();

        assertThat(response.startLine()).isEqualTo("HTTP/1.1 101 Switching Protocols");
        assertThat(response.lists("Connection", "upgrade")).isTrue();
        assertThat(response.lists("Upgrade", "websocket")).isTrue();
        assertThat(response.value("Sec-WebSocket-Accept")).isEqualTo("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
        MessageHead request = endpoint.handshakes().get(0);
        assertThat(request.all("Upgrade")).containsExactly("websocket");
        assertThat(request.all("Connection")).hasSize(1).first().asString().isEqualToIgnoringCase("upgrade");
        assertThat(request.all("Sec-WebSocket-Key")).containsExactly("dGhlIHNhbXBsZSBub25jZQ==");
        assertThat(request.all("X-Forwarded-For")).containsExactly("127.0.0.1");
    }

    /** The same request as {@code docker exec} sends. */
    @Test
    void anUpgradeByPostWithABodyOpensATunnelBehindTheBody() throws Exception {
        AcceptingSocket daemon = proxy.with(AcceptingSocket.start("Docker", (socket, number) -> {
            WireReader reader = new WireReader(socket.getInputStream());
            MessageHead head = reader.head().orElseThrow();
            byte[] body = ReceivedBody.ofRequest(head, reader).readAllBytes();
            socket.getOutputStream()
                    .write(("HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.raw-stream\r\n"
                                    + "Connection: Upgrade\r\nUpgrade: tcp\r\n\r\n" + body.length + ":")
                            .getBytes(StandardCharsets.US_ASCII));
            for (int b = reader.read(); b >= 0; b = reader.read()) {
                socket.getOutputStream().write(Character.toUpperCase(b));
            }
            socket.getOutputStream().write('!');
        }));
        proxy.start(SpecBuilder.webTo(daemon.address()));
        RawClient client = proxy.client();

        client.send("POST /v1.43/exec/1/start HTTP/1.1\r\nHost: a.test\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                + "Content-Type: application/json\r\nContent-Length: 12\r\n\r\n{\"Tty\":true}");

        assertThat(client.responseHead().startLine()).isEqualTo("HTTP/1.1 101 UPGRADED");
        assertThat(client.exactText(3)).isEqualTo("12:");
        client.send("ls");
        assertThat(client.exactText(2)).isEqualTo("LS");
        client.halfClose();
        assertThat(client.untilClosed()).isEqualTo("!");
    }

    @Test
    void framesThatComeWithTheHandshakeAreNotLost() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        RawClient client = proxy.client().send(HANDSHAKE + FRAME);

        assertThat(client.responseHead().status()).isEqualTo(101);
        assertThat(client.exactText(ECHOED.length())).isEqualTo(ECHOED);
    }

    @Test
    void bytesThatTheEndpointSendsWithTheHandshakeAreNotLost() throws Exception {
        HttpEndpoint greeting = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw(
                    "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n" + ECHOED);
            exchange.connectionEnded();
            exchange.closeAfterwards();
        }));
        proxy.start(SpecBuilder.webTo(greeting.address()));

        RawClient client = proxy.client().send(HANDSHAKE);

        assertThat(client.responseHead().status()).isEqualTo(101);
        assertThat(client.exactText(ECHOED.length())).isEqualTo(ECHOED);
    }

    @Test
    void aCloseThatTheClientBeginsIsAnsweredAndEndsBothConnections() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        WebSocketClient client = proxy.with(WebSocketClient.connect(http, proxy.web(), "/"));

        client.sendClose(WebSocket.NORMAL_CLOSURE);

        assertThat(client.closeCode()).isEqualTo(WebSocket.NORMAL_CLOSURE);
        await().until(() -> endpoint.open() == 0);
        proxy.awaitNothingInFlight();
    }

    @Test
    void aCloseThatTheEndpointBeginsReachesTheClient() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        WebSocketClient client = proxy.with(WebSocketClient.connect(http, proxy.web(), "/"));

        client.send("close me");

        assertThat(client.closeCode()).isEqualTo(4000);
    }

    @Test
    void aClientThatVanishesEndsTheEndpointsConnection() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send(HANDSHAKE);
        assertThat(client.responseHead().status()).isEqualTo(101);

        client.reset();

        await().until(() -> endpoint.open() == 0);
    }

    @Test
    void anEndpointThatVanishesEndsTheClientsConnection() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client().send(HANDSHAKE);
        assertThat(client.responseHead().status()).isEqualTo(101);

        endpoint.close();

        assertThat(client.closedWithin(PROMPTLY)).isTrue();
    }

    @Test
    void anEndpointThatRefusesTheUpgradeIsHeardAndTheConnectionGoesOn() throws Exception {
        RecordingEndpoint refusing = proxy.with(RecordingEndpoint.answering(
                "HTTP/1.1 426 Upgrade Required\r\nContent-Length: 2\r\n\r\nno", RecordingEndpoint.OK));
        proxy.start(SpecBuilder.webTo(refusing.address()));
        RawClient client = proxy.client().send(HANDSHAKE);

        RawResponse response = client.response();

        assertThat(response.status()).isEqualTo(426);
        assertThat(response.text()).isEqualTo("no");
        assertThat(client.get("a.test", "/").text()).isEqualTo("ok");
    }

    @Test
    void anEndpointThatKnowsNoUpgradeAnswersAsUsual() throws Exception {
        RecordingEndpoint plain = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.webTo(plain.address()));
        RawClient client = proxy.client().send(HANDSHAKE);

        assertThat(client.response().text()).isEqualTo("ok");
        assertThat(client.get("a.test", "/").text()).isEqualTo("ok");
    }

    @Test
    void theUpgradeToHttp2InClearTextIsNotForwarded() throws Exception {
        // If it were forwarded, it would open a tunnel past the proxy's rules (h2c smuggling).
        RecordingEndpoint plain = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.webTo(plain.address()));
        RawClient client = proxy.client();

        RawResponse response = client.get(
                "a.test",
                "/",
                "Connection: Upgrade, HTTP2-Settings",
                "Upgrade: h2c",
                "HTTP2-Settings: AAMAAABkAARAAAAAAAIAAAAA");

        assertThat(response.status()).isEqualTo(200);
        MessageHead head = plain.next().head();
        assertThat(head.has("Upgrade")).isFalse();
        assertThat(head.has("HTTP2-Settings")).isFalse();
        assertThat(head.lists("Connection", "Upgrade")).isFalse();
    }

    @Test
    void anUpgradeThatConnectionDoesNotNameIsNotForwarded() throws Exception {
        RecordingEndpoint plain = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.webTo(plain.address()));

        assertThat(proxy.client()
                        .get("a.test", "/", "Upgrade: websocket", "Sec-WebSocket-Key: x")
                        .status())
                .isEqualTo(200);
        assertThat(plain.next().head().has("Upgrade")).isFalse();
    }

    @Test
    void whatFollowsARefusedUpgradeIsARequestOfItsOwn() throws Exception {
        // If only one side believed in the tunnel, it could be used to smuggle requests.
        RecordingEndpoint plain = proxy.with(RecordingEndpoint.start());
        proxy.start(SpecBuilder.web().upstream("a", plain.address()).route("a.test", "/", "a"));
        RawClient client = proxy.client().send(HANDSHAKE + "GET / HTTP/1.1\r\nHost: none.test\r\n\r\n");

        assertThat(client.response().status()).isEqualTo(200);
        assertThat(client.response().status()).isEqualTo(404);
        assertThat(plain.requests()).hasSize(1);
    }

    @Test
    void aSessionWithoutAByteEitherWayEnds() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).tunnelIdle(Duration.ofMillis(500)));
        RawClient client = proxy.client().send(HANDSHAKE);
        assertThat(client.responseHead().status()).isEqualTo(101);

        proxy.runClock();
        assertThat(client.closedWithin(PROMPTLY)).isTrue();
        await().until(() -> endpoint.open() == 0);
    }

    @Test
    @Tag(Part.TIMING)
    void aSessionIsNotHeldToTheTimeoutsOfRequests() throws Exception {
        proxy.inRealTime();
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .clientIdle(Duration.ofMillis(500))
                .clientHeader(Duration.ofMillis(500))
                .firstByte(Duration.ofMillis(500)));
        RawClient client = proxy.client().send(HANDSHAKE);
        assertThat(client.responseHead().status()).isEqualTo(101);

        assertThat(client.silentFor(Duration.ofMillis(1800))).isTrue();
        client.send(FRAME.getBytes(StandardCharsets.ISO_8859_1));
        assertThat(client.exactText(ECHOED.length())).isEqualTo(ECHOED);
    }

    @EveryTransport
    void clientsThatResetWhileTheyUpgradeLeaveNothingBehind(Transport transport) throws Exception {
        proxy.on(transport).start(SpecBuilder.webTo(endpoint.address()));

        int clients = TestSize.of(60, 300);
        for (int i = 0; i < clients; i++) {
            proxy.client().send(HANDSHAKE).reset();
        }

        proxy.awaitPassedOn(clients);
        proxy.awaitNothingInFlight();
    }
}
