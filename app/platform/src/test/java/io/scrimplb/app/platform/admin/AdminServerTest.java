package io.scrimplb.app.platform.admin;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AdminServerTest {
    private static final List<Resource> RESOURCES = List.of(
            new Resource(
                    "GET",
                    "/api/v1/things/{name}",
                    Access.READ,
                    request -> Reply.text(
                            200,
                            request.variable("name") + " "
                                    + request.parameter("as").orElse("-"))),
            new Resource(
                    "PUT",
                    "/api/v1/sites/{name}",
                    Access.OPERATE,
                    request -> Reply.text(200, "saved")
                            .withChange(
                                    Change.ofApplication(Change.Kind.CONFIGURATION, request.variable("name"), "changed")
                                            .withDetail("added a password"))
                            .with("ETag", "1")),
            new Resource("GET", "/api/v1/offers", Access.ANNOUNCE, request -> Reply.text(200, "none")),
            new Resource("PUT", "/api/v1/offers", Access.ANNOUNCE, request -> Reply.text(200, "taken")),
            new Resource(
                    "PUT",
                    "/api/v1/things/{name}",
                    Access.OPERATE,
                    request -> Reply.text(
                            201,
                            request.caller().name() + " " + request.ifMatch().orElse("-") + " " + request.text())));

    private static final String TOKEN = "s3cret-0123456789";
    private static final String BEARER = "Authorization: Bearer " + TOKEN;

    private final List<String> notReady = new CopyOnWriteArrayList<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private AdminServer server;

    private AdminServer start(@Nullable String token) throws StartException {
        server = TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), token, List::of, sources());
        return server;
    }

    private AdminSources sources() {
        return new AdminSources(
                () -> notReady,
                out -> out.write("scrimp_routes 3.0\n".getBytes(StandardCharsets.UTF_8)),
                out -> out.write("{\"version\": \"1.2.3\"}".getBytes(StandardCharsets.UTF_8)),
                RESOURCES,
                (change, author) -> events.add(change.subject() + " " + change.message(author)));
    }

    @AfterEach
    void close() {
        if (server != null) {
            server.close();
            server.close();
        }
    }

    private record Answer(int status, String head, String body) {}

    /** Uses a socket, because HTTP clients do not allow to set Host. */
    private Answer ask(String method, String path, String... headers) throws IOException {
        return ask(method, path, "", List.of(headers));
    }

    private Answer ask(String method, String path, String body, List<String> headers) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            StringBuilder request = new StringBuilder(method + " " + path + " HTTP/1.1\r\nConnection: close\r\n");
            for (String header : headers) {
                request.append(header).append("\r\n");
            }
            socket.getOutputStream().write((request + "\r\n" + body).getBytes(StandardCharsets.UTF_8));
            InputStream in = socket.getInputStream();
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            int end = text.indexOf("\r\n\r\n");
            return new Answer(Integer.parseInt(text.substring(9, 12)), text.substring(0, end), text.substring(end + 4));
        }
    }

    private Answer get(String path, String... headers) throws IOException {
        List<String> all = new ArrayList<>(List.of(headers));
        all.add("Host: 127.0.0.1");
        return ask("GET", path, all.toArray(String[]::new));
    }

    @Test
    void healthIsOkWhileTheProcessLives() throws Exception {
        start(null);
        notReady.add("draining");
        assertThat(get("/healthz")).extracting(Answer::status, Answer::body).containsExactly(200, "ok\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "X-Forwarded-For: 127.0.0.1",
                "x-forwarded-proto: https",
                "Forwarded: for=x",
                "Via: 1.1 a",
                "X-Real-IP: ::1"
            })
    void aForwardedRequestIsNeverLocal(String header) throws Exception {
        start(null);
        assertThat(get("/metrics", header).status()).isEqualTo(401);
        assertThat(get("/api/v1/status", header).head()).contains("401").doesNotContainIgnoringCase(AdminSocket.HEADER);
        server.close();

        start("sesame");
        assertThat(get("/readyz", header).status()).isEqualTo(401);
        assertThat(get("/api/v1/status", header, "Authorization: Bearer sesame").status())
                .isEqualTo(200);
    }

    @Test
    void aRequestThroughALoadBalancerIsRefusedEvenWithTheToken() throws Exception {
        start("sesame");
        assertThat(get("/api/v1/status", "CDN-Loop: other, scrimp", "Authorization: Bearer sesame")
                        .status())
                .isEqualTo(403);
        assertThat(get("/api/v1/openapi.json", "CDN-Loop: scrimp-child").status())
                .isEqualTo(403);
    }

    @Test
    void onlyHealthChecksNeedNoTokenOnThisMachine() throws Exception {
        start("sesame");
        assertThat(get("/healthz").status()).isEqualTo(200);
        assertThat(get("/readyz").status()).isEqualTo(200);
        assertThat(get("/metrics").status()).isEqualTo(401);
    }

    @Test
    void readinessNamesWhatIsMissingOnlyToAClientWithAToken() throws Exception {
        start(TOKEN);
        notReady.add("listener 80 is not bound");
        assertThat(get("/readyz")).extracting(Answer::status, Answer::body).containsExactly(503, "not ready\n");
        assertThat(get("/readyz", BEARER))
                .extracting(Answer::status, Answer::body)
                .containsExactly(503, "listener 80 is not bound\n");
        notReady.clear();
        assertThat(get("/readyz").status()).isEqualTo(200);
    }

    @Test
    void metricsArePrometheusText() throws Exception {
        start(TOKEN);
        Answer answer = get("/metrics", BEARER);
        assertThat(answer.body()).isEqualTo("scrimp_routes 3.0\n");
        assertThat(answer.head()).containsIgnoringCase("Content-type: text/plain; version=0.0.4");
    }

    @Test
    void statusIsJson() throws Exception {
        start(TOKEN);
        Answer answer = get("/api/v1/status", BEARER);
        assertThat(answer.body()).isEqualTo("{\"version\": \"1.2.3\"}");
        assertThat(answer.head()).containsIgnoringCase("Content-type: application/json");
    }

    @Test
    void pathsAreNotDecoded() throws Exception {
        start(TOKEN);
        assertThat(get("/healthz%0Aforged", BEARER).status()).isEqualTo(404);
        assertThat(get("/%68ealthz", BEARER).status()).isEqualTo(404);
    }

    @Test
    void theIndexHasLinksAndUnknownPathsAreNotFound() throws Exception {
        start(TOKEN);
        assertThat(get("/", BEARER).body()).contains("/api/v1/status", "/metrics");
        assertThat(get("/etc/passwd", BEARER).status()).isEqualTo(404);
    }

    @Test
    void headHasTheHeadOfGetAndNoBody() throws Exception {
        start(null);
        Answer answer = ask("HEAD", "/healthz", "Host: localhost");
        assertThat(answer.status()).isEqualTo(200);
        assertThat(answer.head()).containsIgnoringCase("content-length: 3");
        assertThat(answer.body()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PUT", "DELETE", "OPTIONS"})
    void nothingCanBeChanged(String method) throws Exception {
        start(TOKEN);
        Answer answer = ask(method, "/api/v1/status", BEARER, "Host: localhost", "Content-Length: 0");
        assertThat(answer.status()).isEqualTo(405);
        assertThat(answer.head()).containsIgnoringCase("allow: GET, HEAD");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"127.0.0.1", "127.0.0.1:9494", "localhost:1", "LOCALHOST", "[::1]:9494", "127.8.9.10", "[::1]"})
    void loopbackNamesAreAnswered(String host) throws Exception {
        start(null);
        assertThat(ask("GET", "/healthz", "Host: " + host).status()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "evil.example.com",
                "evil.example.com:9494",
                "127.0.0.1.evil.example.com",
                "localhost.evil.example.com",
                "10.0.0.1",
                ""
            })
    void otherHostNamesAreRefusedAgainstDnsRebinding(String host) throws Exception {
        start(null);
        assertThat(ask("GET", "/api/v1/status", "Host: " + host).status()).isEqualTo(403);
    }

    @Test
    void twoHostHeadersAreRefused() throws Exception {
        start(null);
        assertThat(ask("GET", "/healthz", "Host: localhost", "Host: localhost").status())
                .isEqualTo(403);
    }

    @Test
    void aTokenIsRequiredIfConfigured() throws Exception {
        start("s3cret");
        assertThat(get("/metrics").status()).isEqualTo(401);
        assertThat(get("/metrics", "Authorization: Bearer wrong").status()).isEqualTo(401);
        assertThat(get("/metrics", "Authorization: Basic s3cret").status()).isEqualTo(401);
        assertThat(get("/metrics", "Authorization: Bearer s3cret").status()).isEqualTo(200);
    }

    @Test
    void aTokenMayContainNonAsciiCharacters() throws Exception {
        start("schlüssel");
        assertThat(get("/metrics", "Authorization: Bearer schlüssel").status()).isEqualTo(200);
    }

    @Test
    void queriesAndAbsoluteUrlsAreAccepted() throws Exception {
        start(null);
        assertThat(get("/healthz?verbose=1").status()).isEqualTo(200);
        assertThat(get("http://localhost/healthz").status()).isEqualTo(200);
    }

    @Test
    void requestsOnOneConnectionAreAnsweredInOrderAndTheirBodiesIgnored() throws Exception {
        start(TOKEN);
        String answers = exchange("GET /api/v1/status HTTP/1.1\r\n" + BEARER + "\r\n\r\n"
                + "POST /metrics HTTP/1.1\r\n" + BEARER + "\r\nContent-Length: 5\r\n\r\nhello"
                + "GET /metrics HTTP/1.1\r\n" + BEARER + "\r\n\r\n"
                + "GET /healthz HTTP/1.1\r\n" + BEARER + "\r\nConnection: close\r\n\r\n");
        assertThat(answers)
                .containsSubsequence("\"version\"", "only GET, HEAD\n", "scrimp_routes 3.0\n", "\r\n\r\nok\n")
                .containsOnlyOnce("HTTP/1.1 405");
    }

    @ParameterizedTest
    @ValueSource(ints = {5_000, 20_000, 2_000_000})
    void invalidAndLongRequestsGetAnError(int length) throws Exception {
        start(null);
        assertThat(exchange("GET /" + "a".repeat(length) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400");
        assertThat(exchange("GET / HTTP/1.1\r\nX: " + "a".repeat(20_000) + "\r\n\r\n"))
                .startsWith("HTTP/1.1 400");
        assertThat(exchange("nonsense\r\n\r\n")).startsWith("HTTP/1.1 400");
    }

    private String exchange(String requests) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    @Tag(Part.TIMING)
    void aConnectionIsClosedAfterItsLastResponseWithoutWaitingForATimeout() throws Exception {
        start(null);
        assertTimeout(AdminConnection.Timeouts.DEFAULT.step(), () -> get("/healthz"));
        assertTimeout(AdminConnection.Timeouts.DEFAULT.step(), () -> exchange("nonsense\r\n\r\n"));
    }

    @Test
    void aPublicAddressAcceptsAnyHostNameWithTheToken() throws Exception {
        server = TestAdminServer.start(new InetSocketAddress("0.0.0.0", 0), "t", List::of, sources());
        assertThat(ask("GET", "/metrics", "Host: lb.example.com", "Authorization: Bearer t")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void anErrorForAPortInUseIsOneLine() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = new InetSocketAddress(taken.getInetAddress(), taken.getLocalPort());
            assertThatThrownBy(() -> TestAdminServer.start(address, null, List::of, sources()))
                    .isInstanceOfSatisfying(StartException.class, e -> {
                        assertThat(e.kind()).isEqualTo(StartException.Kind.PORT);
                        assertThat(e.getMessage()).contains(Integer.toString(taken.getLocalPort()));
                        assertThat(e.getMessage().lines()).hasSize(1);
                    });
        }
    }

    @Test
    void anErrorForAnUnknownHostIsOneLine() {
        InetSocketAddress unknown = InetSocketAddress.createUnresolved("nowhere.invalid", 0);
        assertThatThrownBy(() -> TestAdminServer.start(unknown, null, List::of, sources()))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("cannot be resolved");
    }

    @Test
    void aFailureOfOnePageIsAnErrorAndTheServerGoesOn() throws Exception {
        server = TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                null,
                List::of,
                new AdminSources(
                        () -> {
                            throw new IllegalStateException("boom (part of a test)");
                        },
                        out -> {},
                        out -> {},
                        List.of(),
                        (change, author) -> {}));
        assertThat(get("/readyz"))
                .extracting(Answer::status, Answer::body)
                .containsExactly(500, "internal error; see the log\n");
        assertThat(get("/healthz").status()).isEqualTo(200);
    }

    @Test
    void resourcesGetTheDecodedPartsOfPathAndQuery() throws Exception {
        start(TOKEN);
        assertThat(get("/api/v1/things/a%20b%2Fc?as=x%26y", BEARER).body()).isEqualTo("a b/c x&y\n");
        assertThat(get("/api/v1/things/", BEARER).status()).isEqualTo(404);
        assertThat(get("/api/v1/things/a/b", BEARER).status()).isEqualTo(404);
    }

    @Test
    void aChangeThatAResourceReportsIsRecordedWithItsAuthor() throws Exception {
        start(TOKEN);
        assertThat(put("/api/v1/sites/blog", "{}").status()).isEqualTo(401);
        assertThat(put("/api/v1/offers", "{}", BEARER).status()).isEqualTo(200);
        assertThat(events).isEmpty();

        put("/api/v1/sites/blog", "{}", BEARER);

        assertThat(events).containsExactly("blog changed by admin: added a password");
    }

    @Test
    void unencodedBytesInAQueryMeanTheSameAsEncodedBytes() throws Exception {
        start(TOKEN);
        assertThat(get("/api/v1/things/a?as=üхà", BEARER).body()).isEqualTo("a üхà\n");
    }

    @Test
    void aLocalUserWithoutATokenNeitherReadsNorChanges() throws Exception {
        start(null);
        for (String path : List.of("/api/v1/things/a", "/api/v1/offers")) {
            for (Answer answer :
                    List.of(get(path), put(path, "{}"), put(path, "{}", "Authorization: Bearer invented"))) {
                assertThat(answer.status()).as(path).isEqualTo(401);
                assertThat(answer.body()).contains("admin-token");
            }
        }
    }

    @Test
    void resourcesGetTheBodyAndWhoSentIt() throws Exception {
        start(TOKEN);
        Answer answer = put("/api/v1/things/a", "{\"é\": 1}", "If-Match: \"r1\"", BEARER);
        assertThat(answer.status()).isEqualTo(201);
        assertThat(answer.body()).isEqualTo("admin \"r1\" {\"é\": 1}\n");
    }

    @Test
    void aBodyThatIsTooLongIsRefused() throws Exception {
        start(TOKEN);
        assertThat(put("/api/v1/things/a", "x".repeat(AdminConnection.MAX_BODY_BYTES), BEARER)
                        .status())
                .isEqualTo(201);
        assertThat(put("/api/v1/things/a", "x".repeat(AdminConnection.MAX_BODY_BYTES + 1), BEARER)
                        .status())
                .isEqualTo(413);
    }

    @Test
    void webPagesOfOtherSitesCannotChangeResources() throws Exception {
        start(null);
        assertThat(put("/api/v1/things/a", "{}", "Origin: http://evil.example").status())
                .isEqualTo(403);
    }

    @Test
    void otherMethodsAreRefusedWithThoseThatAreAllowed() throws Exception {
        start(TOKEN);
        Answer answer = ask("DELETE", "/api/v1/things/a", BEARER, "Host: 127.0.0.1");
        assertThat(answer.status()).isEqualTo(405);
        assertThat(answer.head()).containsIgnoringCase("allow: GET, HEAD, PUT");
    }

    @Test
    void aPlusSignInAPathIsNoSpaceAndControlCharactersAreNotFound() throws Exception {
        start(TOKEN);
        assertThat(get("/api/v1/things/a+b?as=c+d", BEARER).body()).isEqualTo("a+b c d\n");
        assertThat(get("/api/v1/things/a%0Aforged", BEARER).status()).isEqualTo(404);
    }

    @Test
    void aClientThatAsksFirstSendsItsBodyOnlyIfItIsWanted() throws Exception {
        start("s3cret-0123456789");
        String head = "PUT /api/v1/things/a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: ";
        assertThat(exchange(head + "5\r\n\r\n")).startsWith("HTTP/1.1 401").contains("connection: close");

        String token = "\r\nAuthorization: Bearer s3cret-0123456789\r\nConnection: close\r\n\r\n";
        assertThat(exchange(head + "9999999" + token)).startsWith("HTTP/1.1 413");
        assertThat(exchange(head + "5" + token + "hello"))
                .startsWith("HTTP/1.1 100 Continue\r\n")
                .contains("HTTP/1.1 201")
                .endsWith("admin - hello\n");
    }

    @Test
    void bodiesWithoutALengthAreLimitedToo() throws Exception {
        start(TOKEN);
        String chunk = "8000\r\n" + "x".repeat(0x8000) + "\r\n";
        assertThat(exchange("PUT /api/v1/things/a HTTP/1.1\r\n" + BEARER + "\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + chunk.repeat(9)))
                .startsWith("HTTP/1.1 413")
                .containsOnlyOnce("HTTP/1.1");
    }

    @Test
    void aTokenAllowsWhatItsRoleMayDo() throws Exception {
        ClusterSecret secret = ClusterSecret.generate();
        ApiTokenKey key = ApiTokenKey.of(secret);
        server = TestAdminServer.start(
                new InetSocketAddress("0.0.0.0", 0), "s3cret-0123456789", () -> List.of(key), sources());
        for (Access access : List.of(Access.READ, Access.ANNOUNCE, Access.OPERATE)) {
            String token = "Authorization: Bearer "
                    + key.sign(new ApiToken(
                            "alice", access, Claims.UNLIMITED, Instant.now().plus(NEVER)));
            assertThat(List.of(
                            get("/metrics", token).status(),
                            get("/api/v1/things/a", token).status(),
                            put("/api/v1/things/a", "{}", token).status(),
                            get("/api/v1/offers", token).status(),
                            put("/api/v1/offers", "{}", token).status()))
                    .as(access.role())
                    .isEqualTo(
                            switch (access) {
                                case READ -> List.of(200, 200, 403, 200, 403);
                                case ANNOUNCE -> List.of(403, 403, 403, 200, 200);
                                default -> List.of(200, 200, 201, 200, 200);
                            });
        }
    }

    @Test
    void strangersLearnNothingButThePublicPages() throws Exception {
        start("s3cret-0123456789");
        for (String path : List.of("/metrics", "/api/v1/things/a", "/api/v1/status", "/nothing")) {
            assertThat(get(path).status()).as(path).isEqualTo(401);
        }
        assertThat(get("/").status()).isEqualTo(200);
        assertThat(get("/api/v1/openapi.json").status()).isEqualTo(200);
    }

    @Test
    void pagesOfOtherSitesCanOnlyLinkToTheAdminAddress() throws Exception {
        start(TOKEN);
        assertThat(get("/api/v1/status", BEARER, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: no-cors")
                        .status())
                .isEqualTo(403);
        String[] link = {BEARER, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate", "Sec-Fetch-Dest: document"};
        assertThat(get("/api/v1/status", link).status()).isEqualTo(200);
        String[] frame = {BEARER, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate", "Sec-Fetch-Dest: iframe"};
        assertThat(get("/api/v1/status", frame).status()).isEqualTo(403);
        String[] fetch = {BEARER, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: no-cors", "Sec-Fetch-Dest: document"};
        assertThat(get("/api/v1/status", fetch).status()).isEqualTo(403);
        assertThat(get("/api/v1/status", BEARER, "Sec-Fetch-Site: same-origin", "Sec-Fetch-Mode: cors")
                        .status())
                .isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({
        "Sec-Fetch-Site: cross-site, 403",
        "Sec-Fetch-Site: same-site, 403",
        "Sec-Fetch-Site: same-origin, 201",
        "Origin: null, 403",
        "Origin: http://127.0.0.1:3000, 403",
        "Origin: http://127.0.0.1, 201",
        "Origin: https://127.0.0.1, 201",
    })
    void onlyPagesOfTheAdminAddressCanChangeSomething(String header, int status) throws Exception {
        start(TOKEN);
        assertThat(put("/api/v1/things/a", "{}", header, BEARER).status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 127.0.0.1, 9494, true",
        "127.0.0.1, 0.0.0.0, 9494, true",
        "127.0.0.1, 127.0.0.1, 9495, false",
        "127.0.0.1, 127.0.0.7, 9494, false",
        "0.0.0.0, 127.0.0.7, 9494, true",
        "0.0.0.0, 192.0.2.1, 9494, false"
    })
    void theOwnAddressIsRecognizedAsAnEndpointInEverySpelling(String bound, String host, int port, boolean expected)
            throws Exception {
        var isAdmin = AdminServer.endpointsAt(() -> Optional.of(new InetSocketAddress(bound, 9494)));
        byte[] mapped = ByteBuffer.allocate(16)
                .putLong(0)
                .putInt(0xffff)
                .put(InetAddress.getByName(host).getAddress())
                .array();

        assertThat(isAdmin.test(new InetSocketAddress(host, port))).isEqualTo(expected);
        assertThat(isAdmin.test(new InetSocketAddress(Inet6Address.getByAddress(null, mapped, 0), port)))
                .isEqualTo(expected);
    }

    private Answer put(String path, String body, String... headers) throws IOException {
        List<String> all = new ArrayList<>(List.of(headers));
        all.add("Host: 127.0.0.1");
        all.add("Content-Length: " + body.getBytes(StandardCharsets.UTF_8).length);
        return ask("PUT", path, body, all);
    }
}
