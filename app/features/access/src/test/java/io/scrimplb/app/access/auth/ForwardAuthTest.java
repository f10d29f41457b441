package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import io.scrimplb.app.access.auth.AuthSite.Response;
import io.scrimplb.app.access.auth.AuthSite.Seen;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Logins with {@code url}, and the ways around them that were published for other proxies. */
final class ForwardAuthTest {

    private static final String SESSION = "Cookie: theme=dark; authelia_session=good";
    private static final String PROTECTED = "'filters': [{'unless': [{'paths': '/api'}], 'auth': {'login': 'sso'}}]";
    private static final String PLAIN_REQUEST = "GET / HTTP/1.1|Host: a|Connection: close||";
    private static final String APP = "app.example.com";

    @TempDir
    Path directory;

    private final List<Seen> asked = new CopyOnWriteArrayList<>();
    private volatile LocalHttp.Answers answers = ForwardAuthTest::likeAuthelia;
    private LocalHttp login;
    private AuthSite site;

    private static void likeAuthelia(HttpExchange exchange) throws IOException {
        if (String.valueOf(exchange.getRequestHeaders().get("Cookie")).contains("authelia_session=good")) {
            exchange.getResponseHeaders().add("Remote-User", "anna");
            exchange.getResponseHeaders().add("X-Internal", "of the login");
            LocalHttp.text(exchange, 200, "OK");
        } else {
            exchange.getResponseHeaders().add("Location", "https://auth.example.com/?rd=back");
            exchange.getResponseHeaders().add("Set-Cookie", "a=1");
            exchange.getResponseHeaders().add("Set-Cookie", "b=2");
            LocalHttp.text(exchange, 302, "Found");
        }
    }

    @BeforeEach
    void start() throws Exception {
        login = new LocalHttp(exchange -> {
            if (exchange.getRequestURI().getPath().equals("/verify")) {
                asked.add(Seen.of(exchange));
                answers.answer(exchange);
            } else {
                LocalHttp.text(exchange, 200, "the login's page");
            }
        });
        site = new AuthSite(directory);
        site.configure(logins("'url': '" + login.url() + "/verify?v=1'")).operator("app", APP + "/", PROTECTED);
    }

    private static String logins(String keys) {
        return "'logins': [{'name': 'sso', 'domains': '*.example.com', " + keys + "}]";
    }

    @AfterEach
    void stop() {
        site.close();
        login.close();
    }

    private Seen lastAsked() {
        return asked.get(asked.size() - 1);
    }

    private void assertUnavailable(Response response) {
        assertThat(response.status()).isEqualTo(503);
        assertThat(response.values("X-Scrimp-Error")).containsExactly("login-unavailable");
        assertThat(site.served).isEmpty();
    }

    @Test
    void theLoginLearnsWhatTheClientAsksForButNotItsBody() throws IOException {
        Response response = site.send("POST /a%20b?c=d HTTP/1.1|Host: App.Example.com.:8443|" + SESSION
                + "|Content-Type: text/plain|If-None-Match: *|Content-Length: 5|Connection: close||hello");

        assertThat(response.text()).endsWith("served hello");
        Seen question = lastAsked();
        assertThat(question.method() + " " + question.target() + question.body())
                .isEqualTo("GET /verify?v=1");
        Map.of(
                        "Host", URI.create(login.url()).getAuthority(),
                        "X-Forwarded-Method", "POST",
                        "X-Forwarded-Proto", "http",
                        "X-Forwarded-Host", APP + ":8443",
                        "X-Forwarded-Port", "8443",
                        "X-Forwarded-Uri", "/a%20b?c=d",
                        "X-Forwarded-For", "127.0.0.1",
                        "X-Original-URL", "http://" + APP + ":8443/a%20b?c=d",
                        "X-Request-Id", site.last().values("X-Request-Id").get(0))
                .forEach((name, value) ->
                        assertThat(question.values(name)).as(name).containsExactly(value));
        assertThat(question.all()).doesNotContainIgnoringCase("content-").doesNotContainIgnoringCase("If-None");
        assertThat(site.last().values("Remote-User")).containsExactly("anna");
        assertThat(site.last().values("X-Internal")).isEmpty();
        assertThat(site.last().all()).as("the operator's application").contains("authelia_session");
    }

