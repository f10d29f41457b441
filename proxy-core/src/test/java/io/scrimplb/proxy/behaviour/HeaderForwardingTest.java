package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which header lines reach an endpoint, and in which form. See package {@code strict} for what clients must not be able to forge.
 */
class HeaderForwardingTest {
    private static final Set<String> OURS = Set.of(
            "x-forwarded-for",
            "x-forwarded-proto",
            "x-forwarded-host",
            "x-forwarded-port",
            "x-real-ip",
            "x-request-id",
            "cdn-loop");

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());

    /** Sends a GET with these lines after its Host, and returns the head that reached the endpoint. */
    private MessageHead forwardedFromTrusted(String... lines) throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8").trusted("::1/128"));
        return send(lines);
    }

    private MessageHead send(String... lines) throws IOException, InterruptedException {
        RawResponse response = proxy.client().get("a.test", "/", lines);
        assertThat(response.status()).isEqualTo(200);
        return endpoint.next().head();
    }

    @Test
    void identityAndPathHeadersAreRemovedEvenForATrustedProxy() throws Exception {
        MessageHead head = forwardedFromTrusted(
                "Remote-User: forged",
                "x-before: 1",
                "REMOTE_GROUPS: forged",
                "Remote.Email: forged",
                "X-Forwarded-User: forged",
                "X-Client-Subject: forged",
                "remote-user-agent: 2",
                "Client-Cert: forged",
                "X-Original-URL: /forged",
                "X_Rewrite_Url: /forged",
                "X-Forwarded-Uri: /forged",
                "SCRIPT_NAME: /forged",
                "Script-Name: /forged",
                "X-Script-Name: /forged",
                "X-Forwarded-Prefix: /forged",
                "Remote-User: forged again");

        assertThat(head.raw()).doesNotContain("forged").contains("x-before: 1\r\nremote-user-agent: 2\r\n");
    }

    private static List<String> linesOfTheClient(MessageHead head) {
        return head.fields().stream()
                .filter(field -> !OURS.contains(field.name().toLowerCase(Locale.ROOT)))
                .map(MessageHead.Field::toString)
                .toList();
    }

    @Test
    void theOtherLinesKeepTheirOrderTheirCaseAndTheirBytes() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head(
                "GET /a%2fb;p=1?q=%zz&r=[]|{} HTTP/1.1",
                "uSER-aGENT: x/1 (a; b)",
                "Host: Blog.Example.com:8443",
                "accept:*/*",
                "X-Twice: one",
                "Cookie: a=b; c=\"d e\"",
                "X-Empty:",
                "X-Twice: two",
                "x-bytes: \u00e9\u00ff\t|",
                "traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                "tracestate: congo=t61rcWkgMzE",
                "Authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");

        assertThat(client.response().status()).isEqualTo(200);
        MessageHead head = endpoint.next().head();
        assertThat(head.startLine()).isEqualTo("GET /a%2fb;p=1?q=%zz&r=[]|{} HTTP/1.1");
        assertThat(linesOfTheClient(head))
                .containsExactly(
                        "uSER-aGENT: x/1 (a; b)",
                        "Host: Blog.Example.com:8443",
                        "accept: */*",
                        "X-Twice: one",
                        "Cookie: a=b; c=\"d e\"",
                        "X-Empty: ",
                        "X-Twice: two",
                        "x-bytes: \u00e9\u00ff\t|",
                        "traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                        "tracestate: congo=t61rcWkgMzE",
                        "Authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
    }

    @Test
    void aRequestWithoutForwardingLinesGetsThem() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        int port = proxy.web().getPort();

        proxy.client().get("Blog.example.com:" + port, "/");

        MessageHead head = endpoint.next().head();
        assertThat(head.all("X-Forwarded-For")).containsExactly("127.0.0.1");
        assertThat(head.all("X-Forwarded-Proto")).containsExactly(proxy.scheme());
        assertThat(head.all("X-Forwarded-Host")).containsExactly("Blog.example.com:" + port);
        assertThat(head.all("X-Forwarded-Port")).containsExactly(Integer.toString(port));
        assertThat(head.all("X-Request-Id")).hasSize(1);
    }

    @Test
    void aTrustedProxyIsBelievedAndItsOwnAddressAppended() throws Exception {
        MessageHead head = forwardedFromTrusted(
                "X-Forwarded-For: 198.51.100.7",
                "X-Forwarded-Proto: https",
                "X-Forwarded-Host: shop.test",
                "X-Forwarded-Port: 443");

        assertThat(String.join(", ", head.all("X-Forwarded-For"))).isEqualTo("198.51.100.7, 127.0.0.1");
        assertThat(head.all("X-Forwarded-Proto")).containsExactly("https");
        assertThat(head.all("X-Forwarded-Host")).containsExactly("shop.test");
        assertThat(head.all("X-Forwarded-Port")).containsExactly("443");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "https | Accept: */* | 443",
                "http | Accept: */* | 80",
                "HTTPS, http | X-Forwarded-Host: [::1] | 443",
                "https | X-Forwarded-Host: shop.test:8443, inner:81 | 8443"
            })
    void thePortIsThatOfTheUrlWhichTheClientOfATrustedProxyRequested(String scheme, String header, String port)
            throws Exception {
        assertThat(forwardedFromTrusted("X-Forwarded-Proto: " + scheme, header).all("X-Forwarded-Port"))
                .containsExactly(port);
    }

    @Test
    void severalLinesOfATrustedProxyKeepTheirOrder() throws Exception {
        MessageHead head =
                forwardedFromTrusted("X-Forwarded-For: 198.51.100.7, 203.0.113.1", "X-Forwarded-For: 203.0.113.2");

        assertThat(String.join(", ", head.all("X-Forwarded-For")))
                .isEqualTo("198.51.100.7, 203.0.113.1, 203.0.113.2, 127.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "X-Forwarded-Proto",
                "X-Forwarded-Host",
                "X-Forwarded-Port",
                "X-Forwarded-Scheme",
                "X-Forwarded-Ssl",
                "CF-Connecting-IP"
            })
    void aForwardingHeaderWithOneValueKeepsItsLastLine(String name) throws Exception {
        MessageHead head = forwardedFromTrusted(
                name + ": forged", name.toUpperCase(Locale.ROOT) + ": forged too", "X-Between: 1", name + ": last");

        assertThat(head.all(name)).containsExactly("last");
        assertThat(head.all("X-Between")).containsExactly("1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Forwarded", "X-Original-Forwarded-For", "Forwarded-For"})
    void aForwardingHeaderThatIsAListArrivesAsOneLine(String name) throws Exception {
        MessageHead head = forwardedFromTrusted(name + ": a, b", "X-Between: 1", name + ":", name + ": c", name + ":");

        assertThat(head.all(name)).containsExactly("a, b, c");
        assertThat(head.all("X-Between")).containsExactly("1");
    }

    @Test
    void thePortFollowsFromTheLastLines() throws Exception {
        MessageHead head = forwardedFromTrusted(
                "X-Forwarded-Proto: http",
                "X-Forwarded-Host: forged.test:81",
                "X-Forwarded-Proto: https",
                "X-Forwarded-Host: shop.test");

        assertThat(head.all("X-Forwarded-Port")).containsExactly("443");
    }

    @Test
    void aTrustedProxyThatSaysNothingGetsTheLinesAsAnyone() throws Exception {
        MessageHead head = forwardedFromTrusted();

        assertThat(head.all("X-Forwarded-For")).containsExactly("127.0.0.1");
        assertThat(head.all("X-Forwarded-Proto")).containsExactly(proxy.scheme());
        assertThat(head.all("X-Forwarded-Host")).containsExactly("a.test");
    }

    @Test
    void aPeerOutsideTheTrustedNetworksIsNotBelieved() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("10.0.0.0/8").trusted("192.168.0.0/16"));

        assertThat(send("X-Forwarded-For: 6.6.6.6").all("X-Forwarded-For")).containsExactly("127.0.0.1");
    }

    @Test
    void everyRequestGetsAnIdOfItsOwn() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        assertThat(List.of(send().value("X-Request-Id"), send().value("X-Request-Id"), send().value("X-Request-Id")))
                .doesNotHaveDuplicates();
    }
}
