package io.scrimplb.app.main.balancer;

import static io.scrimplb.app.main.balancer.InProcessBalancer.ADMIN_TOKEN;
import static io.scrimplb.app.main.balancer.InProcessBalancer.bearer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.access.auth.oidc.TestProvider;
import io.scrimplb.app.main.balancer.InProcessBalancer.Response;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.io.Json;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sessions, and the console at its domain, with load balancers in this JVM. */
@Tag(Part.SLOW)
final class ConsoleLoginTest {
    private static final String HOST = "console.a.test";
    private static final String SESSION = " /api/v1/session";

    /** Of the password "secret". */
    private static final String HASH = "'$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'";

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private String certificates;
    private InProcessBalancer lb;

    @BeforeEach
    void prepare() throws Exception {
        authority.issue("*.a.test").write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        certificates = "tls-chain-location: %s, tls-key-location: %s, "
                .formatted(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        lb = balancer("a");
    }

    private InProcessBalancer balancer(String name) throws Exception {
        var balancer = new InProcessBalancer(directory.resolve(name)).trusting(authority.certificate());
        running.push(balancer);
        return balancer;
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    private String console(String keys) {
        return certificates + "console: {domain: " + HOST + ", " + keys + "}";
    }

    private Response ask(String line, String body, String... headers) throws IOException {
        return lb.secure(HOST, line, body, headers);
    }

    private String ticket(String role) throws IOException {
        return lb.admin("POST /api/v1/tickets", "{'role': '" + role + "'}")
                .json()
                .path("ticket")
                .asText();
    }

    private static Response redeem(InProcessBalancer at, String ticket) throws IOException {
        return at.secure(HOST, "POST" + SESSION, "{'ticket': '" + ticket + "'}");
    }

    private Response logIn(String user, String password, String... headers) throws IOException {
        return ask("POST" + SESSION, "{'user': '" + user + "', 'password': '" + password + "'}", headers);
    }

    private static String token(Response login) throws IOException {
        return login.json().path("token").asText();
    }

    private String who(String token) throws IOException {
        JsonNode session = ask("GET" + SESSION, "", bearer(token)).json();
        return session.has("ways")
                ? "nobody"
                : session.path("name").asText() + " " + session.path("role").asText() + " " + session.path("owner");
    }

    /** Logs in, checks the end that is signed into the session's token, and returns the token. */
    private static String assertLasts(Duration time, Callable<String> login) throws Exception {
        Instant before = Instant.now().minusSeconds(1);
        String token = login.call();
        String content = token.substring(ClusterSecret.API_TOKEN_PREFIX.length(), token.lastIndexOf('.'));
        long expires = Json.parse(Base64.getUrlDecoder().decode(content))
                .path("expires")
                .asLong();
        assertThat(Instant.ofEpochSecond(expires).minus(time)).isBetween(before, Instant.now());
        return token;
    }

    @Test
    void theDomainShowsOnlyThePageToStrangersEvenOnThisMachine() throws Exception {
        lb.start(console(""));

        Response page = ask("GET /", "");
        assertThat(page.status()).isEqualTo(200);
        assertThat(page.headers("Content-Security-Policy"))
                .singleElement()
                .asString()
                .contains("default-src 'none'", "script-src 'self'");
        assertThat(ask("GET" + SESSION, "").json())
                .hasToString("{\"link-command\":\"scrimp console\",\"ways\":[\"link\",\"token\"]}");
        for (String path : List.of("/metrics", "/readyz", "/healthz", "/api/v1/status", "/api/v1/config", "/nothing")) {
            assertThat(ask("GET " + path, "").status()).as(path).isEqualTo(401);
            assertThat(ask("GET " + path, "", bearer(ADMIN_TOKEN)).status())
                    .as(path)
                    .isEqualTo(401);
        }
        String ticket = ticket("operator");
        assertThat(ask("GET /metrics", "", bearer(ticket)).status()).isEqualTo(401);
        assertThat(ask("POST" + SESSION, "{'ticket': '" + ticket + "'}", "Sec-Fetch-Site: same-site")
                        .status())
                .isEqualTo(403);
        assertThat(lb.admin("POST" + SESSION, " ".repeat(3_000), "").status()).isEqualTo(413);
        assertThat(ask("POST" + SESSION, " ".repeat(3_000)).status()).isEqualTo(413);
        assertThat(ask("POST" + SESSION, "[".repeat(900) + "]".repeat(900)).body())
                .contains("nesting depth");
        assertThat(lb.plain(HOST, "GET /").headers("Location"))
                .containsExactly("https://" + HOST + ":" + lb.https + "/");

        // Wrong tokens from the same address keep out neither a session nor the admin address.
        await().pollInterval(Duration.ofMillis(1))
                .until(() -> ask("GET /metrics", "", bearer("scrimp-api-a.b")).status() == 429);
        assertThat(lb.admin("GET /metrics", "", "wrong").status()).isEqualTo(401);
        String owner = bearer(token(redeem(lb, ticket)));
        assertThat(ask("GET /metrics", "", owner).body()).contains("scrimp_routes");
        assertThat(ask("GET /api/v1/openapi.json", "").json().path("paths").has("/login"))
                .isTrue();
        assertThat(ask("PUT /api/v1/config/members/web", "{'state': 'draining'}", owner)
                        .status())
                .isEqualTo(200);
        assertThat(ask("GET /api/v1/events", "", owner).body()).contains("configuration-changed");
    }

    @Test
    void aLinkLeadsToTheHttpsPortAlthoughTheRedirectPortHasRoutes() throws Exception {
        lb.start(console("") + ", trusted-proxies: [192.0.2.1]");

        assertThat(lb.admin("POST /api/v1/tickets", "").json().path("url").asText())
                .startsWith("https://" + HOST + ":" + lb.https + "/");
    }

    @Test
    void aLinkLogsInOnceInTheWholeClusterAndItsSessionOutlastsARestartUntilItEnds() throws Exception {
        lb.start(console(""));
        InProcessBalancer other = balancer("b").joining(lb).start(console(""));
        for (InProcessBalancer balancer : List.of(lb, other)) {
            await().until(() -> balancer.admin("GET /api/v1/config", "")
                            .json()
                            .at("/load-balancers/present")
                            .size()
                    == 2);
        }

        JsonNode link = lb.admin("POST /api/v1/tickets", "").json();
        String ticket = link.path("ticket").asText();
        assertThat(link.path("url").asText()).isEqualTo("https://" + HOST + ":" + lb.https + "/#/login/" + ticket);
        await().until(() -> other.admin("GET /api/v1/tokens", "").body().contains("link"));
        String owner = token(redeem(other, ticket));
        await().until(() -> who(owner).equals("console operator true"));
        assertThat(redeem(lb, ticket).status()).isEqualTo(401);
        assertThat(redeem(other, ticket).status()).isEqualTo(401);

        assertThat(ask("POST /api/v1/invitations", "", bearer(owner))
                        .json()
                        .path("command")
                        .asText())
                .startsWith("scrimp backend --join ");
        assertThat(ask("POST /api/v1/tickets", "", bearer(owner)).status()).isEqualTo(403);
        String viewer = token(redeem(lb, ticket("viewer")));
        assertThat(who(viewer)).isEqualTo("console viewer false");
        for (String path : List.of("invitations", "tickets", "password-hashes", "local-applications")) {
            assertThat(ask("POST /api/v1/" + path, "{}", bearer(viewer)).status())
                    .as(path)
                    .isEqualTo(403);
        }

        other.close();
        lb.close();
        lb.start(console(""));
        assertThat(redeem(lb, ticket).status()).isEqualTo(401);
        assertThat(who(viewer)).isEqualTo("console viewer false");
        var loggedOut = ask("DELETE" + SESSION, "", bearer(viewer));
        assertThat(loggedOut.status())
                .as("while the other load balancer is away")
                .isEqualTo(202);
        assertThat(loggedOut.body()).startsWith("logged out; provisional: saved on 1 of 2");
        assertThat(who(viewer)).isEqualTo("nobody");

        List<String> sessions = lb.admin("GET /api/v1/tokens", "", owner)
                .json()
                .path("tokens")
                .valueStream()
                .filter(token -> token.path("kind").asText().equals("session"))
                .map(token -> token.path("id").asText())
                .toList();
        assertThat(sessions).hasSize(1);
        lb.admin("POST /api/v1/revocations", "{'name': '" + sessions.get(0) + "'}")
                .json();
        assertThat(ask("GET /api/v1/status", "", bearer(owner)).body()).contains("session of console has ended");
    }

    @Test
    void usersHaveRolesAndLoseTheirSessionWithTheirEntryAndWhoGuessesIsBannedAlone() throws Exception {
        String common = "trusted-proxies: 127.0.0.1, auto-ban: {failures: 3}, ";
        lb.start(common + console("operators: {users: {admin: " + HASH + "}}, viewers: {users: {bob: " + HASH + "}}"));

        assertThat(ask("GET" + SESSION, "").json().path("ways").toString()).contains("password");
        String admin = assertLasts(Duration.ofDays(7), () -> token(logIn("admin", "secret")));
        String bob = token(logIn("bob", "secret"));
        assertThat(who(admin)).isEqualTo("admin operator true");
        assertThat(who(bob)).isEqualTo("bob viewer false");
        assertThat(logIn("eve", "secret", "X-Forwarded-For: 203.0.113.8").status())
                .isEqualTo(401);

        await().pollInterval(Duration.ofMillis(1))
                .until(() ->
                        logIn("admin", "guess", "X-Forwarded-For: 203.0.113.7").status() == 403);
        assertThat(logIn("admin", "secret", "X-Forwarded-For: 203.0.113.9").status())
                .isEqualTo(200);

        String hash = ask("POST /api/v1/password-hashes", "{'password': 'new'}", bearer(admin))
                .json()
                .path("hash")
                .asText();
        lb.reload(
                common + console("operators: {users: {admin: '" + hash + "'}}, viewers: {users: {bob: " + HASH + "}}"));
        assertThat(who(admin)).isEqualTo("nobody");
        assertThat(who(bob)).isEqualTo("bob viewer false");
        lb.reload(common + console("operators: {users: {admin: '" + hash + "'}}"));
        assertThat(who(bob)).isEqualTo("nobody");
        assertThat(lb.admin("GET /api/v1/tokens", "").json().path("tokens")).isEmpty();
        assertThat(who(token(logIn("admin", "new")))).isEqualTo("admin operator true");
    }

    @Test
    void noUserFillsTheListOfCredentialsAndTheLimitOfOneLeavesTheOthersAlone() throws Exception {
        lb.start("console: {viewers: {users: {anna: " + HASH + ", bob: " + HASH + "}}}");
        String login = "{'user': '%s', 'password': 'secret'}";
        for (int i = 0; i < 100; i++) {
            lb.admin("POST" + SESSION, login.formatted("bob"), "").json();
        }

        assertThat(lb.admin("POST" + SESSION, login.formatted("bob"), "").body())
                .contains("too many logins");
        assertThat(lb.admin("POST" + SESSION, login.formatted("anna"), "").status())
                .isEqualTo(200);
        assertThat(ticket("operator")).isNotEmpty();

        // A login may give a viewer the name of an operator.
        lb.reload("console: {operators: {users: {bob: " + HASH + "}}}");
        assertThat(lb.admin("POST" + SESSION, login.formatted("bob"), "").status())
                .isEqualTo(200);
    }

    @Test
    void forwardAuthSaysWhoTheUserIsAndNoClientCan() throws Exception {
        LocalHttp service = new LocalHttp(exchange -> {
            String[] cookie = String.valueOf(exchange.getRequestHeaders().getFirst("Cookie"))
                    .split("=", 2);
            if (cookie.length == 2) {
                exchange.getResponseHeaders().add("Remote-User", "u");
                exchange.getResponseHeaders().add(cookie[0], cookie[1]);
            }
            LocalHttp.text(exchange, cookie.length == 2 ? 200 : 401, "");
        });
        running.push(service);
        String login = "logins: [{name: sso, url: '" + service.url() + "', domains: '*.a.test'}], ";
        lb.start(login + console("login: sso, operators: {groups: admins}, viewers: {emails: '@a.test'}"));

        assertThat(ask("GET" + SESSION, "").json().path("login-url").asText()).isEqualTo("/login");
        await().until(() -> ask("GET /login", "", "Remote-Groups: admins").status() == 401);
        assertThat(ask("GET /login", "", "Cookie: Remote-Email=eve@b.test", "Remote-Groups: admins")
                        .status())
                .isEqualTo(403);
        assertThat(who(land(ask("GET /login", "", "Cookie: Remote-Email=Bob@a.test"))))
                .isEqualTo("bob@a.test viewer false");
        String operator = assertLasts(
                Duration.ofHours(12), () -> land(ask("GET /login", "", "Cookie: Remote-Groups=staff, admins")));
        assertThat(who(operator)).isEqualTo("u operator true");

        lb.reload(login + console("login: sso, viewers: {groups: admins}"));
        assertThat(who(operator)).isEqualTo("nobody");
    }

    @Test
    void openIdConnectEndsInATicket() throws Exception {
        TestProvider provider = new TestProvider(Clock.systemUTC());
        running.push(provider);
        lb.start(
                "logins: [{name: sso, domains: '*.a.test', oidc: {issuer: '%s', client-id: %s, client-secret: '%s'}}], "
                                .formatted(provider.url(), TestProvider.CLIENT, TestProvider.SECRET)
                        + console("login: sso, operators: {emails: anna@a.test}"));

        Response begun =
                await().until(() -> ask("GET /login", "", "Accept: text/html"), response -> response.status() == 302);
        String callback =
                provider.authorize(begun.headers("Location").get(0), claims -> claims.put("email", "anna@a.test"));
        Response back = ask("GET " + callback.replaceFirst("https://[^/]+", ""), "", cookie(begun));
        assertThat(back.headers("Location")).containsExactly("https://" + HOST + "/login");

        assertThat(who(land(ask("GET /login", "", cookie(back))))).isEqualTo("anna@a.test operator true");
        assertThat(ask("GET /api/v1/status", "", cookie(back)).status()).isEqualTo(401);
    }

    private static String cookie(Response response) {
        return "Cookie: " + response.headers("Set-Cookie").get(0).split(";", 2)[0];
    }

    /** What the page does at the end of a login. */
    private String land(Response redirect) throws IOException {
        assertThat(redirect.headers("Location"))
                .as(redirect.body())
                .singleElement()
                .asString()
                .startsWith("/#/login/");
        return token(redeem(lb, redirect.headers("Location").get(0).substring("/#/login/".length())));
    }

    @Test
    void noApplicationGetsTheDomainAndWithoutHttpsNobodyHasIt() throws Exception {
        String applications = """
                static-backends: [{name: thief, domains: console.a.test, paths: /api, filters: [{respond: {status: 200, body: thief}}]},
                  {name: all, domains: '*.a.test', plain-http: true, filters: [{respond: {status: 200, body: all}}]},
                  {name: raw, domains: '*.test', protocol: tls, address: '127.0.0.1:9'}],
                """;
        lb.start(applications + "console: {domain: " + HOST + "}");
        assertThat(lb.plain("x.a.test", "GET /").body()).isEqualTo("all");
        assertThat(lb.plain(HOST, "GET /").status()).isEqualTo(404);
        assertThat(lb.plain(HOST, "GET /api/v1/session").status()).isEqualTo(404);
        assertThat(lb.admin("GET /api/v1/status", "").body())
                .contains("The console needs HTTPS", "that is the domain of the console");
        assertThat(lb.admin("POST /api/v1/tickets", "").json().path("url").asText())
                .startsWith("http://127.0.0.1:");

        lb.reload(applications + console(""));
        await().ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> ask("GET" + SESSION, "").body().contains("ways"));
        await().until(() -> lb.plain(HOST, "GET /").status() / 100 == 3);
        assertThat(lb.plain("x.a.test", "GET /").body()).isEqualTo("all");
        assertThat(lb.admin("POST /api/v1/local-applications", "{'application': 'x=9," + HOST + "/x'}")
                        .body())
                .contains("is the domain of the console");

        lb.reload(applications + certificates);
        await().until(() -> ask("GET" + SESSION, "").body().equals("thief"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            operators: {emails: a@a.test}               | login: is required
            login: other, operators: {emails: a@a.test} | is not defined in 'logins'
            login: sso                                  | does not admit any user
            login: far, operators: {groups: admins}     | include the console's domain
            login: path, operators: {groups: admins}    | a full URL on another domain
            viewers: {users: {anna: secret}}            | is not a bcrypt hash
            """)
    void aLoginThatCannotWorkIsAMistakeInTheFile(String keys, String message) {
        String logins = """
                logins: [{name: sso, url: 'http://s.test', domains: '*.a.test'}, {name: far, url: 'http://s.test', domains: b.test},
                  {name: path, url: 'http://s.test', sign-in: /start, domains: '*.a.test'}],
                """;
        assertThatThrownBy(() -> lb.start(logins + console(keys)))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems().toString()).contains(message));
    }
}
