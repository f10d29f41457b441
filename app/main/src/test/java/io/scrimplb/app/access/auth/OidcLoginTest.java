package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import io.scrimplb.app.access.auth.CookieClient.Reply;
import io.scrimplb.app.access.auth.oidc.LoginAttempt;
import io.scrimplb.app.access.auth.oidc.SessionKeys;
import io.scrimplb.app.access.auth.oidc.TestProvider;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** OpenID Connect through a load balancer in this process, with the published ways around it in other proxies. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag(Part.SLOW)
class OidcLoginTest {

    private static final String WIKI = "https://wiki.test/";
    private static final String CALLBACK = "https://wiki.test/.scrimp/login/sso/callback";
    private static final String LOGOUT = "https://wiki.test/.scrimp/login/sso/logout";
    private static final String CLUSTER_SECRET = ClusterSecret.generate().reveal();
    private static final String ADMIN_TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";
    private static final String SESSION = "__Host-scrimp_login.sso";

    private final TestProvider provider = new TestProvider(Clock.systemUTC());
    private final TestProvider served = new TestProvider(Clock.systemUTC());
    private final LocalHttp application = new LocalHttp(OidcLoginTest::echo);
    private Path directory;
    private int port;
    private int tlsPort;
    private LoadBalancer balancer;
    private CookieClient browser;

    OidcLoginTest() throws IOException {}

