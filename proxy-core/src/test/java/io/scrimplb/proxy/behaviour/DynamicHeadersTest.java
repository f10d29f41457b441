package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.behaviour.ConditionTest.when;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.StatusRange;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Headers that depend on the user, the status or the client's scheme. */
class DynamicHeadersTest {
    static final FilterSpec SHOW_USER = new HeadersSpec(set("X-User", "{user}"), set("X-User", "{user}"));
    private static final String HTTPS = "X-Forwarded-Proto: https";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Answers with the status in {@code X-Status} and the header lines in {@code X-Send}. */
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
            Integer.parseInt(
                    exchange.head().all("X-Status").stream().findFirst().orElse("200")),
            "",
            exchange.head().all("X-Send").toArray(String[]::new))));

    static FilterSpec login(String name) {
        return (RequestFilter) request -> {
            request.setUser("Basic", name);
            return null;
        };
    }

    private static HeaderEditSpec set(String name, String value) {
        return new HeaderEditSpec(Map.of(name, value), Map.of(), List.of());
    }

    private static FilterSpec onStatus(int from, int to, String name, String value) {
        return new HeadersSpec(HeaderEditSpec.NONE, set(name, value), List.of(new StatusRange(from, to)));
    }

    private void start(FilterSpec... filters) {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(filters).trusted("127.0.0.1"));
    }

    private MessageHead get(String target, String... lines) throws IOException {
        return proxy.client().get("a.test", target, lines).head();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "admin ", "\tadmin", "a\r\nX-Admin: 1", "\u0161dmin"})
    void aNameThatAHeaderCannotCarryIsOmitted(String name) throws IOException {
        start(login(name), SHOW_USER);

        MessageHead head = get("/");

        assertThat(head.status()).isEqualTo(200);
        assertThat(head.all("X-User")).isEmpty();
    }

    @Test
    void aLoginForTheRewrittenPathNamesTheUser() throws IOException {
        RequestFilter protective = new RequestFilter() {
            @Override
            public LocalReply apply(FilteredRequest request) {
                return ((RequestFilter) login("{host} $1")).apply(request);
            }

            @Override
            public Protection protection() {
                return Protection.ACCESS;
            }
        };
        start(SHOW_USER, when("paths=/admin", protective), new RewriteSpec(List.of("/x"), false, "/admin", ""));

        assertThat(get("/x").all("X-User")).containsExactly("{host} $1");
    }

    @Test
    void aRedirectEncodesTheUserAndRequiresOne() throws IOException {
        start(new RespondSpec(302, "/{user}/{path}", RespondSpec.PLAIN_TEXT, ""), when("paths=/in", login("/a b?")));

        assertThat(get("/in").all("Location")).containsExactly("/%2Fa%20b%3F/in");
        assertThat(get("/evil.test").status()).isEqualTo(403);
    }

    @Test
    void theLastChangeThatMatchesTheStatusWins() throws IOException {
        start(
                new HeadersSpec(HeaderEditSpec.NONE, set("A", "always")),
                onStatus(200, 299, "A", "{user}"),
                onStatus(201, 201, "A", "{host}"),
                login("anna"));

        assertThat(get("/", "X-Send: A: own").all("A")).containsExactly("anna");
        assertThat(get("/", "X-Status: 201").all("A")).containsExactly("a.test");
        assertThat(get("/", "X-Status: 404").all("A")).containsExactly("always");
    }

    @ParameterizedTest
    @ValueSource(ints = {206, 304})
    void partialAndRevalidatedResponsesAreCachedLikeTheCompleteOne(int status) throws IOException {
        start(onStatus(200, 200, "Cache-Control", "private"), onStatus(200, 200, "A", "complete"));

        MessageHead head = get("/", "X-Status: " + status, "X-Send: Cache-Control: public");

        assertThat(head.all("Cache-Control")).containsExactly("private");
        assertThat(head.all("A")).isEmpty();
    }

    @Test
    void otherStatusesKeepTheApplicationsHeader() throws IOException {
        start(onStatus(200, 299, "Cache-Control", "immutable"));

        assertThat(get("/", "X-Status: 404", "X-Send: Cache-Control: no-cache").all("Cache-Control"))
                .containsExactly("no-cache");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        a.test,      http://a.test/b?c=http://a.test#d, https://a.test/b?c=http://a.test#d
        a.test,      HTTP://A.Test:80/B,        https://a.test/B
        a.test,      http://a.test:443?b,       https://a.test?b
        a.test,      http://a.test,             https://a.test
        a.test:8443, http://a.test:8443/b,      https://a.test:8443/b
        a.test:8443, http://a.test/b,           https://a.test:8443/b
        [::1]:8443,  http://[::1]/b,            https://[::1]:8443/b
        a.test,      http://a.test:8080/b,
        a.test,      http://a.test.evil.test/,
        a.test,      http://www.a.test/,
        a.test,      http://a.test@evil.test/,
        a.test,      http://a.test:80@evil.test/,
        a.test,      http://anna@a.test/,
        a.test,      //a.test/b,
        a.test,      http://a.test/self?q#loop,
        """)
    void aRedirectToTheSameHostStaysOnHttps(String host, String sent, String changed) throws IOException {
        start();
        RawClient client = proxy.client();
        String location = "X-Send: Location: " + sent;

        assertThat(client.get(host, "/self?q", "X-Status: 302", location, HTTPS)
                        .head()
                        .all("Location"))
                .containsExactly(changed == null ? sent : changed);
        assertThat(client.get(host, "/self?q", "X-Status: 302", location).head().all("Location"))
                .as("without HTTPS")
                .containsExactly(sent);
    }

    @ParameterizedTest
    @CsvSource({"303, https://a.test/", "307, http://a.test/"})
    void aFormMayRedirectToItsOwnUrl(int status, String location) throws IOException {
        start();

        RawClient client = proxy.client()
                .head(
                        "POST / HTTP/1.1",
                        "Host: a.test",
                        "Content-Length: 0",
                        HTTPS,
                        "X-Status: " + status,
                        "X-Send: Location: http://a.test/");

        assertThat(client.response().head().all("Location")).containsExactly(location);
    }

    @Test
    void theSchemeChangesAfterThePrefixIsRestoredButNeverInAConfiguredLocation() throws IOException {
        start(
                new RewriteSpec(List.of("/app"), false, "/", ""),
                onStatus(301, 301, "Location", "http://a.test/app/own"));
        String sent = "X-Send: Location: http://a.test/b";

        assertThat(get("/app/a", HTTPS, "X-Status: 302", sent).all("Location")).containsExactly("https://a.test/app/b");
        assertThat(get("/app/b", HTTPS, "X-Status: 302", sent).all("Location")).containsExactly("http://a.test/app/b");
        assertThat(get("/app/a", HTTPS, "X-Status: 301", sent).all("Location"))
                .containsExactly("http://a.test/app/own");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        http://127.0.0.1:PORT/login?a#b,  ://a.test:81/app/login?a#b
        https://127.0.0.1:PORT/login,     ://a.test:81/app/login
        http://127.0.0.1:PORT,            ://a.test:81/app/
        http://localhost:PORT/callback,
        http://[::1]:PORT/callback,
        http://127.0.0.1:1/callback,
        http://127.0.0.1/login,
        http://192.0.2.1:PORT/login,
        http://127.0.0.1:PORT@evil.test/,
        """)
    void theAddressOfTheEndpointInARedirectBecomesThePublicOne(String template, String changed) throws IOException {
        start(new RewriteSpec(List.of("/app"), false, "/", ""));
        String sent = template.replace("PORT", "" + endpoint.address().getPort());

        for (String scheme : List.of("http", "https")) {
            MessageHead head = proxy.client()
                    .get(
                            "a.test:81",
                            "/app/a",
                            "X-Status: 302",
                            "X-Send: Location: " + sent,
                            "X-Forwarded-Proto: " + scheme)
                    .head();

            assertThat(head.all("Location")).containsExactly(changed == null ? sent : scheme + changed);
        }
    }
}
