package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.spec.RouteSpec;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Host and path select the application. Routing uses a normalised path, but the endpoint gets the original bytes. */
class RoutingTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private SpecBuilder spec = SpecBuilder.web();

    /** Adds an application that responds with its name. */
    private RoutingTest route(String host, String prefix, String name) {
        spec = spec.upstream(name, proxy.with(HttpEndpoint.named(name)).address())
                .route(host, prefix, name);
        return this;
    }

    private String answer(String host, String target) throws IOException {
        try (RawClient client = RawClient.connect(proxy.entry())) {
            RawResponse response = client.get(host, target);
            return response.status() == 200 ? response.text() : "status " + response.status();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "blog.example.com, exact",
        "BLOG.Example.COM, exact",
        "blog.example.com:8443, exact",
        "blog.example.com., exact",
        "shop.example.com, wildcard",
        "Shop.EXAMPLE.com:80, wildcard",
        "a.b.example.com, wildcard",
        "x.deep.example.com, deeper",
        "a.b.deep.example.com, deeper",
        "deep.example.com, wildcard",
        "example.com, default",
        "notexample.com, default",
        "127.0.0.1, default",
        "[::1]:80, default",
    })
    void anExactHostWinsOverAWildcardAndALongerWildcardOverAShorterAndAnyOverTheDefault(String host, String expected)
            throws IOException {
        route("*", "/", "default")
                .route("*.example.com", "/", "wildcard")
                .route("*.deep.example.com", "/", "deeper")
                .route("blog.example.com", "/", "exact");
        proxy.start(spec);

        assertThat(answer(host, "/")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/, root",
        "/apix, root",
        "/ap, root",
        "/API, root",
        "/api, api",
        "/api/, api",
        "/api/users, api",
        "/api?x=/api/v2, api",
        "/api/v2x, api",
        "/api/v2, v2",
        "/api/v2/y/z, v2",
        "/?/api, root",
        "/x?/../api, root",
    })
    void aPathPrefixMatchesWholeSegmentsAndTheLongestWins(String target, String expected) throws IOException {
        route("h.test", "/", "root").route("h.test", "/api", "api").route("h.test", "/api/v2", "v2");
        proxy.start(spec);

        assertThat(answer("h.test", target)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/api?q=%zz, api",
        "/api/v4/projects/group%2Fproject, api",
        "/api/@scope%2fname, api",
        "/api/%2540scope%252fname, api",
        "/api/index.jsp;jsessionid=1, api",
        "/api/a\\b, api",
        "/x/a%2fb, root",
        "/x/api%2fy, root",
        "/@scope%2fname, root",
        "/login;jsessionid=1, root",
        "/;jsessionid=1, root",
        "/100%25.html, root",
        "/c%23.html, root",
        "/x%2fapi, root",
        "/@scope%2fname, root",
        "/login;jsessionid=1, root",
        "/100%25, root",
        "/a%20b/.hidden/c..d/e., root",
        "/?/../api;x%2f, root",
    })
    void reservedCharactersReachTheEndpointAsTheyCame(String target, String expected) throws Exception {
        RecordingEndpoint api =
                proxy.with(RecordingEndpoint.answering("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\napi"));
        RecordingEndpoint root =
                proxy.with(RecordingEndpoint.answering("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nroot"));
        proxy.start(spec.upstream("api", api.address())
                .upstream("root", root.address())
                .route("h.test", "/", "root")
                .route("h.test", "/api", "api"));

        assertThat(answer("h.test", target)).isEqualTo(expected);
        RecordingEndpoint reached = expected.equals("api") ? api : root;
        assertThat(reached.next().head().startLine()).isEqualTo("GET " + target + " HTTP/1.1");
    }

    @ParameterizedTest
    @CsvSource({
        "/%61pi/x, api /api/x",
        "/%61%70%69, api /api",
        "/a%70i?q=%zz, api /api?q=%zz",
        "/api//y, api /api//y",
        "/img/https://example.com/a.jpg, root /img/https://example.com/a.jpg",
        "/x/../api/y, api /api/y",
        "/x/%2e%2e/api/y, api /api/y",
        "/x/.%2E/api/y, api /api/y",
        "/./api/y, api /api/y",
        "/x//../api, api /api",
        "/api/../other, root /other",
        "/api/.., root /",
    })
    void aPathIsNormalisedOnlyIfItsReadingsHaveDifferentRoutes(String target, String expected) throws Exception {
        for (String name : List.of("api", "root")) {
            HttpEndpoint endpoint =
                    proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, name + " " + exchange.target())));
            spec.upstream(name, endpoint.address());
        }
        proxy.start(
                spec.route("h.test", "/", "root").route("h.test", "/api", "api").route("whole.test", "/", "root"));

        assertThat(answer("h.test", target)).isEqualTo(expected);
        assertThat(answer("whole.test", target)).isEqualTo("root " + target);
    }

    /** Some programs read each of these as a path of another application. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/api/..;/other",
                "/api/..;x=1/other",
                "/api/..%3bx/other",
                "/api/x%2f..%2f..%2fother",
                "/api/%2e%2e%2fother",
                "/api/..\\other",
                "/api/..%5cother",
                "/api/%252e%252e/other",
                "/api/..%252fother",
                "/api/%25252e./other",
                "/api/%25%32%65%2e/other",
                "/api/%c0%ae%c0%ae/other",
                "/api/..%c0%afother",
                "/api/%e0%80%ae./other",
                "/api/..%20/other",
                "/api;x/..;/other",
                "/;/api/y",
                "/;x=1/api/y",
                "/%2fapi/y",
                "/\\api/y",
                "/%5capi/y",
                "/api%2fy",
                "/api%5cy",
                "/api%252fy",
                "/%2561pi/y",
                "/api%3fx",
                "/api%23x",
                "/api%c0%afy",
            })
    void onAHostDividedByPathAPathThatCanBeReadAsAnotherApplicationsIsRefused(String target) throws Exception {
        route("h.test", "/", "root").route("h.test", "/api", "api").route("whole.test", "/", "whole");
        proxy.start(spec);

        RawResponse response = proxy.client().get("h.test", target);

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("ambiguous-path");
        assertThat(answer("whole.test", target)).isIn("whole", "status 400");
    }

    @Test
    void aPathThatIsDividedFurtherDownIsAmbiguousOnlyThere() throws Exception {
        route("h.test", "/npm", "npm").route("h.test", "/a/b/c", "deep").route("*.test", "/wild/x", "wild");
        proxy.start(spec);

        assertThat(answer("h.test", "/npm/@scope%2fname")).isEqualTo("npm");
        assertThat(answer("h.test", "/a/b/c/d%2fe")).isEqualTo("deep");
        assertThat(answer("h.test", "/a/b%2fc")).isEqualTo("status 400");
        assertThat(answer("h.test", "/wild/x")).isEqualTo("wild");
        assertThat(answer("h.test", "/wild/x%2fy")).isEqualTo("status 400");
    }

    /** Some programs take the text after two slashes for a host, and so {@code //api/other} for {@code /other}. */
    @Test
    void onAHostDividedByPathAPathGoesOutWithOneSlashInFront() throws Exception {
        RecordingEndpoint api = proxy.with(RecordingEndpoint.start());
        proxy.start(spec.upstream("api", api.address())
                .route("h.test", "/api", "api")
                .upstream("root", api.address())
                .route("h.test", "/", "root")
                .route("whole.test", "/", "api"));

        assertThat(answer("h.test", "///api//other?q=//")).isEqualTo("ok");
        assertThat(api.next().head().startLine()).isEqualTo("GET /api/other?q=// HTTP/1.1");
        assertThat(answer("whole.test", "//api/other")).isEqualTo("ok");
        assertThat(api.next().head().startLine()).isEqualTo("GET //api/other HTTP/1.1");
    }

    /** Whoever responds there can get a certificate for the host. */
    @Test
    void whatAnAuthorityAsksGoesToTheApplicationOfTheWholeHostAlone() throws Exception {
        route("h.test", "/", "root")
                .route("h.test", "/.well-known", "thief")
                .route("own.test", "/.well-known/acme-challenge", "certbot")
                .route("own.test", "/", "own")
                .route("parts.test", "/shop", "shop")
                .route("*.test", "/", "wild")
                .route("*", "/", "any");
        proxy.start(spec);

        assertThat(answer("h.test", "/.well-known/acme-challenge/token")).isEqualTo("root");
        assertThat(answer("h.test", "/.well-known//acme-challenge/token")).isEqualTo("root");
        assertThat(answer("h.test", "/%2ewell-known/acme-challenge/token")).isEqualTo("root");
        assertThat(answer("h.test", "/.well-known/other")).isEqualTo("thief");
        assertThat(answer("own.test", "/.well-known/acme-challenge/token")).isEqualTo("certbot");
        assertThat(answer("parts.test", "/.well-known/acme-challenge/token")).isEqualTo("wild");
        assertThat(answer("parts.test", "/other")).isEqualTo("wild");
        assertThat(answer("x.test", "/.well-known/acme-challenge/token")).isEqualTo("wild");
        assertThat(answer("elsewhere", "/.well-known/acme-challenge/token")).isEqualTo("any");
    }

    @Test
    void aPathThatNoRouteOfAKnownHostTakesIsNotFound() throws IOException {
        route("h.test", "/api", "api");
        proxy.start(spec);

        assertThat(answer("h.test", "/")).isEqualTo("status 404");
        assertThat(answer("h.test", "/api")).isEqualTo("api");
    }

    @Test
    void whatLeadsToNobodyIsNotFoundThoughAWildcardWouldTakeIt() throws IOException {
        route("h.test", "/shop", "shop").route("*.test", "/", "wild");
        proxy.start(spec.route("h.test", "/", RouteSpec.NOBODY));

        assertThat(answer("h.test", "/shop/1")).isEqualTo("shop");
        assertThat(answer("h.test", "/login")).isEqualTo("status 404");
        assertThat(answer("h.test", "/.well-known/acme-challenge/x")).isEqualTo("status 404");
        assertThat(answer("other.test", "/login")).isEqualTo("wild");
    }

    @Test
    void anAbsoluteFormTargetIsRoutedByItsHostAndGoesOutInOriginForm() throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.start(spec.upstream("a", endpoint.address()).route("a.test", "/", "a"));
        RawClient client = proxy.client();

        client.head("GET http://a.test/x%2fy?q=1 HTTP/1.1", "Host: a.test");
        assertThat(client.response().status()).isEqualTo(200);
        assertThat(endpoint.next().head().startLine()).isEqualTo("GET /x%2fy?q=1 HTTP/1.1");

        client.head("GET HTTP://A.test HTTP/1.1", "Host: a.test");
        assertThat(client.response().status()).isEqualTo(200);
        assertThat(endpoint.next().head().startLine()).isEqualTo("GET / HTTP/1.1");

        client.head("GET http://a.test?q HTTP/1.1", "Host: a.test");
        assertThat(client.response().status()).isEqualTo(200);
        assertThat(endpoint.next().head().startLine()).isEqualTo("GET /?q HTTP/1.1");
    }

    @Test
    void anAbsoluteFormTargetGivesAnHttp10RequestWithoutHostItsHost() throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.start(spec.upstream("a", endpoint.address()).route("a.test", "/", "a"));
        RawClient client = proxy.client();

        client.head("GET http://a.test/x HTTP/1.0");

        assertThat(client.response().status()).isEqualTo(200);
        assertThat(endpoint.next().head().all("Host")).containsExactly("a.test");
    }

    @Test
    void anHttp10RequestWithoutHostGoesToTheDefault() throws Exception {
        route("*", "/", "default").route("a.test", "/", "a");
        proxy.start(spec);
        RawClient client = proxy.client();

        client.head("GET / HTTP/1.0");

        assertThat(client.response().text()).isEqualTo("default");
    }

    @Test
    void optionsForTheServerAsAWholeGoesToTheHost() throws Exception {
        RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());
        proxy.start(spec.upstream("a", endpoint.address()).route("a.test", "/", "a"));
        RawClient client = proxy.client();

        client.head("OPTIONS * HTTP/1.1", "Host: a.test");

        assertThat(client.response("OPTIONS").status()).isEqualTo(200);
        assertThat(endpoint.next().head().startLine()).isEqualTo("OPTIONS * HTTP/1.1");
    }

    @Test
    void aRouteHoldsAtItsListenerOnly() throws Exception {
        RecordingEndpoint first = proxy.with(RecordingEndpoint.start());
        RecordingEndpoint second = proxy.with(RecordingEndpoint.start());
        proxy.start(spec.http("other", SpecBuilder.anyPort())
                .upstream("first", first.address())
                .upstream("second", second.address())
                .route(SpecBuilder.WEB, "a.test", "/", "first")
                .route("other", "a.test", "/", "second")
                .route("other", "b.test", "/", "second"));

        assertThat(answer("a.test", "/")).isEqualTo("ok");
        assertThat(answer("b.test", "/")).isEqualTo("status 404");
        try (RawClient client = RawClient.connect(proxy.address("other"))) {
            assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        }
        assertThat(first.requests()).hasSize(1);
        assertThat(second.requests()).hasSize(1);
    }

    @Test
    void requestsOfOneConnectionAreRoutedOneByOne() throws Exception {
        route("a.test", "/", "a").route("b.test", "/", "b");
        proxy.start(spec);
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/").text()).isEqualTo("a");
        assertThat(client.get("b.test", "/").text()).isEqualTo("b");
        assertThat(client.get("c.test", "/").status()).isEqualTo(404);
        assertThat(client.get("a.test", "/").text()).isEqualTo("a");
    }

    @ParameterizedTest
    @CsvSource({
        "[2001:db8::1], [2001:0DB8:0:0:0:0:0:0001]:80",
        "[2001:db8::1:0:0:1], [2001:db8:0:0:1::1]",
        "[2001:db8:0:1:1:1:1:1], [2001:db8::1:1:1:1:1]",
        "[64:ff9b::c000:201], [64:ff9b::192.0.2.1]",
        "192.0.2.1, [::ffff:192.0.2.1]",
    })
    void everySpellingOfAnIpv6AddressHasTheSameRoute(String canonical, String spelling) throws IOException {
        route("*", "/", "default").route(canonical, "/", "address");
        proxy.start(spec);

        assertThat(answer(spelling, "/")).isEqualTo("address");
        assertThat(answer("other.test", "/")).isEqualTo("default");
    }
}
