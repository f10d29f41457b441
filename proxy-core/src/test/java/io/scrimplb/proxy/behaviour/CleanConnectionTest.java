package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.partners.CarelessEndpoint.FAULTY;
import static io.scrimplb.proxy.partners.CarelessEndpoint.FORGED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.CarelessEndpoint;
import io.scrimplb.proxy.partners.CarelessEndpoint.Request;
import io.scrimplb.proxy.partners.RawClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which connections to endpoints are reused after an application or a client has misbehaved. See also {@link SurplusFuzzTest}. */
class CleanConnectionTest {
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    private static final String SMUGGLED = "GET /admin HTTP/1.1\r\nHost: a.test\r\n\r\n";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CarelessEndpoint endpoint = proxy.with(new CarelessEndpoint(null));

    private RawClient start() {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        return proxy.client();
    }

    /** Sends three requests, and returns the number of connections on which they reached the endpoint. */
    private long connectionsForThreeRequests() throws IOException {
        endpoint.requests().clear();
        RawClient client = proxy.client();
        for (String target : List.of("/1", "/2", "/3")) {
            assertThat(client.get("a.test", target).text()).isEqualTo(target);
        }
        return endpoint.requests().stream().map(Request::connection).distinct().count();
    }

    private void sendWithBody(RawClient client, String method, String... more) throws IOException {
        client.send(method + " /public HTTP/1.1\r\nHost: a.test\r\nContent-Length: " + SMUGGLED.length() + "\r\n"
                + String.join("\r\n", more) + (more.length == 0 ? "" : "\r\n") + "\r\n" + SMUGGLED);
    }

    private void assertNothingWasSmuggled() {
        await().until(() -> endpoint.open() == 0);
        assertThat(endpoint.requests())
                .extracting(request -> request.head().target())
                .doesNotContain("/admin");
    }

    @ParameterizedTest
    @CsvSource({
        "GET, Accept: */*",
        "HEAD, Accept: */*",
        "DELETE, Accept: */*",
        "OPTIONS, Accept: */*",
        "PURGE, Accept: */*",
        "PROPFIND, Depth: 1",
        "POST, Accept: */*",
        "POST, TE: trailers",
        "POST, Authorization: NTLM a",
        "PUT, Expect: 100-continue",
        "GET, TE: trailers",
        "GET, Authorization: NTLM a"
    })
    void anIgnoredBodyDoesNotRunAsARequest(String method, String line) throws IOException {
        RawClient client = start();

        sendWithBody(client, method, line);

        assertThat(client.response(method).status()).isEqualTo(200);
        assertNothingWasSmuggled();
        assertThat(connectionsForThreeRequests())
                .as("the application is not blamed")
                .isEqualTo(1);
    }

    @Test
    void anUpgradeDoesNotKeepTheConnectionOpenForAnIgnoredBody() throws IOException {
        RawClient client = start();

        for (String method : List.of("GET", "POST")) {
            sendWithBody(client, method, "Connection: Upgrade", "Upgrade: websocket");

            assertThat(client.response().text()).isEqualTo("/public");
            assertNothingWasSmuggled();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "G", "\r\n", "\r\n\tGET\t/", "VERSION-CONTROL /", "A_B /", "GET\u00a0/", "GET\u0085/"})
    void aBodyThatMayStillBecomeARequestEndsTheConnection(String start) throws IOException {
        RawClient client = start().send("POST /public HTTP/1.1\r\nHost: a.test\r\nContent-Length: 100\r\n\r\n" + start);
        proxy.advanceUntilForwarded();
        client.response();

        assertThat(endpoint.requests().get(0).head().all("Connection")).containsExactly("close");
    }

    @ParameterizedTest
    @CsvSource({
        "POST, '{\"a\": 1}', false",
        "POST, NAME=a, false",
        "POST, --BOUNDARY a, false",
        "PROPFIND, <?xml version, false",
        "PUT, Dear Anna, false",
        "POST, GET /admin, true"
    })
    void onlyABodyThatBeginsLikeARequestEndsTheConnection(String method, String body, boolean ends) throws IOException {
        start().send(method + " / HTTP/1.1\r\nHost: a.test\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .response();

        assertThat(endpoint.requests().get(0).head().all("Connection")).isEqualTo(ends ? List.of("close") : List.of());
    }

    @Test
    void aChunkedBodyOfAGetEndsTheConnection() throws IOException {
        RawClient client = start();

        client.send("GET /public HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n");

        assertThat(client.response().text()).isEqualTo("/public");
        assertThat(endpoint.requests().get(0).head().all("Connection")).containsExactly("close");
    }

    @Test
    void anEmptyBodyOfAGetKeepsTheConnection() throws IOException {
        RawClient client = start();

        client.get("a.test", "/", "Content-Length: 0");

        assertThat(endpoint.requests().get(0).head().all("Connection")).isEmpty();
    }

    @Test
    void anEndpointThatWasCaughtGetsOneRequestOnEachConnection() throws IOException {
        RawClient client = start();
        endpoint.answer(OK + FORGED, "");
        assertThat(connectionsForThreeRequests()).isEqualTo(1);

        assertThat(client.get("a.test", FAULTY).text()).isEqualTo("ok");

        assertThat(connectionsForThreeRequests()).isEqualTo(3);
        sendWithBody(client, "POST", "TE: trailers");
        assertThat(client.response().text()).isEqualTo("/public");
        assertNothingWasSmuggled();
    }

    @Test
    void surplusOnAnIdleConnectionIsCaughtToo() throws IOException {
        assertThat(connectionsAfterIdleConnectionGot(FORGED)).isEqualTo(3);
    }

    @Test
    void aServerMayEndAnIdleConnectionWith408() throws IOException {
        assertThat(connectionsAfterIdleConnectionGot("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n"))
                .isEqualTo(1);
    }

    private long connectionsAfterIdleConnectionGot(String bytes) throws IOException {
        endpoint.answer(OK, bytes);
        start().get("a.test", FAULTY);
        endpoint.finishAnswer();
        await().until(() -> endpoint.open() == 0);
        return connectionsForThreeRequests();
    }

    /** A correct server may take the rest of the upload for a bad request, so a client could otherwise end the pooling at will. */
    @Test
    void bytesAfterAnEarlyResponseAreNotHeldAgainstTheEndpoint() throws IOException {
        RawClient client = start();
        endpoint.answer(OK + "HTTP/1.1 400 Bad Request\r\n\r\n", "");

        client.send("POST " + FAULTY + " HTTP/1.1\r\nHost: a.test\r\nContent-Length: 100\r\n\r\nhello");

        assertThat(client.response().text()).isEqualTo("ok");
        assertThat(connectionsForThreeRequests()).isEqualTo(1);
    }
}
