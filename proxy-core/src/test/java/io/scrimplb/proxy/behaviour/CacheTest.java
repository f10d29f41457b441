package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** What the cache stores, who gets it, and for how long. */
@ParameterizedClass(name = "HTTP/{0} to HTTP/{1}")
@CsvSource({"1, 1", "2, 2"})
class CacheTest {
    private static final CacheSpec FIVE_SECONDS = new CacheSpec(true, Duration.ofSeconds(5));
    private static final String MINUTE = "Cache-Control: max-age=60";
    private static final String PUBLIC = "Cache-Control: public, max-age=60";
    private static final String TEXT =
            IntStream.range(0, 20_000).mapToObj(i -> "<li>" + i % 700).collect(Collectors.joining());

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final AtomicInteger answers = new AtomicInteger();
    private final List<MessageHead> received = new CopyOnWriteArrayList<>();
    private volatile HttpEndpoint.Handler application;
    private RawClient client;

    CacheTest(int clientVersion, int endpointVersion) {
        if (clientVersion == 2) {
            proxy.overHttp2();
        }
        if (endpointVersion == 2) {
            proxy.endpointsOverHttp2();
        }
    }

    private SpecBuilder site(FilterSpec... filters) {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            received.add(exchange.head());
            exchange.body().readAllBytes();
            application.handle(exchange);
        }));
        return SpecBuilder.webTo(endpoint.address()).filters(filters);
    }

    private void start(FilterSpec... filters) {
        proxy.start(site(filters));
        client = proxy.client();
    }

    /** Lets the application answer each request with a new number. */
    private void answerWith(int status, String... headers) {
        application = exchange -> exchange.send(status, "answer " + answers.incrementAndGet(), headers);
    }

    private RawResponse get(String target, String... headers) throws IOException {
        return client.get("a.test", target, headers);
    }

    private static String status(RawResponse response) {
        return response.head().value("Cache-Status");
    }

    private static String[] lines(String text) {
        return text.isEmpty() ? new String[0] : text.split(" & ", -1);
    }

    @Test
    void aResponseIsReusedUntilItsLifetimeEnds() throws Exception {
        answerWith(200, MINUTE);
        start(CacheSpec.ON);

        assertThat(status(get("/"))).isEqualTo("scrimp; fwd=miss; stored; ttl=60");
        proxy.advance(Duration.ofSeconds(59));
        RawResponse hit = get("/", "Cache-Control: max-age=0", "User-Agent: another", "Sec-Fetch-Site: none");
        assertThat(hit.text()).isEqualTo("answer 1");
        assertThat(status(hit)).isEqualTo("scrimp; hit; ttl=1");
        assertThat(hit.head().all("Age")).containsExactly("59");
        assertThat(get("/?other").text()).isEqualTo("answer 2");
        assertThat(client.get("b.test", "/").text()).isEqualTo("answer 3");

        proxy.advance(Duration.ofSeconds(1));
        assertThat(get("/").text()).isEqualTo("answer 4");
    }

    @Test
    void withoutTheFilterNothingIsCached() throws Exception {
        answerWith(200, PUBLIC);
        start();

        get("/");
        assertThat(get("/").head().has("Cache-Status")).isFalse();
        assertThat(answers).hasValue(2);
        assertThat(proxy.server().traffic().cacheUsage()).isEmpty();
    }

    @Test
    void whatMayBePersonalIsNotStored() throws Exception {
        start(FIVE_SECONDS);
        String table = """
                200 |                         | Set-Cookie: a=1 & Cache-Control: public, max-age=60 | sets-cookie
                200 |                         | Cache-Control: PRIVATE, max-age=60     | private
                200 |                         | Cache-Control: max-age=60 & Cache-Control: no-store | private
                200 |                         | Cache-Control: private & CDN-Cache-Control: max-age=60 | private
                200 |                         | Cache-Control: no-cache                | no-lifetime
                200 |                         | Pragma: no-cache                       | no-lifetime
                200 |                         | Expires: 0                             | no-lifetime
                200 |                         | Vary: Accept, *                        | vary
                200 |                         | Vary: X-Forwarded-For                  | vary
                200 |                         | Content-Type: text/event-stream        | stream
                404 |                         |                                        | status
                302 |                         | Location: /login                       | status
                429 |                         | Cache-Control: max-age=60              | status
                403 | Referer: elsewhere      | Cache-Control: max-age=60              | status
                200 | Authorization: Bearer x | Cache-Control: public, s-maxage=60     | credentials
                200 | Cookie: a=1             |                                        | cookies
                200 | Cookie: a=1             | Cache-Control: max-age=60 & Vary: Cookie | cookies
                200 | Cookie: a=1             | Cache-Control: public, max-age=0 & ETag: "1" | cookies
                200 | Cookie: a=1             | Cache-Control: public                  | cookies
                200 | X-Api-Key: secret       | Cache-Control: max-age=60              | unknown-header
                200 | Cache-Control: no-store |                                        | private
                200 | Range: bytes=0-1        |                                        | partial
                """;
        for (String row : table.lines().toList()) {
            List<String> cells =
                    Stream.of(row.split("\\|", -1)).map(String::strip).toList();
            answerWith(Integer.parseInt(cells.get(0)), lines(cells.get(2)));
            String path = "/" + answers.get();

            RawResponse first = get(path, lines(cells.get(1)));
            assertThat(status(first)).as(row).endsWith("; detail=" + cells.get(3));
            assertThat(get(path, lines(cells.get(1))).text()).as(row).isNotEqualTo(first.text());
            assertThat(get(path).text())
                    .as(row)
                    .isEqualTo("answer " + answers.get())
                    .isNotEqualTo(first.text());
        }
    }

    @Test
    void aVisitorWhoMayBeLoggedInGetsOnlyPublicResponses() throws Exception {
        start(FIVE_SECONDS);
        answerWith(200);
        get("/page");
        answerWith(200, PUBLIC);
        assertThat(get("/logo", "Cookie: user=ann").text()).isEqualTo("answer 2");

        assertThat(get("/logo", "Cookie: user=bob").text()).isEqualTo("answer 2");
        assertThat(get("/logo", "X-Api-Key: 1").text()).isEqualTo("answer 2");
        assertThat(get("/logo").text()).isEqualTo("answer 2");
        assertThat(get("/logo", "Authorization: Basic eDp5").text()).isEqualTo("answer 3");
        answerWith(200);
        assertThat(get("/page", "Cookie: user=ann").text()).isEqualTo("answer 4");
        assertThat(get("/page", "X-Api-Key: 1").text()).isEqualTo("answer 5");
        assertThat(get("/page").text()).isEqualTo("answer 1");
    }

    @Test
    void aUserWhomAFilterHasLoggedInBypassesTheCache() throws Exception {
        answerWith(200, PUBLIC);
        RequestFilter login = request -> {
            request.info().header("User-Agent").ifPresent(name -> request.setUser("Forward", ""));
            return null;
        };
        start(CacheSpec.ON, login);

        assertThat(get("/", "User-Agent: ann").text()).isEqualTo("answer 1");
        assertThat(get("/").text()).isEqualTo("answer 2");
        assertThat(status(get("/", "User-Agent: ann"))).isEqualTo("scrimp; fwd=bypass; detail=credentials");
    }

    @Test
    void whatAStrangerAddsToARequestReachesNobodyElse() throws Exception {
        application =
                exchange -> exchange.send(200, String.join("\n", exchange.head().lines()), PUBLIC);
        proxy.start(site(CacheSpec.ON).trusted("127.0.0.0/8"));
        client = proxy.client();

        List<String> additions = List.of(
                "X-Forwarded-Host: evil",
                "X-Forwarded-Scheme: evil",
                "Forwarded: host=evil",
                "X-Forwarded-For: evil, 192.0.2.1",
                "True-Client-IP: evil",
                "X-Host: evil",
                "X-HTTP-Method-Override: evil",
                "X-Request-Id: evil",
                "Origin: evil",
                "Accept: application/evil+json",
                "Accept: text/html, evil",
                "CDN-Loop: evil",
                "traceparent: evil");
        for (String addition : additions) {
            String path = "/" + additions.indexOf(addition);
            get(path, addition);
            assertThat(get(path).text()).as(addition).doesNotContain("evil");
        }
        client.head("GET /body HTTP/1.1", "Host: a.test", "Content-Length: 4")
                .send("evil")
                .response();
        assertThat(status(proxy.client().get("a.test", "/body"))).contains("stored");
    }

    @Test
    void aHeaderThatAFilterSetsIsAPartOfTheKey() throws Exception {
        application =
                exchange -> exchange.send(200, exchange.head().first("X-Staff").orElse("no"), MINUTE);
        RequestFilter staff = request -> {
            request.info()
                    .header("User-Agent")
                    .ifPresent(name -> request.editRequest(HeaderEdit.set("X-Staff", "yes")));
            return null;
        };
        start(CacheSpec.ON, staff);

        assertThat(get("/", "User-Agent: office").text()).isEqualTo("yes");
        assertThat(get("/").text()).isEqualTo("no");
        assertThat(status(get("/", "User-Agent: office"))).contains("hit");
    }

    @Test
    void filtersRunBeforeEveryHit() throws Exception {
        answerWith(200, MINUTE);
        RequestFilter door = request -> request.info().header("Referer").isPresent() ? LocalReply.of(403) : null;
        start(CacheSpec.ON, door);

        get("/");
        assertThat(get("/", "Referer: elsewhere").status()).isEqualTo(403);
    }

    @Test
    void aFilterCanKeepPagesOutOfTheCache() throws Exception {
        answerWith(200, PUBLIC);
        var noStore = new HeaderEditSpec(Map.of("Cache-Control", "no-store"), Map.of(), List.of());
        start(
                under("/api", CacheSpec.OFF),
                FIVE_SECONDS,
                under("/account", new HeadersSpec(HeaderEditSpec.NONE, noStore)));

        for (String path : List.of("/api", "/account", "/api", "/account", "/", "/")) {
            get(path);
        }
        assertThat(answers).hasValue(5);
    }

    private static FilterSpec under(String path, FilterSpec filter) {
        var when = new Condition(List.of(), List.of(path), List.of(), List.of(), List.of(), List.of(), Map.of());
        return new ConditionalSpec(when, List.of(), filter);
    }

    @Test
    void eachVariantIsStoredByItself() throws Exception {
        start(CacheSpec.ON);
        for (String response : List.of("Vary: Accept-Language", "Content-Language: x")) {
            application = exchange ->
                    exchange.send(200, exchange.head().first("Accept-Language").orElse("none"), MINUTE, response);
            String path = "/" + received.size();
            received.clear();
            for (int round = 0; round < 2; round++) {
                assertThat(get(path, "Accept-Language: de").text()).isEqualTo("de");
                assertThat(get(path, "Accept-Language: fr").text()).isEqualTo("fr");
                assertThat(get(path).text()).isEqualTo("none");
            }
            assertThat(received).hasSize(3);
        }
    }

    @Test
    void aFormatThatWasChosenWithoutVaryReachesNoBrowser() throws Exception {
        application = exchange -> exchange.send(
                200,
                "page",
                "Content-Type: "
                        + (exchange.head().value("Accept").contains("html") ? "text/html" : "application/ld+json"));
        start(FIVE_SECONDS);

        get("/", "Accept: */*");
        assertThat(get("/", "Accept: text/html, */*;q=0.8").head().value("Content-Type"))
                .isEqualTo("text/html");
    }

    @Test
    void aClientWithoutCompressionDoesNotTurnItOffForOthers() throws Exception {
        application = exchange -> exchange.send(
                200, "page", exchange.head().has("Accept-Encoding") ? "Content-Encoding: gzip" : "X-Plain: 1");
        start(FIVE_SECONDS);

        for (int round = 0; round < 2; round++) {
            assertThat(get("/", "Accept-Encoding: gzip").head().has("Content-Encoding"))
                    .isTrue();
            assertThat(get("/").head().has("Content-Encoding")).isFalse();
        }
        assertThat(received).hasSize(2);
    }

    @Test
    void aFilterCanStateWhatAPageVariesWith() throws Exception {
        application = exchange -> exchange.send(200, exchange.head().value("Accept-Language"));
        var vary = new HeaderEditSpec(Map.of("Vary", "Accept-Language"), Map.of(), List.of());
        start(FIVE_SECONDS, new HeadersSpec(HeaderEditSpec.NONE, vary));

        for (String language : List.of("de", "en", "de")) {
            assertThat(get("/", "Accept-Language: " + language).text()).isEqualTo(language);
        }
        assertThat(received).hasSize(2);
    }

    @Test
    void conditionsRangesAndHeadAreAnsweredFromTheCopy() throws Exception {
        String modified = "Fri, 01 May 2026 12:00:00 GMT";
        application = exchange -> exchange.send(200, TEXT, MINUTE, "ETag: \"1\"", "Last-Modified: " + modified);
        start(CacheSpec.ON);

        get("/", "If-None-Match: \"0\"");
        assertThat(received.get(0).all("If-None-Match"))
                .as("with nothing stored")
                .containsExactly("\"0\"");
        assertThat(get("/", "If-None-Match: \"0\", W/\"1\"").status()).isEqualTo(304);
        assertThat(get("/", "If-Modified-Since: " + modified).status()).isEqualTo(304);
        assertThat(get("/", "If-None-Match: \"0\"", "If-Modified-Since: " + modified)
                        .text())
                .isEqualTo(TEXT);
        RawResponse part = get("/", "Range: bytes=70000-70009", "If-Range: \"1\"");
        assertThat(part.text()).isEqualTo(TEXT.substring(70_000, 70_010));
        assertThat(part.head().value("Content-Range")).isEqualTo("bytes 70000-70009/" + TEXT.length());
        assertThat(get("/", "Range: bytes=0-1", "If-Range: \"0\"").text()).isEqualTo(TEXT);
        assertThat(get("/", "Range: bytes=999999-").status()).isEqualTo(416);
        RawResponse head = client.head("HEAD / HTTP/1.1", "Host: a.test").response("HEAD");
        assertThat(head.head().value("Content-Length")).isEqualTo("" + TEXT.length());
        assertThat(get("/").text()).isEqualTo(TEXT);
        assertThat(received).hasSize(1);
    }

    @Test
    void theApplicationCanConfirmAnExpiredCopy() throws Exception {
        application = exchange -> exchange.send(200, TEXT, "Cache-Control: no-cache", "ETag: \"1\"", "X-Note: old");
        start(CacheSpec.ON);
        get("/");
        application = exchange -> exchange.raw("HTTP/1.1 304 Not Modified\r\nX-Note: new\r\n" + MINUTE + "\r\n\r\n");

        RawResponse confirmed = get("/");
        assertThat(received.get(1).value("If-None-Match")).isEqualTo("\"1\"");
        assertThat(confirmed.text()).isEqualTo(TEXT);
        assertThat(confirmed.head().all("X-Note")).containsExactly("new");
        assertThat(status(confirmed)).startsWith("scrimp; fwd=stale; fwd-status=304");
        assertThat(status(get("/"))).contains("hit");
    }

    @Test
    void aCookieInAConfirmationGoesOnlyToItsRequest() throws Exception {
        answerWith(200, "Cache-Control: no-cache", "ETag: \"1\"");
        start(CacheSpec.ON);
        get("/");
        application =
                exchange -> exchange.raw("HTTP/1.1 304 Not Modified\r\nSet-Cookie: a=1\r\n" + MINUTE + "\r\n\r\n");

        RawResponse own = get("/");
        assertThat(own.text() + own.head().all("Set-Cookie")).isEqualTo("answer 1[a=1]");
        answerWith(200);
        assertThat(get("/").text()).isEqualTo("answer 2");
    }

    @Test
    void aSuccessfulChangeDropsTheCopiesThatItNames() throws Exception {
        answerWith(200, MINUTE);
        start(CacheSpec.ON);
        List<String> paths = List.of("/post", "/list", "/other");
        for (String path : paths) {
            get(path);
        }

        answerWith(403);
        client.head("POST /other HTTP/1.1", "Host: a.test", "Content-Length: 0").response();
        answerWith(303, "Location: http://a.test/list#top");
        client.head("POST /post HTTP/1.1", "Host: a.test", "Content-Length: 0").response();

        answerWith(200, MINUTE);
        assertThat(List.of(
                        get("/post").text(), get("/list").text(), get("/other").text()))
                .containsExactly("answer 6", "answer 7", "answer 3");
    }

    @Test
    void aCompressedCopyIsKeptWithTheResponse() throws Exception {
        application = exchange -> exchange.send(200, TEXT, MINUTE, "Content-Type: text/html", "ETag: \"1\"");
        start(CacheSpec.ON, CompressSpec.ON);
        assertThat(gunzip(get("/", "Accept-Encoding: gzip"))).isEqualTo(TEXT);
        long plainBytes = proxy.server().traffic().cacheUsage().get("app").bytes();

        RawResponse packed = get("/", "Accept-Encoding: gzip");
        assertThat(gunzip(packed)).isEqualTo(TEXT);
        assertThat(packed.head().value("Content-Length")).isEqualTo("" + packed.body().length);
        assertThat(packed.head().value("Vary")).isEqualTo("Accept-Encoding");
        assertThat(get("/", "Accept-Encoding: gzip").body()).isEqualTo(packed.body());
        assertThat(proxy.server().traffic().cacheUsage().get("app").bytes())
                .isEqualTo(plainBytes + packed.body().length);
        assertThat(get(
                                "/",
                                "Accept-Encoding: gzip",
                                "If-None-Match: " + packed.head().value("ETag"))
                        .status())
                .isEqualTo(304);
        assertThat(get("/").text()).isEqualTo(TEXT);
        assertThat(received).hasSize(1);
    }

    private static String gunzip(RawResponse response) throws IOException {
        return new String(
                new GZIPInputStream(new ByteArrayInputStream(response.body())).readAllBytes(),
                StandardCharsets.ISO_8859_1);
    }

    @Test
    void aRedirectToTheEndpointIsCorrectedForEverybody() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> application.handle(exchange)));
        answerWith(
                301, MINUTE, "Location: http://127.0.0.1:" + endpoint.address().getPort() + "/new");
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(CacheSpec.ON));
        client = proxy.client();

        List<String> first = get("/").head().all("Location");
        assertThat(get("/").head().all("Location"))
                .isEqualTo(first)
                .singleElement()
                .asString()
                .endsWith("/new");
        assertThat(answers).hasValue(1);
    }

    @Test
    void theLogAndTheCountersShowWhatTheCacheDid() throws Exception {
        RecordingAccessLog log = proxy.logged();
        answerWith(200, MINUTE);
        start(CacheSpec.ON);

        get("/");
        AccessRecord stored = log.next();
        get("/");
        AccessRecord hit = log.next();
        get("/", "Cookie: a=1");

        assertThat(List.of(stored.cache(), hit.cache(), log.next().cache()))
                .containsExactly(CacheOutcome.STORED, CacheOutcome.HIT, CacheOutcome.COOKIES);
        assertThat(stored.backend()).isNotNull();
        assertThat(hit.backend()).isNull();
        proxy.awaitNothingInFlight();
        assertThat(log.isEmpty()).isTrue();
        assertThat(proxy.server().traffic().applications())
                .filteredOn(counters -> counters.application().equals("app"))
                .allMatch(counters -> counters.requests() == 3 && counters.cacheOutcomes(CacheOutcome.HIT) == 1);
    }
}