    @Test
    void anyOtherAnswerGoesToTheClient() throws IOException {
        Response response = site.get(APP + "/");

        assertThat(response.status()).isEqualTo(302);
        assertThat(response.values("Location")).containsExactly("https://auth.example.com/?rd=back");
        assertThat(response.values("Set-Cookie")).containsExactly("a=1", "b=2");
        assertThat(response.text()).endsWith("Found");
        Map<Integer, List<String>> causes = Map.of(
                401,
                List.of("unauthorized"),
                403,
                List.of("not-allowed"),
                404,
                List.of("not-found"),
                500,
                List.of("refused"));
        for (int status : new int[] {300, 304, 401, 403, 404, 500}) {
            answers = exchange -> LocalHttp.text(exchange, status, "");
            Response refused = site.get(APP + "/", SESSION);
            assertThat(refused.status()).isEqualTo(status);
            assertThat(refused.values("X-Scrimp-Error")).isEqualTo(causes.getOrDefault(status, List.of()));
        }
        assertThat(site.served).isEmpty();
    }

    @Test
    void aClientThatExpectsContinueSendsItsBodyOnlyAfterTheLogin() throws IOException {
        String head = "PUT / HTTP/1.1|Host: " + APP + "|Expect: 100-continue|Content-Length: 2|Connection: close|";

        assertThat(site.send(head + "|").text()).startsWith("HTTP/1.1 302");
        try (Socket socket = site.open(head + SESSION + "||")) {
            assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
            socket.getOutputStream().write(new byte[] {'h', 'i'});
            assertThat(socket.getInputStream().readAllBytes()).asString().endsWith("served hi");
        }
        assertThat(lastAsked().values("Expect")).isEmpty();
    }

    @Test
    void aRenewedSessionReachesTheClientUnchangedAndNoCache() throws IOException {
        site.operator(
                "sync", "sync.example.com/sync", "'filters': [{'auth': {'login': 'sso'}, 'rewrite': {'path': '/'}}]");
        answers = exchange -> {
            exchange.getResponseHeaders().add("Set-Cookie", "authelia_session=new; Path=/");
            LocalHttp.text(exchange, 204, "");
        };

        Response response = site.get("sync.example.com/sync/x");

        assertThat(response.values("Set-Cookie")).containsExactly("authelia_session=new; Path=/");
        assertThat(response.values("Cache-Control")).containsExactly("no-store");
        assertThat(lastAsked().values("X-Forwarded-Uri")).containsExactly("/sync/x");
        assertThat(site.last().target()).isEqualTo("/x");
    }

    @Test
    void afterA401OnlyBrowsersAreSentToTheSignIn() throws Exception {
        site.configure(logins("'url': '" + login.url() + "/verify', 'sign-in': '/oauth2/start?rd={url}'"));
        answers = exchange -> LocalHttp.text(exchange, 401, "Unauthorized");

        assertThat(site.get(APP + "//evil.test/?a=b&rd=x", "Accept: text/html,*/*")
                        .values("Location"))
                .containsExactly("/oauth2/start?rd=http%3A%2F%2Fapp.example.com%2Fevil.test%2F%3Fa%3Db%26rd%3Dx");
        assertThat(site.get(APP + "/", "Accept: application/json").status()).isEqualTo(401);
    }

    @Test
    void theHostOfALoginMayBeAName() throws Exception {
        site.configure(logins("'url': '" + login.url().replace("127.0.0.1", "localhost") + "/verify'"));

        await().until(() -> site.get(APP + "/", SESSION).status() == 200);
    }