    /** Answers with the headers that it has got, and sets the cookies that the client asks for. */
    private static void echo(HttpExchange exchange) throws IOException {
        exchange.getRequestHeaders()
                .getOrDefault("X-Set", List.of())
                .forEach(cookie -> exchange.getResponseHeaders().add("Set-Cookie", cookie));
        byte[] headers =
                ("application " + new TreeMap<>(exchange.getRequestHeaders())).getBytes(StandardCharsets.ISO_8859_1);
        LocalHttp.text(exchange, 200, new String(headers, StandardCharsets.UTF_8));
    }

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        port = RefusingAddress.portForLater();
        tlsPort = RefusingAddress.portForLater();
        served.issuer = "https://localhost:" + tlsPort;
        TestCertificateAuthority authority = TestCertificateAuthority.root("private");
        authority.issue("localhost").write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        Files.writeString(directory.resolve("ca.pem"), TestCertificateAuthority.pem(authority.certificate()));
        startBalancer();
    }

    private void startBalancer() throws Exception {
        LoadedConfig config = new ConfigLoader(ScrimpModules.schema(), TestTimeouts.ENVIRONMENT, List.of())
                .load(new LoadRequest(
                        Optional.of(configure("@example.com")), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
        balancer = LoadBalancer.start(config, new ListenDefaults(InetAddress.getLoopbackAddress(), port, tlsPort));
        await().ignoreExceptions().until(() -> new CookieClient(port).open(WIKI).status() == 302);
    }

    private Path configure(String changing) throws IOException {
        String client = "'client-id': 'scrimp', 'client-secret': '" + TestProvider.SECRET + "'";
        String text = """
                {'bind-address': '127.0.0.1', 'port': 0, 'admin-address': '127.0.0.1:0', 'cluster-secret': 'CLUSTER', 'admin-token': 'TOKEN',
                 'load-balancer-config': {'state-dir': 'DIR/state', 'trusted-proxies': '127.0.0.1', 'plain-ports': [PORT],
                  'https-redirect-port': 'off', 'tls-chain-location': 'DIR/chain.pem', 'tls-key-location': 'DIR/key.pem',
                  'access-log': {'format': 'json', 'target': 'DIR/access.log'},
                  'logins': [
                   {'name': 'sso', 'domains': '*.test', 'oidc': {'issuer': 'ISSUER', CLIENT}},
                   {'name': 'second', 'domains': '*.test', 'oidc': {'issuer': 'ISSUER', CLIENT}},
                   {'name': 'strict', 'domains': '*.test', 'oidc': {'issuer': 'ISSUER', CLIENT}},
                   {'name': 'mixed', 'domains': '*.test', 'oidc': {'issuer': 'ISSUER', CLIENT}},
                   {'name': 'trusting', 'domains': '*.test', 'oidc': {'issuer': 'ISSUER', 'trust-emails': true, CLIENT}},
                   {'name': 'public', 'domains': '*.test', 'oidc': {'issuer': 'https://accounts.invalid', CLIENT}},
                   {'name': 'served', 'domains': '*.test', 'headers': ['X-Webauth-User'], 'oidc': {'issuer': 'SERVED', 'ca': 'DIR/ca.pem', CLIENT}},
                   {'name': 'locked', 'domains': 'localhost', 'oidc': {'issuer': 'SERVED/locked', 'ca': 'DIR/ca.pem', CLIENT}},
                   {'name': 'distrusted', 'domains': '*.test', 'oidc': {'issuer': 'SERVED', CLIENT}}],
                  'static-backends': [
                   {'name': 'provider', 'domains': 'localhost', 'address': 'BEHIND'},
                   {'name': 'locked', 'domains': 'localhost', 'paths': '/locked', 'address': 'BEHIND', 'filters': [{'auth': {'login': 'locked'}}]},
                   {APP 'wiki.test', 'name': 'wiki', 'filters': [{'unless': [{'paths': '/api'}], 'auth': {'login': 'sso', 'emails': ['@example.com', 'kim@other.org']}}]},
                   {APP 'wiki.test', 'name': 'other', 'paths': '/second', 'filters': [{'auth': {'login': 'second'}}]},
                   {APP 'sister.test', 'name': 'sister', 'filters': [{'auth': {'login': 'sso'}}]},
                   {APP 'named.test', 'name': 'named', 'filters': [{'headers': {'request': {'set': {'X-Name': '{user}'}}}}, {'auth': {'login': 'sso'}}]},
                   {APP 'open.test', 'name': 'open', 'filters': [{'headers': {'response': {'add': {'Set-Cookie': 'scrimp_login.sso=x'}}}}]},
                   {APP 'groups.test', 'name': 'a', 'paths': '/a', 'filters': [{'auth': {'login': 'sso', 'groups': 'team-998'}}]},
                   {APP 'groups.test', 'name': 'b', 'paths': '/b', 'filters': [{'auth': {'login': 'sso', 'groups': 'team-999'}}]},
                   {APP 'groups.test', 'name': 'c', 'paths': '/c', 'filters': [{'auth': {'login': 'sso', 'groups': 'admins', 'emails': '@example.com'}}]},
                   {APP 'changing.test', 'name': 'changing', 'filters': [{'auth': {'login': 'sso', 'emails': 'CHANGING'}}]},
                   {APP 'strict.test', 'name': 'strict', 'filters': [{'auth': {'login': 'strict', 'emails': '@example.com'}}]},
                   {APP 'mixed.test', 'name': 'mixed', 'filters': [{'auth': {'login': 'mixed', 'emails': '@example.com'}}]},
                   {APP 'trusting.test', 'name': 'trusting', 'filters': [{'auth': {'login': 'trusting', 'emails': '@example.com'}}]},
                   {APP 'world.test', 'name': 'world', 'filters': [{'auth': {'login': 'public'}}]},
                   {APP 'served.test', 'name': 'served', 'filters': [{'auth': {'login': 'served', 'emails': '*'}}]},
                   {APP 'distrusted.test', 'name': 'distrusted', 'filters': [{'auth': {'login': 'distrusted'}}]},
                   {APP 'edits.test', 'name': 'edits', 'filters': [
                     {'headers': {'response': {'remove': 'Set-Cookie', 'add': {'Set-Cookie': '__Host-scrimp_login.sso=x'}, 'set': {'Cache-Control': 'public', 'Location': 'https://evil.test/{query}'}}}},
                     {'auth': {'login': 'sso'}}]}]}}
                """.replace(
                        "APP",
                        "'address': '" + URI.create(application.url()).getAuthority()
                                + "', 'listen-port': PORT, 'domains':")
                .replace("PORT", "" + port)
                .replace("ISSUER", provider.url())
                .replace("SERVED", served.issuer)
                .replace("BEHIND", URI.create(served.url()).getAuthority())
                .replace("CLIENT", client)
                .replace("CHANGING", changing)
                .replace("DIR", directory.toString())
                .replace("TOKEN", ADMIN_TOKEN)
                .replace("CLUSTER", CLUSTER_SECRET);
        return Files.writeString(directory.resolve("lb.json"), text.replace('\'', '"'));
    }

    @AfterAll
    void stop() {
        balancer.close();
        application.close();
        provider.close();
        served.close();
    }

    @BeforeEach
    void newBrowser() {
        browser = new CookieClient(port);
    }

    /** Opens a page, and returns the URL to which the provider sends the browser back. */
    private String callback(String page, Consumer<ObjectNode> claims) throws IOException {
        Reply redirect = browser.open(page);
        assertThat(redirect.status()).as(redirect.toString()).isEqualTo(302);
        return provider.authorize(redirect.header("Location"), claims);
    }

    /** Returns the page as the user gets it after a login. */
    private Reply logIn(String page, Consumer<ObjectNode> claims) throws IOException {
        Reply back = browser.open(callback(page, claims));
        assertThat(back.header("Location")).as(back.toString()).isEqualTo(page);
        return browser.open(page);
    }

    private Reply logIn(String page) throws IOException {
        return logIn(page, claims -> {});
    }

    private void assertRefused(String callback) throws IOException {
        Reply reply = browser.open(callback);
        assertThat(reply.status()).as(callback).isIn(400, 404);
        assertThat(reply.headers("Set-Cookie")).isEmpty();
    }

    private String admin(String path) throws IOException {
        int adminPort = balancer.adminAddress().orElseThrow().getPort();
        return AdminClient.named(new HostPort("127.0.0.1", adminPort), Optional.of(ADMIN_TOKEN))
                .get("/api/v1/" + path, PATIENCE)
                .body();
    }

    @Test
    void theUserPlaceholderHasTheSameNameAsRemoteUser() throws IOException {
        logIn("https://named.test/");

        assertThat(browser.send("GET", "https://named.test/", "X-Name: forged").body())
                .containsPattern("Remote-user=(\\[[^]]+]).*X-name=\\1")
                .doesNotContain("forged");
    }

    @Test
    void aBrowserLogsInAndTheApplicationLearnsOnlyWhoItIs() throws IOException {
        Reply redirect = browser.send("GET", WIKI + "a%20b?c=d", CookieClient.PAGE, "X-Forwarded-Host: evil.test");
        assertThat(redirect.header("Location")).startsWith(provider.url() + "/authorize?tenant=home&");
        assertThat(TestProvider.parameters(redirect.header("Location")))
                .containsEntry("redirect_uri", CALLBACK)
                .containsEntry("scope", "openid email groups")
                .containsEntry("code_challenge_method", "S256");

        Reply back = browser.open(provider.authorize(
                redirect.header("Location"),
                claims -> claims.put("name", "Änna\r\nX: y")
                        .putArray("groups")
                        .add("ops")
                        .add("x,admins")
                        .add("dev")));
        assertThat(back.header("Location")).isEqualTo(WIKI + "a%20b?c=d");
        assertThat(back.header("Set-Cookie"))
                .matches(SESSION + "=[\\w-]+; Path=/; Max-Age=43200; HttpOnly; SameSite=Lax; Secure");

        browser.cookies("wiki.test").put("own", "1");
        assertThat(browser.send("GET", WIKI, "Remote_User: root", "Connection: Remote-Email")
                        .body())
                .contains(
                        "Remote-user=[anna@example.com]", "Remote-email=[anna@example.com]", "Remote-groups=[ops,dev]")
                .contains("Remote-name=[Änna  X: y]", "Cookie=[own=1]")
                .doesNotContain("root", "scrimp_login");
        assertThat(browser.send("GET", WIKI + "api", "Remote-User: root").body())
                .startsWith("application")
                .doesNotContain("Remote", "scrimp_login");
    }

    @ParameterizedTest
    @CsvSource({
        "GET, Accept: */*, X-Other: 1",
        "POST, Accept: text/html, X-Other: 1",
        "OPTIONS, Accept: text/html, Access-Control-Request-Method: GET",
        "GET, Accept: text/html, Sec-Fetch-Mode: cors",
        "GET, Accept: text/html, X-Requested-With: XMLHttpRequest",
        "GET, Accept: text/html, Upgrade: websocket",
        "GET, Authorization: Bearer x, Cookie: __Host-scrimp_login.sso="
    })
    void whatIsNoNavigationGets401(String method, String first, String other) throws IOException {
        Reply reply = browser.send(method, WIKI, first, other);

        assertThat(reply.status()).isEqualTo(401);
        assertThat(reply.headers("Set-Cookie")).isEmpty();
    }

    @Test
    void tabsLogInAtTheSameTime() throws IOException {
        String first = callback(WIKI + "1", claims -> {});
        Map<String, String> ofFirst = Map.copyOf(browser.cookies("wiki.test"));
        // The second tab asks before the answer to the first has arrived.
        browser.cookies("wiki.test").clear();
        String second = callback(WIKI + "2", claims -> {});
        browser.cookies("wiki.test").putAll(ofFirst);
        String third = callback(WIKI + "3", claims -> {});

        assertThat(browser.cookies("wiki.test")).hasSize(2);
        assertThat(browser.open(third).header("Location")).isEqualTo(WIKI + "3");
        assertThat(browser.open(first).header("Location")).isEqualTo(WIKI + "1");
        assertThat(browser.open(second).header("Location")).isEqualTo(WIKI + "2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/evil.org",
                "//evil.org/",
                "\\evil.org",
                "%09/evil.org",
                "\t/evil.org",
                "./\\evil.org",
                "%2fevil.org",
                "@evil.org",
                "?rd=https://evil.org",
                "\"><script>"
            })
    void noTargetLeadsToAnotherHost(String path) throws IOException {
        Reply redirect = browser.open(WIKI + path);
        if (redirect.status() != 400) {
            Reply back = browser.open(
                    provider.authorize(redirect.header("Location"), claims -> {}) + "&rd=https://evil.org");

            assertThat(back.header("Location")).startsWith(WIKI);
            assertThat(back.body()).doesNotContain("<script>");
        }
    }

    @Test
    void aLongTargetLosesItsQuery() throws IOException {
        assertThat(browser.open(callback(WIKI + "page?" + "q".repeat(3000), claims -> {}))
                        .header("Location"))
                .isEqualTo(WIKI + "page");
    }

    @Test
    void aCallbackWorksOnceAndOnlyInItsBrowser() throws IOException {
        CookieClient attacker = browser;
        String ofAttacker = callback(WIKI, claims -> {});

        newBrowser();
        assertRefused(ofAttacker);
        String ofVictim = callback(WIKI, claims -> {});
        assertRefused(ofAttacker);
        // A sister domain can set cookies without the prefix.
        attacker.cookies("wiki.test")
                .forEach((name, value) -> browser.cookies("wiki.test").put(name.replace("__Host-", ""), value));
        assertRefused(ofAttacker);

        assertThat(browser.open(ofVictim).status()).isEqualTo(302);
        assertRefused(ofVictim);
    }

    @Test
    void aLoginHasToBeFinishedWithinAnHour() throws Exception {
        assertRefused(begunEarlier(Duration.ofHours(1)));

        assertThat(browser.open(begunEarlier(Duration.ofMinutes(50))).header("Location"))
                .isEqualTo(WIKI);
    }

    /** Returns the callback of a login whose state says that it began some time ago. */
    private String begunEarlier(Duration age) throws Exception {
        String callback = callback(WIKI, claims -> {});
        String state = TestProvider.parameters(callback).get("state");
        String name = state.substring(0, 8);
        String id = name + "=" + browser.cookies("wiki.test").get("__Host-scrimp_login-" + name);
        var config = new LoginConfig.Oidc(
                URI.create(provider.url()),
                "scrimp",
                Optional.of(TestProvider.SECRET),
                Optional.empty(),
                List.of(),
                age,
                false);
        SessionKeys keys = SessionKeys.of("sso", config, List.of(ClusterSecret.parse(CLUSTER_SECRET, false)));
        LoginAttempt begun = keys.attempt(state.substring(8), "https://wiki.test", id);
        var earlier = new LoginAttempt(
                begun.verifier(), begun.created() - age.toSeconds(), begun.origin(), begun.target(), begun.groups());
        return callback.replace(state, name + keys.seal(earlier, "https://wiki.test", id));
    }

    @Test
    void aStolenCodeIsUselessInAnotherAttempt() throws IOException {
        String stolen = TestProvider.parameters(callback(WIKI, claims -> {})).get("code");
        newBrowser();

        assertRefused(callback(WIKI, claims -> {}).replaceFirst("code=[^&]*", "code=" + stolen));
    }

    @Test
    void aCallbackThatWasChangedDoesNotReachTheProvider() throws IOException {
        String url = callback(WIKI, claims -> {});
        browser.cookies("sister.test").putAll(browser.cookies("wiki.test"));
        long before = provider.requestsFor("/token");

        assertRefused(url.replaceFirst("&state=.*", ""));
        assertRefused(url.replaceFirst("&state=.*", "&state="));
        assertRefused(url.replaceFirst(
                "&state=.*",
                "&state=" + browser.cookies("wiki.test").values().iterator().next()));
        assertRefused(url.replaceFirst("&iss=[^&]*", ""));
        assertRefused(url.replaceFirst("&iss=[^&]*", "&iss=https://evil.org"));
        assertRefused(url + "&code=second");
        assertRefused(url + "&x=%zz");
        assertRefused(url.replace("wiki.test", "sister.test"));
        assertRefused(url.replace("/sso/", "/second/"));
        assertThat(browser.open(url + "&error=access_denied").body()).contains("access_denied");
        assertThat(browser.open(url + "&error=%3Cscript%3E").body())
                .contains("refused")
                .doesNotContain("script");

        assertThat(provider.requestsFor("/token")).isEqualTo(before);
        assertThat(browser.open(url).status()).isEqualTo(302);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".scrimp/login/sso/callback/../../../../secret",
                ".scrimp/login/sso/callback/..%2f..%2f..%2f..%2fsecret",
                ".scrimp/login/sso/callback;/secret",
                ".scrimp/login/sso/callback/x",
                ".scrimp/login/ssox/callback",
                "secret/.scrimp/login/sso/callback",
                "secret?/.scrimp/login/sso/callback",
                "secret/../.scrimp/login/sso/callback"
            })
    void thePathsOfTheLoginOpenNothingElse(String path) throws IOException {
        assertThat(browser.send("GET", WIKI + path).status()).isIn(400, 401, 404);
    }

    @Test
    void aSessionIsValidForOneHostSchemeAndLogin() throws IOException {
        assertThat(logIn(WIKI).status()).isEqualTo(200);
        String session = browser.cookies("wiki.test").get(SESSION);

        newBrowser();
        assertThat(withCookie(WIKI, SESSION + "=" + session)).isEqualTo(200);
        assertThat(withCookie("https://WIKI.test:8443/", SESSION + "=" + session))
                .isEqualTo(200);
        assertThat(withCookie(WIKI, SESSION + "=garbage-that-a-sister-domain-set; " + SESSION + "=" + session))
                .isEqualTo(200);

        assertThat(withCookie("https://sister.test/", SESSION + "=" + session)).isEqualTo(401);
        assertThat(withCookie("http://wiki.test/", "scrimp_login.sso=" + session))
                .isEqualTo(401);
        assertThat(withCookie(WIKI + "second", "__Host-scrimp_login.second=" + session))
                .isEqualTo(401);
        assertThat(withCookie(WIKI, "scrimp_login.sso=" + session)).isEqualTo(401);
        assertThat(withCookie(WIKI, "x=1, " + SESSION + "=" + session)).isEqualTo(401);
        assertThat(withCookie(WIKI, SESSION + "=" + session.substring(0, 40) + session.substring(41)))
                .isEqualTo(401);
    }

    private int withCookie(String url, String cookie) throws IOException {
        return browser.send("GET", url, "Cookie: " + cookie).status();
    }

    @Test
    void plainHttpHasCookiesWithoutPrefix() throws IOException {
        assertThat(logIn("http://sister.test/").body())
                .startsWith("application")
                .doesNotContain("scrimp_login");
        assertThat(browser.cookies("sister.test")).containsKey("scrimp_login.sso");
    }

    @Test
    void noApplicationSetsTheCookies() throws IOException {
        Reply reply = browser.send(
                "GET",
                "https://open.test/",
                "X-Set: " + SESSION + "=x",
                "X-Set: scrimp_login-abcdefgh=x; Domain=test",
                "X-Set: = " + SESSION + "=x",
                "X-Set: own=scrimp_login");

        assertThat(reply.headers("Set-Cookie")).containsExactly("own=scrimp_login");
    }

    @Test
    void theFiltersOfAnApplicationDoNotChangeALogin() throws IOException {
        Reply back = browser.open(callback("https://edits.test/", claims -> {}));

        assertThat(back.header("Location")).isEqualTo("https://edits.test/");
        assertThat(back.header("Cache-Control")).isEqualTo("no-store");
        assertThat(browser.open("https://edits.test/").status()).isEqualTo(200);
        assertThat(browser.open("https://edits.test/.scrimp/login/sso/logout").headers("Set-Cookie"))
                .isEmpty();
    }

    /** Each try would cost a decryption. */
    @Test
    void aStateIsTriedWithOneCookieOnly() throws IOException {
        String url = callback(WIKI, claims -> {});
        Map<String, String> jar = browser.cookies("wiki.test");
        Map.Entry<String, String> own = Map.copyOf(jar).entrySet().iterator().next();
        jar.put(own.getKey(), "x".repeat(35) + "; " + own);
        assertRefused(url);

        jar.put(own.getKey(), own.getValue());
        assertThat(browser.open(url + "&iss2=1&iss2=2").status())
                .as("keeps no other parameters")
                .isEqualTo(302);
    }

    @ParameterizedTest
    @CsvSource({
        "Kim@Other.ORG, true, 200",
        "anna@example.com, false, 403",
        "anna@example.com, , 403",
        "anna@notexample.com, true, 403",
        "anna@sub.example.com, true, 403",
        "anna@example.com.evil.org, true, 403",
        "anna@evil.org@example.com, true, 403",
        "akim@other.org, true, 403",
        "\u212Aim@other.org, true, 403"
    })
    void onlyAVerifiedAddressOfTheRulePasses(String address, @Nullable Boolean verified, int status)
            throws IOException {
        assertThat(logIn(
                                WIKI,
                                claims -> claims.put("email", address)
                                        .put("email_verified", verified)
                                        .put("sub", "u-1")
                                        .putArray("groups"))
                        .status())
                .isEqualTo(status);
    }

    /** Pocket ID and Authentik send {@code false} by default. */
    @Test
    void aProviderThatVerifiesNoAddressIsAProblemThatNamesTheWayOut() throws IOException {
        String page = "https://strict.test/";
        Reply refusal = logIn(page, claims -> claims.put("email_verified", false));

        assertThat(refusal.status()).isEqualTo(403);
        assertThat(refusal.body()).contains("trust-emails");
        await().until(() -> admin("status").contains("The login strict admits nobody"));
        assertThat(admin("status")).containsSubsequence("'groups'", "ALLOW_OWN_ACCOUNT_EDIT", "trust-emails");

        newBrowser();
        assertThat(logIn(page, claims -> {}).status()).isEqualTo(200);
        await().until(() -> !admin("status").contains("The login strict admits nobody"));
    }

    @Test
    void aSessionFromBeforeARestartShowsThatTheProviderVerifiesAddresses() throws Exception {
        String page = "https://mixed.test/";
        assertThat(logIn(page).status()).isEqualTo(200);

        balancer.close();
        startBalancer();
        await().until(() -> browser.open(page).status() == 200);
        newBrowser();
        assertThat(logIn(page, claims -> claims.put("email_verified", false)).status())
                .isEqualTo(403);

        assertThat(admin("status")).doesNotContain("The login mixed admits nobody");
    }

    /** Microsoft Entra ID sends no mark at all. */
    @ParameterizedTest
    @CsvSource({
        "Anna@example.com, false, 200",
        "anna@example.com, , 200",
        "anna@evil.org, false, 403",
        "anna@evil.org@example.com, false, 403"
    })
    void anOperatorMayTrustUnverifiedAddresses(String address, @Nullable Boolean verified, int status)
            throws IOException {
        Reply reply = logIn("https://trusting.test/", claims -> {
            claims.put("email", address).remove("email_verified");
            Optional.ofNullable(verified).ifPresent(mark -> claims.put("email_verified", mark));
        });

        assertThat(reply.status()).isEqualTo(status);
    }

    @Test
    void theRefusalSaysWhoIsLoggedIn() throws IOException {
        Reply refusal = logIn(WIKI, claims -> claims.put("email", "<b>@evil.org"));

        assertThat(refusal.status()).isEqualTo(403);
        assertThat(refusal.body()).contains("&lt;b&gt;@evil.org", "action=\"/.scrimp/login/sso/logout\"");
    }

    @Test
    void aUserHasToFitAddressAndGroup() throws IOException {
        String page = "https://groups.test/c";
        assertThat(logIn(page, claims -> claims.putArray("groups").add("admins"))
                        .status())
                .isEqualTo(200);
        newBrowser();
        assertThat(logIn(
                                page,
                                claims ->
                                        claims.putArray("groups").add("admins2").add("Admins"))
                        .status())
                .isEqualTo(403);
        newBrowser();
        assertThat(logIn(
                                page,
                                claims -> claims.put("email", "a@evil.org")
                                        .putArray("groups")
                                        .add("admins"))
                        .status())
                .isEqualTo(403);
    }

    @Test
    void aThousandGroupsFitAndLeadToNoLoop() throws IOException {
        Consumer<ObjectNode> many = claims ->
                IntStream.range(0, 1000).forEach(i -> claims.withArray("groups").add("team-" + i));

        assertThat(logIn("https://groups.test/a", many).status()).isEqualTo(200);
        assertThat(logIn("https://groups.test/b", many).status()).isEqualTo(200);
        assertThat(logIn("https://groups.test/c", many).status()).isEqualTo(403);

        assertThat(browser.open("https://groups.test/a").status()).isEqualTo(200);
        assertThat(browser.cookies("groups.test").toString()).hasSizeLessThan(3_000);
    }

    @Test
    void groupsThatAnApplicationDoesNotGetAreReported() throws IOException {
        try (var log = new CapturedLog()) {
            logIn(
                    WIKI,
                    claims -> IntStream.range(0, 201)
                            .mapToObj("department-%03d"::formatted)
                            .forEach(claims.putArray("groups")::add));

            await().untilAsserted(() -> assertThat(log.lines("only 100 of the 201 groups of anna@example.com"))
                    .hasSize(1));
        }
    }

    @Test
    void aChangedRuleAppliesToSessions() throws IOException {
        assertThat(logIn("https://changing.test/").status()).isEqualTo(200);

        configure("bob@example.com");
        balancer.reload();

        await().until(() -> browser.open("https://changing.test/").status() == 403);
    }

    @Test
    void onlyTheSiteItselfLogsOut() throws IOException {
        logIn(WIKI);

        assertThat(browser.open(LOGOUT).body()).contains("anna@example.com", "<form");
        browser.send("POST", LOGOUT, "Origin: https://sister.test");
        browser.send("POST", LOGOUT, "Origin: null");
        browser.send("POST", LOGOUT, "Sec-Fetch-Site: same-site");
        assertThat(browser.open(WIKI).status()).isEqualTo(200);

        assertThat(browser.send("POST", LOGOUT + "?rd=https://evil.org", "Origin: https://wiki.test")
                        .header("Location"))
                .isEqualTo(provider.url() + "/end?client_id=scrimp");
        assertThat(browser.open(WIKI).status()).isEqualTo(302);
    }

    @Test
    void sessionsGoOnWhileTheProviderIsAway() throws IOException {
        logIn(WIKI);
        provider.away = true;
        try {
            Reply refusal = await().until(() -> new CookieClient(port).open(WIKI), reply -> reply.status() != 302);

            assertThat(refusal.status()).isEqualTo(503);
            assertThat(refusal.header("X-Scrimp-Error")).isEqualTo("login-unavailable");
            await().until(() -> admin("status").contains("Nobody can log in at " + provider.url()));
            assertThat(browser.open(WIKI).status()).isEqualTo(200);
            assertThat(browser.send("POST", LOGOUT).body()).contains("logged out");
            assertThat(browser.cookies("wiki.test")).doesNotContainKey(SESSION);
        } finally {
            provider.away = false;
            for (String page : List.of(WIKI, WIKI + "second")) {
                await().until(() -> new CookieClient(port).open(page).status() == 302);
            }
        }
    }

    @Test
    void aForeignProviderNeedsARule() throws IOException {
        assertThat(browser.open("https://world.test/").status()).isEqualTo(503);
        await().until(() -> admin("status").contains("would admit everyone who has an account"));
    }

    @Test
    void theLoadBalancerServesItsOwnProviderWithAPrivateAuthority() throws IOException {
        Reply redirect = await().until(() -> browser.open("https://served.test/"), reply -> reply.status() == 302);
        browser.open(served.authorize(redirect.header("Location"), claims -> claims.put("email_verified", false)));

        assertThat(browser.open("https://served.test/").body()).contains("X-webauth-user=[u-1]");
        assertThat(browser.open("https://distrusted.test/").status()).isEqualTo(503);
        await().until(() -> browser.open("https://distrusted.test/").status() == 503
                && admin("status").contains("set oidc.ca"));
    }

    @Test
    void aProviderBehindItsOwnLoginIsAProblem() {
        await().until(() -> admin("status").contains("the provider is itself protected by the auth filter"));
    }

    @Test
    void withoutAnySecretNobodyLogsIn(@TempDir Path own) throws Exception {
        try (AuthSite site = new AuthSite(own)) {
            site.configure(publicClient(provider.url()))
                    .operator("wiki", "wiki.test/", "'filters': [{'auth': {'login': 'sso'}}]");

            assertThat(site.get("wiki.test/", CookieClient.PAGE).status()).isEqualTo(503);
            assertThat(site.problems()).anyMatch(line -> line.contains("Give the cluster a secret"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "http://id.example.com, must begin with https://",
        "http://127.0.0.1.example.com, must begin with https://",
        "https://id.example.com/.well-known/openid-configuration, must end before"
    })
    void aWrongIssuerIsRefused(String issuer, String advice, @TempDir Path own) {
        assertThatThrownBy(() -> AuthSite.load(own, publicClient(issuer))).hasMessageContaining(advice);
    }

    private static String publicClient(String issuer) {
        return "'logins': [{'name': 'sso', 'domains': '*.test', 'oidc': {'client-id': 'scrimp', 'issuer': '" + issuer
                + "'}}]";
    }

    @Test
    void theAccessLogHasNoCodeTokenOrCookie() throws IOException {
        String url = callback(WIKI, claims -> {});
        browser.open(url);
        browser.open(url);
        browser.open(url.replace(CALLBACK, "https://open.test/of/the/application"));
        browser.open("https://open.test/last?code=DE&id_token_hint=" + provider.secrets.get(0));

        Path log = directory.resolve("access.log");
        await().untilAsserted(() -> assertThat(log)
                .content()
                .contains("/last?code=DE&id_token_hint=***", "/application?code=***&", "/callback?code=***&"));
        assertThat(Files.readString(log) + admin("status"))
                .doesNotContain(provider.secrets)
                .doesNotContain(browser.cookies("wiki.test").values())
                .doesNotContain(TestProvider.parameters(url).get("state"), TestProvider.SECRET);
    }

    @Test
    void removingAUserEndsAllTheirSessionsAndNoOtherUsers() throws IOException {
        logIn(WIKI);
        CookieClient colleague = browser;
        browser = new CookieClient(port);
        Consumer<ObjectNode> leaver = claims -> claims.put("email", "leaver@example.com");
        logIn(WIKI, leaver);
        logIn("https://sister.test/", leaver);

        AdminClient.Reply reply = AdminClient.named(
                        new HostPort(
                                "127.0.0.1",
                                balancer.adminAddress().orElseThrow().getPort()),
                        Optional.of(ADMIN_TOKEN))
                .send("DELETE", "/api/v1/users/Leaver@example.com/sessions", "", PATIENCE);

        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        assertThat(browser.open(WIKI).status()).isEqualTo(302);
        assertThat(browser.open("https://sister.test/").status()).isEqualTo(302);
        assertThat(colleague.open(WIKI).status()).isEqualTo(200);
        // The provider still knows the user, and the rule for the domain still admits them.
        await().until(() -> logIn(WIKI, leaver).status() == 200);
    }

    @Test
    void aLogoutEndsCopiesOfTheCookieButNoOtherSession() throws IOException {
        logIn(WIKI);
        CookieClient phone = browser;
        browser = new CookieClient(port);
        logIn(WIKI);
        CookieClient thief = new CookieClient(port);
        thief.cookies("wiki.test").putAll(browser.cookies("wiki.test"));
        assertThat(thief.open(WIKI).status()).isEqualTo(200);

        browser.send("POST", LOGOUT);

        assertThat(thief.open(WIKI).status()).isEqualTo(302);
        assertThat(phone.open(WIKI).status()).isEqualTo(200);
        assertThat(logIn(WIKI).status()).isEqualTo(200);
    }
}
