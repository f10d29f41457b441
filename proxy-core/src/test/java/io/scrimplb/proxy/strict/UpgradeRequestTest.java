package io.scrimplb.proxy.strict;

import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades (RFC 9110 section 7.8). Refuses those with which a client could bypass the proxy, and opens a tunnel only after both
 * sides agree.
 */
class UpgradeRequestTest {
    @RegisterExtension
    static final StrictProxy PROXY = StrictProxy.withDefaults();

    private static final String WEBSOCKET_ARRIVED = Wire.getArrived("Connection: Upgrade", "Upgrade: websocket");
    private static final String SWITCHED =
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n";

    /** The request is forwarded without its upgrade. */
    private static Case ignored(String name, String source, String... lines) {
        return Case.passes(name, source, Wire.get(lines), Wire.GET_ARRIVED);
    }

    private static Case offered(String protocol) {
        return ignored(
                "an upgrade to " + protocol + " is not asked for",
                "h2c 2020",
                "Connection: Upgrade, HTTP2-Settings",
                "Upgrade: " + protocol,
                "HTTP2-Settings: AAMAAABkAAQAAP__");
    }

    private static Case websocket(String name, String source, String answer) {
        return Case.passes(name, source, Wire.get("Connection: Upgrade", "Upgrade: websocket"), WEBSOCKET_ARRIVED)
                .script(Script.answer(answer));
    }

    /** The body is sent before the protocol changes, and the bytes after it later. */
    private static Case withBody(String name, String framing, String body) {
        return Case.passes(name, "RFC 9110 7.8", "", "")
                .sends(Wire.post("Connection: Upgrade", "Upgrade: websocket", framing) + body)
                .script(Script.answerAndClose(SWITCHED + "frames"))
                .seenThenClosed(SWITCHED + "frames")
                .arrived(Wire.arrived(
                                "POST / HTTP/1.1",
                                "Connection: close",
                                "Host: a.test",
                                framing,
                                "Connection: Upgrade",
                                "Upgrade: websocket")
                        + body)
                .notReused();
    }

    private static Case badSwitch(String name, String lines) {
        return websocket(name, "RFC 9110 15.2.2", "HTTP/1.1 101 Switching Protocols\r\n" + lines + "\r\n")
                .seen(ErrorReply.badResponse().text())
                .notReused();
    }

    static Stream<Case> cases() {
        return Stream.of(
                offered("h2c"),
                offered("H2C"),
                offered("h2"),
                offered("h2c, websocket"),
                offered("websocket, h2c"),
                offered("HTTP/2.0"),
                offered("http/2"),
                offered("HTTP/1.1"),
                offered("h2c-14"),
                offered("TLS/1.0"),
                ignored("an empty upgrade", "RFC 9110 7.8", "Connection: Upgrade", "Upgrade:"),
                ignored("two upgrades", "RFC 9110 7.8", "Connection: Upgrade", "Upgrade: websocket", "Upgrade: h2c"),
                ignored(
                        "the same upgrade twice",
                        "RFC 9110 7.8",
                        "Connection: Upgrade",
                        "Upgrade: websocket",
                        "Upgrade: websocket"),
                ignored(
                        "an upgrade with bytes that are no token",
                        "RFC 9110 7.8",
                        "Connection: Upgrade",
                        "Upgrade: web socket"),
                ignored(
                        "an upgrade that Connection does not name",
                        "RFC 9110 7.8",
                        "Connection: keep-alive",
                        "Upgrade: websocket"),
                ignored("Connection without an upgrade", "RFC 9110 7.8", "Connection: Upgrade"),
                Case.passes(
                        "an upgrade with POST that the endpoint declines",
                        "RFC 9110 7.8",
                        Wire.post("Connection: Upgrade", "Upgrade: tcp", "Content-Length: 0"),
                        Wire.arrived(
                                "POST / HTTP/1.1",
                                "Host: a.test",
                                "Content-Length: 0",
                                "Connection: Upgrade",
                                "Upgrade: tcp")),
                Case.passes(
                        "an upgrade to HTTP/2 with POST is not asked for",
                        "h2c 2020",
                        Wire.post("Connection: Upgrade", "Upgrade: h2c", "Content-Length: 0"),
                        Wire.arrived("POST / HTTP/1.1", "Host: a.test", "Content-Length: 0")),
                Case.passes(
                                "an upgrade in HTTP/1.0 is ignored",
                                "RFC 9110 7.8",
                                Wire.head(
                                        "GET / HTTP/1.0",
                                        "Host: a.test",
                                        "Connection: keep-alive, Upgrade",
                                        "Upgrade: websocket"),
                                Wire.GET_ARRIVED)
                        .seen("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: keep-alive\r\n\r\nok"),
                withBody("an upgrade with a body", "Content-Length: 5", "hello"),
                withBody("an upgrade with a chunked body", "Transfer-Encoding: chunked", "5\r\nhello\r\n0\r\n\r\n"),
                withBody("an upgrade before the end of its body", "Content-Length: 100", "hello")
                        .script(Script.early(SWITCHED))
                        .seenThenClosed(ErrorReply.badResponse().closing().text())
                        .arrived(Wire.arrived(
                                        "POST / HTTP/1.1",
                                        "Connection: close",
                                        "Host: a.test",
                                        "Content-Length: 100",
                                        "Connection: Upgrade",
                                        "Upgrade: websocket")
                                + "hello"),
                websocket("an upgrade that the endpoint declines", "RFC 9110 7.8", Wire.OK),
                websocket(
                                "a request behind an upgrade that the endpoint declines",
                                "WebSocket smuggling",
                                "HTTP/1.1 426 Upgrade Required\r\nContent-Length: 2\r\n\r\nno")
                        .sends(Wire.get("Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 777")
                                + Wire.get("X-Second: 1"))
                        .arrived(Wire.getArrived(
                                        "Sec-WebSocket-Version: 777", "Connection: Upgrade", "Upgrade: websocket")
                                + Wire.getArrived("X-Second: 1"))
                        .seen("HTTP/1.1 426 Upgrade Required\r\nContent-Length: 2\r\n\r\nno".repeat(2)),
                websocket("an upgrade that both want", "RFC 6455 4.2.2", "")
                        .script(Script.answerAndClose(SWITCHED + "frames"))
                        .seenThenClosed(SWITCHED + "frames")
                        .notReused(),
                websocket("bytes behind an upgrade that both want", "RFC 6455 4.1", "")
                        .sends(Wire.get("Connection: Upgrade", "Upgrade: websocket") + "frames")
                        .script(Script.answerAndClose(SWITCHED))
                        .seenThenClosed(SWITCHED)
                        .arrived(WEBSOCKET_ARRIVED + "frames")
                        .notReused(),
                badSwitch("a switch to another protocol", "Connection: Upgrade\r\nUpgrade: h2c\r\n"),
                badSwitch("a switch to no protocol", "Connection: Upgrade\r\n"),
                badSwitch("a switch to two protocols", "Connection: Upgrade\r\nUpgrade: websocket, h2c\r\n"),
                Case.badAnswer("a switch nobody asked for", "RFC 9110 15.2.2", SWITCHED));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void isAgreedByBothOrNotAtAll(Case played) throws Exception {
        PROXY.verify(played);
    }
}