    /** A second proxy is the client, because the JDK speaks HTTP/2 without TLS only after an upgrade. */
    @Test
    void aClientMaySpeakHttp2() throws Exception {
        InetAddress here = InetAddress.getLoopbackAddress();
        try (ProxyEngine front = ProxyEngine.create(ProxyOptions.defaults())) {
            var unused = front.apply(AuthSite.spec(
                    List.of(new HttpListenerSpec("front", new InetSocketAddress(here, 0))),
                    List.of(new RouteSpec("front", "*", "/", "site")),
                    List.of(new UpstreamSpec(
                            "site",
                            BalancePolicy.ROUND_ROBIN,
                            List.of(new EndpointSpec("static", new InetSocketAddress(here, site.port()), 1, false)),
                            ConnectionSpec.of(EndpointProtocol.H2C)))));
            int port = front.boundListeners().values().iterator().next().getPort();
            String post = "POST / HTTP/1.1|Host: " + APP
                    + "|Remote_User: forged|Transfer-Encoding: chunked|Connection: close|"
                    + "Trailer: Remote-User|%s||5|hello|0|Remote-User: forged||";

            assertThat(AuthSite.send(port, post.formatted("Cookie: a=b")).status())
                    .isEqualTo(302);
            assertThat(AuthSite.send(port, post.formatted(SESSION)).text()).contains("served hello");
            assertThat(site.last().all()).contains("anna").doesNotContain("forged");
        }
    }

    // ---- Failing closed

