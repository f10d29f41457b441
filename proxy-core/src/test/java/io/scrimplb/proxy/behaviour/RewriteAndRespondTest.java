package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.behaviour.ConditionTest.when;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.exchange.RequestWriter;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RewriteAndRespondTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Says what it got, and sends the header line in {@code X-Send} back. */
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
            200,
            exchange.target() + " " + exchange.head().all("Host")
                    + exchange.head().all("X-Forwarded-Host") + exchange.head().all("X-Forwarded-Prefix"),
            exchange.head().all("X-Send").toArray(String[]::new))));

    private void start(FilterSpec... filters) {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(filters));
    }

    private static RewriteSpec rewrite(String prefix, String path, String host) {
        return new RewriteSpec(List.of(prefix), false, path, host);
    }

    private static RespondSpec redirect(String location) {
        return new RespondSpec(308, location, RespondSpec.PLAIN_TEXT, "");
    }

    private RawResponse get(String target, String... lines) throws IOException {
        return proxy.client().get("a.test", target, lines);
    }

    @ParameterizedTest
    @CsvSource({
        "/sync, /, /sync/a%2Fb%20c?d=%2F, /a%2Fb%20c?d=%2F",
        "/sync, /, /sync/, /",
        "/app, /base, /app/x/../y, /base/y",
        "/sync, /, //%73ync//evil.test/, /evil.test/",
        "/sync, /, http://a.test/sync/x, /x",
        "/a/b/, /v1, /a/b?c, /v1?c",
        "/a/b, /v1/, /a/b/c, /v1/c",
        "/, /base, /x, /base/x",
        "/, /base, /, /base/",
        "/sync, /, /synced, /synced"
    })
    void thePrefixIsReplacedAndTheRestStaysUndecoded(String prefix, String path, String sent, String got)
            throws IOException {
        start(rewrite(prefix, path, ""));

        assertThat(get(sent).text()).startsWith(got + " [a.test]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/app/..;/secret", "/app/%252e%252e/secret", "/app/..%5csecret", "/app%2fx"})
    void noPathLeadsOutOfTheNewPrefix(String sent) throws IOException {
        start(rewrite("/app", "/base", ""));

        assertThat(get(sent).status()).isEqualTo(400);
    }

    @Test
    void theApplicationLearnsOfTheOriginalHostAndPrefixByEitherVersionOfHttp() throws IOException {
        start(rewrite("/sync", "/", "localhost:8384"));
        String expected = "/x [localhost:8384][a.test][/sync]";

        assertThat(get("/sync/x", "X-Forwarded-Prefix: /forged").text()).isEqualTo(expected);
        assertThat(proxy.with(H2Client.connect(proxy.web()))
                        .fetch("a.test", "/sync/x")
                        .text())
                .isEqualTo(expected);
    }

    @Test
    void aRewriteEndsWithItsRequest() throws IOException {
        start(when("paths=/a", rewrite("/a", "/", "localhost")));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/a/x").text()).startsWith("/x [localhost]");
        assertThat(client.get("a.test", "/b/x").text()).isEqualTo("/b/x [a.test][a.test][]");
    }

    @Test
    void theFirstPathAndTheFirstHostCount() throws IOException {
        start(
                when("exact=/icon", new RewriteSpec(List.of(), true, "/static/icon.png", "")),
                rewrite("/", "/base", "one.test"),
                rewrite("/", "/other", "two.test"));

        assertThat(get("/icon?1").text()).startsWith("/static/icon.png?1 [one.test]");
        assertThat(get("/x").text()).startsWith("/base/x [one.test]");
    }

    @Test
    void aPageAtTheBarePrefixIsRedirectedAndOtherRequestsAreNot() throws IOException {
        start(rewrite("/sync", "/", ""));

        assertThat(get("/sync?a").head().all("Location")).containsExactly("/sync/?a");
        assertThat(proxy.client()
                        .head("DELETE /sync HTTP/1.1", "Host: a.test")
                        .response()
                        .text())
                .startsWith("/ ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /sync | /       | Location   | /login?next=/a#b             | /sync/login?next=/a#b
        /sync | /       | Location   | /sync/login                  | /sync/login
        /sync | /       | Location   | http://localhost:8384/login  | http://a.test/sync/login
        /sync | /       | Location   | https://a.test               | https://a.test/sync/
        /sync | /       | Location   | https://other.test/login     | https://other.test/login
        /sync | /       | Location   | //other.test/login           | //other.test/login
        /sync | /       | Location   | login                        | login
        /sync | /sync/1 | Location   | /sync/1/x                    | /sync/x
        /sync | /v1     | Location   | /elsewhere                   | /elsewhere
        /     | /base   | Location   | /base//evil.test             | /evil.test
        /sync | /       | Set-Cookie | a=/; Path=/; HttpOnly        | a=/; Path=/sync; HttpOnly
        /sync | /       | Set-Cookie | a=b; path=/x; Domain=localhost | a=b; path=/sync/x
        /sync | /       | Set-Cookie | __Host-a=b; Path=/; Secure   | __Host-a=b; Path=/; Secure
        """)
    void redirectsAndCookiesAreMappedBack(String prefix, String path, String header, String sent, String got)
            throws IOException {
        start(rewrite(prefix, path, "localhost"));

        RawResponse response = get("/sync/", "X-Send: " + header + ": " + sent, "X-Send: Set-Cookie: last=1");

        assertThat(response.head().all(header)).first().isEqualTo(got);
        assertThat(response.head().all("Set-Cookie")).last().isEqualTo("last=1");
    }

    @Test
    void healthChecksGetTheHostButKeepTheirPath() {
        FilterChain filters = FilterChain.compile(List.of(rewrite("/", "/base", "localhost")), null, new ClientRates());
        Function<Boolean, String> check = ownHost -> new String(
                RequestWriter.healthCheck(
                        "/up", "a.test", SiteSpec.UNKNOWN, InetAddress.getLoopbackAddress(), filters, ownHost),
                StandardCharsets.US_ASCII);

        assertThat(check.apply(false))
                .startsWith("GET /up ")
                .contains("\nHost: localhost\r")
                .doesNotContain("\nHost: a.test");
        assertThat(check.apply(true)).contains("\nHost: a.test\r");
    }

    @ParameterizedTest
    @CsvSource({
        "https://b.test{path}{query}, /a%20b?c=d, https://b.test/a%20b?c=d",
        "https://www.{host}/, /a, https://www.a.test/",
        "{path}, //evil.test/x, /evil.test/x",
        "/{path}, /evil.test/x, /evil.test/x",
        "{path}/index.html, /, /index.html"
    })
    void aRedirectLeadsOnlyWhereItsRuleSays(String location, String sent, String got) throws IOException {
        start(redirect(location));

        RawResponse response = get(sent);

        assertThat(response.status()).isEqualTo(308);
        assertThat(response.head().all("Location")).containsExactly(got);
        assertThat(endpoint.connections()).isZero();
    }

    @Test
    void anAnswerHasTheHeadersOfFiltersButNoErrorOfTheProxy() throws IOException {
        HeaderEditSpec set =
                new HeaderEditSpec(Map.of("X-Cors", "yes", "X-Scrimp-Error", "forged"), Map.of(), List.of());
        start(
                new HeadersSpec(HeaderEditSpec.NONE, set),
                when("exact=/a", new RespondSpec(200, "", "application/json", "{\"{host}\":1}")));

        RawResponse response = get("/a");

        assertThat(response.text()).isEqualTo("{\"{host}\":1}");
        assertThat(response.head().all("Content-Type")).containsExactly("application/json");
        assertThat(response.head().all("X-Cors")).containsExactly("yes");
        assertThat(response.head().all("X-Scrimp-Error")).isEmpty();
        assertThat(get("/b").text()).startsWith("/b ");
    }

    @Test
    void aRedirectToAnotherSpellingDoesNotFitItsOwnTarget() throws IOException {
        start(when("exact=/App", redirect("/app/")));

        assertThat(get("/App").status()).isEqualTo(308);
        assertThat(get("/app/").status()).isEqualTo(200);
    }

    @Test
    void aDirectoryWithTheNameOfThePrefixGetsItsSlash() throws IOException {
        start(rewrite("/docs", "/", ""));

        // The byte 0x85 occurs in UTF-8, but a regular expression takes it for a line break.
        assertThat(get("/docs/a", "X-Send: Location: /a/?q=\u00d1\u0085b")
                        .head()
                        .all("Location"))
                .containsExactly("/docs/a/?q=\u00d1\u0085b");
        assertThat(get("/docs/docs", "X-Send: Location: /docs/").head().all("Location"))
                .containsExactly("/docs/docs/");
    }

    @Test
    void theErrorsOfServedFilesGetTheApplicationsPagesAndOtherErrorsDoNot() throws IOException {
        HttpEndpoint failing = proxy.with(HttpEndpoint.start(exchange ->
                exchange.send(404, "own", "Server: " + exchange.target().substring(1))));
        proxy.start(SpecBuilder.webTo(failing.address())
                .filters(new ErrorPagesFilter(
                        List.of(new ErrorPagesFilter.Page(new StatusRange(404, 404), "<p>gone")))));

        assertThat(get("/" + ErrorPagesFilter.FILE_SERVER).text()).isEqualTo("<p>gone");
        assertThat(get("/nginx").text()).isEqualTo("own");
    }

    @Test
    void anAnswerSkipsNoLaterFilter() throws IOException {
        start(redirect("/a"), rewrite("/x", "/", ""), new RateLimitSpec(1, Duration.ofHours(1)));

        assertThat(get("/").status()).isEqualTo(308);
        assertThat(get("/x").status()).isEqualTo(429);
    }

    @Test
    void challengesOfCertificateAuthoritiesAreNeitherAnsweredNorRedirected() throws IOException {
        start(redirect("https://b.test{path}"));

        assertThat(get("/.well-known/%61cme-challenge/token").status()).isEqualTo(404);
    }

    @Test
    void aLongPrefixCannotMultiplyTheSizeOfCookies() throws IOException {
        String prefix = "/" + "p".repeat(1000);
        start(rewrite(prefix, "/", ""));

        RawResponse response = get(
                prefix + "/",
                "X-Send: Set-Cookie: first=1; Path=/",
                "X-Send: Set-Cookie: huge=1" + ";Path=/".repeat(20));

        assertThat(response.head().all("Set-Cookie")).containsExactly("first=1; Path=" + prefix);
    }

    /** Scanning the path again for each rewrite and each suffix would take seconds for every request. */
    @Test
    @Tag(Part.SLOW)
    void rewritesDoNotMultiplyTheCostOfConditions() throws IOException {
        List<String> none = List.of();
        List<String> suffixes =
                IntStream.range(0, 128).mapToObj(Integer::toString).toList();
        FilterSpec[] filters = new FilterSpec[200];
        // The new prefixes must not end in a digit, or the search for suffixes would stop at the first segment.
        Arrays.setAll(filters, i -> rewrite("/", "/" + i + "r", ""));
        filters[0] = new ConditionalSpec(
                new Condition(none, List.of("/x"), none, suffixes, none, none, Map.of()),
                List.of(),
                new DenySpec(List.of("0.0.0.0/0")));
        start(filters);

        // The search ends at the first match. Compare the best times, which the compiler hardly affects.
        long noMatch = Long.MAX_VALUE;
        long earlyMatch = Long.MAX_VALUE;
        for (int i = 0; i < TestSize.of(5, 30); i++) {
            noMatch = Math.min(noMatch, nanosToGet("/z".repeat(15_000)));
            earlyMatch = Math.min(earlyMatch, nanosToGet("/1".repeat(15_000)));
        }
        assertThat(noMatch).isLessThan(10 * earlyMatch);
        assertThat(get("/x/a127").status()).isEqualTo(403);
    }

    private long nanosToGet(String path) throws IOException {
        long start = proxy.loopCpuNanos();
        assertThat(get(path).status()).isEqualTo(200);
        return proxy.loopCpuNanos() - start;
    }
}