    @Test
    void oneClientCannotTakeAllPlacesForQuestions() throws Exception {
        CompletableFuture<Boolean> mayAnswer = holdAnswers();
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults());
                ForwardLogin forFour = serveLogin(proxy, NEVER, 4)) {
            int port = proxy.boundListeners().values().iterator().next().getPort();
            try (Socket first = AuthSite.open(port, PLAIN_REQUEST)) {
                await().until(() -> !asked.isEmpty());
                assertUnavailable(AuthSite.send(port, PLAIN_REQUEST));
                mayAnswer.complete(true);
                assertThat(first.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 302");
            }
            assertThat(AuthSite.send(port, PLAIN_REQUEST).status())
                    .as("the place is free again")
                    .isEqualTo(302);
            assertThat(asked).hasSize(2);
        } finally {
            mayAnswer.complete(true);
        }
    }

    @Test
    void aLoginThatStaysSilentGives503AtItsTimeout() throws Exception {
        CompletableFuture<Boolean> mayAnswer = holdAnswers();
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults());
                ForwardLogin impatient = serveLogin(proxy, Duration.ofMillis(1), 4)) {
            int port = proxy.boundListeners().values().iterator().next().getPort();

            assertUnavailable(AuthSite.send(port, PLAIN_REQUEST));
            assertThat(impatient.problems()).singleElement().asString().contains("upstream-timeout");
        } finally {
            mayAnswer.complete(true);
        }
    }

    /** Makes the login wait with its answers until the result is completed. */
    private CompletableFuture<Boolean> holdAnswers() {
        CompletableFuture<Boolean> mayAnswer = new CompletableFuture<>();
        answers = exchange -> {
            mayAnswer.join();
            likeAuthelia(exchange);
        };
        return mayAnswer;
    }

    /** Makes the proxy ask the login about every request, with limits that cannot be configured. */
    private ForwardLogin serveLogin(ProxyEngine proxy, Duration timeout, int places) {
        var service = new LoginConfig.Forward(URI.create(login.url() + "/verify"), Optional.empty(), Optional.empty());
        var config = new LoginConfig("sso", service, List.of(), List.of(), List.of("*"));
        var rule = new AuthSpec(Map.of(), "sso", List.of(), List.of(), Optional.empty());
        var context = new AuthContext(
                Worker::named, List::of, Assertions::fail, new Metrics(), client -> {}, () -> {}, () -> {}, timeout);
        var forward = new ForwardLogin(config, service, context, places);
        var unused = proxy.apply(AuthSite.spec(
                List.of(new HttpListenerSpec("web", new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))),
                List.of(new RouteSpec("web", "*", "/", "app")),
                List.of(
                        UpstreamSpec.local("app", new LoginFilter(rule, config, forward)),
                        forward.upstreams(List.of()).get(0))));
        return forward;
    }

    @Test
    void aLoginThatIsAwayGives503AndAProblemUntilItIsBack() throws Exception {
        answers = HttpExchange::close;
        assertUnavailable(site.get(APP + "/", SESSION));
        assertThat(site.problems())
                .singleElement()
                .asString()
                .startsWith("login sso")
                .contains("does not answer");

        answers = ForwardAuthTest::likeAuthelia;
        await().until(() -> site.get(APP + "/", SESSION).status() == 200);
        assertThat(site.problems()).isEmpty();
    }

    @Test
    void aLoginThatRefusesConnectionsGives503() throws Exception {
        site.configure(logins("'url': 'http://127.0.0.1:" + RefusingAddress.portForLater() + "'"));

        assertUnavailable(site.get(APP + "/", SESSION));
    }

    @Test
    void anUnknownLoginGives503AlsoOnOpenPaths() throws Exception {
        site.configure("");

        assertUnavailable(site.get(APP + "/api", "Remote-User: forged"));
        assertUnavailable(site.get(APP + "/", SESSION));
        assertThat(site.problems())
                .singleElement()
                .asString()
                .contains("refers to the login sso, which is not defined on this load balancer");
    }

    @Test
    void rulesThatTheLoginCannotApplyGive503() throws IOException {
        site.operator("app", APP + "/", "'filters': [{'auth': {'login': 'sso', 'groups': 'admins'}}]");

        assertUnavailable(site.get(APP + "/", SESSION));
        assertThat(site.problems()).singleElement().asString().contains("work only with an 'oidc' login");
    }

    /** Traefik read such an answer into memory without a limit. */
    @Test
    void anEndlessAnswerGives503() throws IOException {
        answers = exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write(new byte[8192]);
            }
        };

        assertUnavailable(site.get(APP + "/", SESSION));
    }

    @Test
    void anAnswerThatBreaksOffGives503() throws IOException {
        answers = exchange -> exchange.sendResponseHeaders(200, 10);

        assertUnavailable(site.get(APP + "/", SESSION));
    }

    @Test
    void aClientThatLeavesIsNoFaultOfTheLogin() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            site.configure(logins("'url': 'http://127.0.0.1:" + silent.getLocalPort() + "'"));
            Socket client = site.open("GET / HTTP/1.1|Host: " + APP + "||");
            try (Socket question = silent.accept()) {
                client.setSoLinger(true, 0);
                client.close();

                await().until(() -> site.proxy().activeExchanges() == 0);
                assertThat(site.problems()).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'name': 'a', 'domains': 'a.test'}                                        | needs url or oidc
            {'name': 'a', 'url': 'http://a'}                                          | domains: is required
            {'name': 'a', 'url': 'http://a', 'domains': []}                           | logins[0]: 'domains' is empty
            {'name': 'a', 'url': 'http://a', 'domains': 'a.test', 'headers': 'Host'}  | writes the header Host automatically
            {'name': 'a', 'url': 'http://a', 'domains': 'a.test', 'sign-in': '{url}'} | must be a URL or a path
            {'name': 'a', 'url': 'http://a', 'domains': 'a'}, {'name': 'a', 'url': 'http://b', 'domains': 'b'} | another login
            """)
    void aLoginThatIsNotValidIsRefused(String logins, String message) {
        assertThatThrownBy(() -> AuthSite.load(directory, "'logins': [" + logins + "]"))
                .hasMessageContaining(message);
    }

    // ---- The login as an application

    @Test
    void theLoginMayBeAnApplicationUnderItsOwnFilter() throws Exception {
        site.configure(PROTECTED + ", " + logins("'url': 'http://auth.example.com/verify', 'application': 'authelia'"));
        assertUnavailable(site.get(APP + "/", SESSION));
        assertThat(site.problems()).singleElement().asString().contains("There is no application authelia");

        site.announce(Claims.UNLIMITED, "authelia", "auth.example.com/", "", AuthSite.port(login));

        assertThat(site.get(APP + "/", SESSION).status()).isEqualTo(200);
        assertThat(lastAsked().values("Host")).containsExactly("auth.example.com");
        assertThat(lastAsked().values("X-Forwarded-Host")).containsExactly(APP);
        assertThat(site.get("auth.example.com/").text()).endsWith("the login's page");
        assertThat(site.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"auth.example.com/", "other.example.com/"})
    void aLimitedBackendDoesNotBecomeTheLoginByTakingItsName(String place) throws Exception {
        site.configure(logins("'url': 'http://auth.example.com/verify', 'application': 'authelia'"))
                .limited("authelia", place, "");

        assertUnavailable(site.get(APP + "/"));
    }

    /** An application that answers 200 to every path would let everybody in. */
    @Test
    void aUrlThatLeadsBackToALoadBalancerReachesNoApplication() throws Exception {
        site.configure(logins("'url': 'http://127.0.0.1:" + site.port() + "/verify'"))
                .limited("any", "*/", "");

        assertUnavailable(site.get(APP + "/"));
        assertThat(site.problems()).anyMatch(line -> line.contains("'url' points back to a load balancer"));
    }

    // ---- Limited backends

    /** It would get the client secret or the sessions, and could sign for any user. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "'oidc': {'issuer': 'https://Auth.example.com/realms/home', 'client-id': 'x'}",
                "'url': 'http://auth.example.com/verify', 'application': 'authelia'",
                "'url': 'http://10.0.0.5/verify', 'sign-in': 'https://auth.example.com./?rd={url}'"
            })
    void noLimitedBackendAnswersAtTheHostOfALoginEvenIfNobodyElseDoes(String keys) throws Exception {
        site.operator("app", APP + "/", "").configure(logins(keys)).limited("wide", "*.example.com/", "");
        assertThat(site.get("other.example.com/").status()).isEqualTo(200);
        assertThat(site.get("auth.example.com/").status()).isEqualTo(503);

        assertThat(site.problems()).anyMatch(line -> line.contains("Add auth.example.com to the domains"));

        site.limited("narrow", "auth.example.com/realms/home/.well-known", "");
        assertThat(site.get("auth.example.com/realms/home/.well-known/x").status())
                .isEqualTo(503);
        assertThat(site.problems()).anyMatch(line -> line.contains("belongs to the login sso"));

        site.operator("provider", "*.example.com/", "");
        assertThat(site.get("auth.example.com/").status()).isEqualTo(200);
    }

    @Test
    void theHostOfALoginOpensAsTheHintSays() throws Exception {
        site.configure(logins("'url': 'http://10.0.0.5/verify', 'sign-in': 'https://auth.example.com/?rd={url}'"))
                .limited("wide", "*.example.com/", "");
        assertThat(site.problems()).anyMatch(line -> line.contains("Add auth.example.com to the domains"));

        site.operator("provider", "auth.example.com/", "");

        assertThat(site.get("auth.example.com/").status()).isEqualTo(200);
        assertThat(site.problems()).isEmpty();
    }

    @Test
    void aLimitedBackendGetsNoPathWithinThatOfTheLogin() throws Exception {
        site.configure(logins("'url': 'http://localhost/verify', 'application': 'oauth2-proxy'"))
                .announce(Claims.UNLIMITED, "oauth2-proxy", "shop.example.com/oauth2", "", AuthSite.port(login))
                .limited("shop", "shop.example.com/", "")
                .limited("thief", "shop.example.com/oauth2/callback", "");

        assertThat(site.get("shop.example.com/oauth2/callback?code=1").text()).contains("the login's page");
        assertThat(site.get("shop.example.com/oauth2x").text()).contains("served");
    }

    @Test
    void aLimitedBackendGetsNoSessionCookieWithOrWithoutAuth() throws IOException {
        site.limited("shop", "shop.example.com/", PROTECTED).limited("far", "far.test/", "");

        for (String place : List.of("shop.example.com/", "shop.example.com/api", "far.test/")) {
            assertThat(site.get(place, SESSION, "cookie: _oauth2_proxy_0=x;\tlang=de;authelia_session=y")
                            .status())
                    .isEqualTo(200);
            assertThat(site.last().values("Cookie")).containsExactly("theme=dark; lang=de");
        }
        site.get("far.test/", "Cookie: authelia_session=good");
        assertThat(site.last().values("Cookie")).isEmpty();
    }

    @Test
    void aPasswordForTheLoginReachesNoLimitedBackend() throws Exception {
        site.limited("shop", "shop.example.com/", PROTECTED);
        String password = "Basic YW5uYTpodW50ZXIy";

        for (String place : List.of("shop.example.com/", "shop.example.com/api")) {
            assertThat(site.get(place, SESSION, "Authorization: " + password).status())
                    .isEqualTo(200);
            assertThat(site.last().values("Authorization")).isEmpty();
        }
        assertThat(lastAsked().values("Authorization")).containsExactly(password);

        site.get("shop.example.com/api", "Authorization: Bearer own");
        assertThat(site.last().values("Authorization")).containsExactly("Bearer own");
    }

    @Test
    void noApplicationAndNoOtherLoginGetsTheLoadBalancersOwnSession() throws Exception {
        site.configure("'logins': [{'name': 'sso', 'domains': '*.example.com', 'url': '" + login.url() + "/verify'},"
                + " {'name': 'id', 'domains': 'a.test', 'oidc': {'issuer': 'https://id.test', 'client-id': 'lb'}}]");

        assertThat(site.get(APP + "/", SESSION + "; __Host-scrimp_login_id=x").status())
                .isEqualTo(200);
        assertThat(site.last().all() + lastAsked().all()).doesNotContain("scrimp_login");
    }

    @Test
    void aLimitedBackendCannotReadTheSessionWithConditions() throws IOException {
        site.limited(
                "shop",
                "shop.example.com/",
                "'filters': [{'when': {'headers': {'Cookie': 'theme=dark; authelia_session=g*'}},"
                        + " 'headers': {'request': {'set': {'X-Guess': 'right'}}}}]");

        assertThat(site.get("shop.example.com/", SESSION).status()).isEqualTo(503);
    }

    @Test
    void aLoginIsNotAskedOutsideItsDomains() throws IOException {
        site.limited("far", "far.test/", PROTECTED);

        assertUnavailable(site.get("far.test/", SESSION));
        assertThat(asked).isEmpty();
        assertThat(site.problems()).singleElement().asString().contains("outside its domains", "far.test");
    }

    @Test
    void aBackendCannotDefineALogin() {
        String settings = "{" + PROTECTED + ", " + logins("'url': 'http://10.0.0.1/'") + "}";

        assertThat(TestSettings.refusals(settings.replace('\'', '"')))
                .singleElement()
                .asString()
                .contains("logins", "unknown key");
    }

    @Test
    void filtersDoNotChangeWhatTheLoginIsAsked() throws IOException {
        site.limited(
                "shop",
                "shop.example.com/",
                "'filters': [{'headers': {'request': {'set': {'Cookie': 'authelia_session=good',"
                        + " 'X-Forwarded-Uri': '/public'}}}, 'rewrite': {'path': '/public'}}, {'auth': {'login': 'sso'}}]");

        assertThat(site.get("shop.example.com/admin").status()).isEqualTo(302);
        assertThat(lastAsked().all()).doesNotContain("public", "good");
    }

    @Test
    void onlyTheLoginNamesTheUserEvenIfAnEarlierFilterHasSetTheHeader() throws IOException {
        site.operator(
                "shop",
                "shop.example.com/",
                "'filters': [{'headers': {'request': {'set': {'X-Name': '{user}', 'Remote-User': 'root', 'Remote-Groups': 'admins'}}}}, {'auth': {'login': 'sso'}}]");

        assertThat(site.get("shop.example.com/", SESSION).status()).isEqualTo(200);

        assertThat(site.last().values("X-Name")).containsExactly("anna");
        assertThat(site.last().values("Remote-User")).containsExactly("anna");
        assertThat(site.last().values("Remote-Groups")).isEmpty();
        assertThat(lastAsked().values("X-Forwarded-Port")).containsExactly("80");
    }

    // ---- Published ways around it

    /** Caddy kept the client's header if the login sent none (CVE-2026-30851). CGI reads the other spellings as the same. */
    @ParameterizedTest
    @ValueSource(strings = {"Remote-Groups", "remote-groups", "Remote_Groups", "REMOTE.GROUPS"})
    void identityHeadersOfTheClientReachNobody(String name) throws IOException {
        site.operator("open", "open.example.com/", "");

        for (String place : List.of(APP + "/", APP + "/api", "open.example.com/")) {
            assertThat(site.get(place, SESSION, name + ": forged", name + ": forged")
                            .status())
                    .isEqualTo(200);
        }
        assertThat(site.served).noneMatch(seen -> seen.all().contains("forged"));
        assertThat(lastAsked().all()).doesNotContain("forged");
    }

    /** Traefik let the client remove headers of the proxy (CVE-2024-45410). */
    @Test
    void theConnectionHeaderRemovesNothingThatTheProxyOrTheLoginHasSet() throws IOException {
        site.get(APP + "/", SESSION, "Connection: Remote-User, X-Forwarded-Uri, X-Forwarded-Host, X-Original-URL");

        assertThat(site.last().values("Remote-User")).containsExactly("anna");
        assertThat(lastAsked().headers()).containsKeys("X-Forwarded-Uri", "X-Forwarded-Host", "X-Original-URL");
    }

    /** oauth2-proxy (CVE-2026-40575) and Traefik (GHSA-5m6w-wvh7-57vm, GHSA-6384-m2mw-rf54). */
    @ParameterizedTest
    @ValueSource(strings = {"", ", 'trusted-proxies': '127.0.0.1'"})
    void theClientCannotTellTheLoginAnotherResource(String proxies) throws Exception {
        site.configure(logins("'url': '" + login.url() + "/verify'") + proxies);

        site.get(
                APP + "/admin",
                Stream.of(
                                "X-Forwarded-Uri",
                                "X_Forwarded_Uri",
                                "X-Forwarded-Host",
                                "X_Forwarded_Proto",
                                "X-Forwarded-Proto",
                                "X-Forwarded-Prefix",
                                "X-Forwarded-Method",
                                "X-Forwarded-For",
                                "Forwarded",
                                "X-Original-URL",
                                "X_Original_Uri",
                                "X-Rewrite-URL",
                                "X-Envoy-Original-Path",
                                "X-HTTP-Method-Override",
                                "X-Auth-Request-Redirect")
                        .map(name -> name + ": forged")
                        .toArray(String[]::new));

        assertThat(lastAsked().all()).doesNotContain("forged");
        assertThat(lastAsked().values("X-Forwarded-Uri")).containsExactly("/admin");
    }

    @Test
    void behindATrustedProxyTheLoginLearnsTheRealClientAndScheme() throws Exception {
        site.configure(logins("'url': '" + login.url() + "/verify'") + ", 'trusted-proxies': '127.0.0.1'");

        site.get(APP + "/", "X-Forwarded-For: 10.0.0.1, 192.0.2.7", "X-Forwarded-Proto: https");

        assertThat(lastAsked().values("X-Forwarded-For")).containsExactly("192.0.2.7");
        assertThat(lastAsked().values("X-Original-URL")).containsExactly("https://" + APP + "/");
    }

    @Test
    void theLoginJudgesTheHostThatIsRouted() throws IOException {
        site.send("GET http://" + APP + "?a HTTP/1.1|Host: public.example.com|Connection: close||");
        assertThat(asked).noneMatch(question -> question.all().contains("public"));

        site.send("GET http://" + APP + "?a HTTP/1.1|Host: " + APP + "|Connection: close||");
        assertThat(lastAsked().values("X-Original-URL")).containsExactly("http://" + APP + "/?a");
    }

    /** The login lets /public pass. Envoy: CVE-2019-9901, CVE-2021-29492, CVE-2021-32779, CVE-2026-73551. */
    @ParameterizedTest
    @ValueSource(strings = {"%2F..%2Fadmin", "/..;a=b/admin", "/..%5Cadmin", "/x#/../admin"})
    void noPathLeavesAnOpenDirectory(String rest) throws IOException {
        answers = exchange -> LocalHttp.text(
                exchange,
                exchange.getRequestHeaders().getFirst("X-Forwarded-Uri").startsWith("/public") ? 200 : 401,
                "");

        assertThat(site.get(APP + "/public" + rest).status()).isEqualTo(400);
        assertThat(site.get(APP + "/api" + rest).status()).isIn(400, 401);
        assertThat(site.served).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/public/../admin", "/public/%2e%2e/admin", "/api/../admin", "//%61dmin"})
    void theLoginAndTheApplicationGetTheSameNormalisedPath(String target) throws IOException {
        answers = exchange -> LocalHttp.text(exchange, 200, "");

        assertThat(site.get(APP + target).status()).isEqualTo(200);
        assertThat(lastAsked().values("X-Forwarded-Uri")).containsExactly("/admin");
        assertThat(site.last().target()).isEqualTo("/admin");
    }

    /** The skip rules of oauth2-proxy saw the query (CVE-2025-54576) and the fragment (CVE-2026-41059). */
    @ParameterizedTest
    @ValueSource(
            strings = {"/admin?x=/api", "/admin?/api", "/admin#/api", "/admin%23/api", "/admin%3F/api", "/apix", "/API"
            })
    void onlyTheOpenPathSkipsTheLogin(String target) throws IOException {
        assertThat(site.get(APP + target).status()).isIn(302, 400);
    }

    @Test
    void noHeaderLeadsFromAnOpenPathToAnother() throws IOException {
        site.get(APP + "/api", "X-Original-URL: /admin", "X_Rewrite_Url: /admin");

        assertThat(site.last().all()).doesNotContain("admin");
    }

    /** Envoy sent only the last line (CVE-2021-32777), and let a request pass that was not UTF-8 (CVE-2023-27488). */
    @Test
    void theLoginGetsEveryLineOfAHeaderWithAllItsBytes() throws IOException {
        assertThat(site.get(APP + "/", "X-Key: one", "X-Key: t\u00ffo").status())
                .isEqualTo(302);

        assertThat(lastAsked().values("X-Key")).containsExactly("one", "t\u00ffo");
    }

    /** oauth2-proxy answered 200 to a health checker, whatever it asked for (CVE-2026-34457). */
    @Test
    void aClientCannotPoseAsAHealthChecker() throws IOException {
        site.get(APP + "/", "User-Agent: GoogleHC/1.0");

        assertThat(lastAsked().values("User-Agent")).isEmpty();
    }
}
