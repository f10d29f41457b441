package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ALLOW;
import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static io.scrimplb.app.main.cli.OperatedSites.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What lies below a protected site is protected too, and the domains and ports of one application are one site. */
@Tag(Part.SLOW)
class InheritedProtectionTest {
    private static final String DOCKER = "docker: {socket: 'ENGINE', labels: traefik, traefik-confirmed: true}";
    private static final String PORT = "port: ORIGIN";
    private static final String DOMAIN = "domains: a.test";
    private static final String STREAMING = "a.test/api/v1/streaming";
    private static final String UNKNOWN = "inherited-protection-unknown";

    @TempDir
    Path directory;

    private OperatedSites sites;
    private CommandedBalancer balancer;

    /** A second server, which also plays a login service that knows nobody. */
    private HttpServer other;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory, "", DOCKER);
        balancer = sites.balancer;
        other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        other.createContext("/", exchange -> {
            exchange.sendResponseHeaders(exchange.getRequestURI().getPath().equals("/oauth2/auth") ? 401 : 200, -1);
            exchange.close();
        });
        other.start();
    }

    @AfterEach
    void stop() throws IOException {
        other.stop(0);
        sites.close();
    }

    private int otherPort() {
        return other.getAddress().getPort();
    }

    private void serveSiteAndPath() throws IOException {
        sites.save("mastodon", PORT, DOMAIN, PASSWORD);
        sites.save("streaming", "port: " + otherPort(), DOMAIN, "paths: /api/v1/streaming");
        sites.awaitRefusal(STREAMING, 401);
    }

    @Test
    void thePasswordOfASiteCoversAPathThatAnotherContainerServes() throws Exception {
        String[] path = {"scrimp.domains=a.test", "scrimp.paths=/api/v1/streaming", "scrimp.public=true"};
        sites.save("mastodon", "port: " + otherPort(), DOMAIN);
        sites.up("streaming", path[0], path[1]);
        await().until(() -> sites.call("GET", "status", "").contains("/api/v1/streaming"));
        sites.awaitAnswer(STREAMING, 200);

        balancer.command("add", "mastodon", "--settings", "{\"password\": \"" + ANNA + "\"}");

        assertThat(sites.stranger("a.test/")).isEqualTo(401);
        assertThat(sites.stranger(STREAMING)).isEqualTo(401);
        assertThat(sites.anna(STREAMING)).isEqualTo(200);

        sites.delete("mastodon");
        sites.awaitRefusal(STREAMING, 503);
        sites.restart();
        assertThat(sites.awaitProblem(UNKNOWN)).contains("scrimp.public=true");
        sites.awaitRefusal(STREAMING, 503);

        sites.up("streaming", path);
        sites.awaitAnswer(STREAMING, 200);
        assertThat(sites.stranger("a.test/")).isEqualTo(503);
    }

    @Test
    void aPathBelowAClosedSiteReturnsWithTheSiteAndOpensWithIt() throws Exception {
        serveSiteAndPath();
        sites.save("mastodon", PORT, DOMAIN);
        sites.awaitRefusal(STREAMING, 503);

        sites.save("mastodon", PORT, DOMAIN, PASSWORD);
        sites.awaitRefusal(STREAMING, 401);

        sites.delete("mastodon");
        sites.reopenAsAdvised(sites.awaitProblem(UNKNOWN));
        sites.awaitAnswer(STREAMING, 200);
        sites.awaitNoProblem(UNKNOWN);
    }

    @Test
    void aProtectedPathStaysProtectedOnANewDomainOfItsSite() throws Exception {
        sites.save("site", PORT, DOMAIN);
        sites.save("admin", PORT, DOMAIN, "paths: /admin", PASSWORD);
        sites.awaitAnswer("a.test/admin", 401);

        sites.save("site", PORT, "domains: [a.test, www.a.test]");

        sites.awaitAnswer("www.a.test/", 200);
        assertThatThePathIsProtectedAt("www.a.test");
    }

    @Test
    void aProtectedPathStaysProtectedOnANewPortOfItsSite() throws Exception {
        sites.save("site", PORT, DOMAIN);
        sites.save("admin", PORT, DOMAIN, "paths: /admin", PASSWORD);
        sites.awaitAnswer("a.test/admin", 401);
        int port = balancer.secondPort();

        sites.save("site", PORT, DOMAIN, "listen-port: " + port);

        await().ignoreExceptions().until(() -> sites.stranger("a.test:" + port + "/") == 200);
        assertThatThePathIsProtectedAt("a.test:" + port);
    }

    private void assertThatThePathIsProtectedAt(String host) throws IOException {
        assertThat(sites.stranger(host + "/admin")).isEqualTo(401);
        assertThat(sites.stranger(host + "/ADMIN/users")).isEqualTo(401);
        assertThat(sites.anna(host + "/admin")).isEqualTo(200);

        sites.delete("admin");
        sites.awaitRefusal(host + "/admin", 503);
        assertThat(sites.stranger(host + "/")).isEqualTo(200);

        sites.reopenAsAdvised(
                await().until(() -> sites.problems().toList().toString(), text -> text.contains("reopen")));
        sites.awaitAnswer(host + "/admin", 200);
    }

    @Test
    void anApplicationWithoutDomainsGetsThePasswordOfItsServer() throws Exception {
        balancer.stop();
        balancer.configure("{name: blog, port: " + balancer.originPort() + "}");
        balancer.start();
        sites.awaitAnswer("127.0.0.1/", 200);

        sites.save("private", PORT, DOMAIN, PASSWORD);

        sites.awaitAnswer("a.test/", 401);
        assertThat(sites.stranger("127.0.0.1/")).isEqualTo(401);
        assertThat(sites.anna("127.0.0.1/")).isEqualTo(200);

        sites.delete("private");
        sites.awaitRefusal("127.0.0.1/", 503);
        sites.restart();
        String problem = sites.awaitProblem(UNKNOWN);
        sites.awaitRefusal("127.0.0.1/", 503);

        sites.reopenAsAdvised(problem);
        sites.awaitAnswer("127.0.0.1/", 200);
    }

    @Test
    void aSecondNamedDomainAndAnotherServerInheritNothing() throws Exception {
        sites.save("private", PORT, "domains: '*.a.test'", PASSWORD);
        sites.save("second", PORT, "domains: [b.test, open.a.test]");
        sites.save("rest", "port: " + otherPort());

        sites.awaitAnswer("127.0.0.1/", 200);
        assertThat(sites.stranger("b.test/")).isEqualTo(200);
        assertThat(sites.stranger("open.a.test/")).isEqualTo(200);
        assertThat(sites.stranger("wiki.a.test/")).isEqualTo(401);
    }

    @Test
    void aPathInheritsEachKindThatItLacksUnlessItIsPublic() throws Exception {
        sites.save("site", PORT, DOMAIN, ALLOW);
        sites.save("share", "port: " + otherPort(), DOMAIN, "paths: /share", PASSWORD);
        await().until(() -> sites.call("GET", "status", "").contains("/share"));
        assertThat(sites.anna("a.test/share")).isEqualTo(403);

        sites.save("share", "port: " + otherPort(), DOMAIN, "paths: /share", PASSWORD, "public: true");

        await().until(() -> sites.anna("a.test/share") == 200);
        assertThat(sites.stranger("a.test/share")).isEqualTo(401);
        assertThat(sites.stranger("a.test/")).isEqualTo(403);
        sites.awaitNoProblem("public-has-no-effect");
    }

    @Test
    void theCommandsNameWhatIsInheritedAndTheStatusHasNoProblem() throws Exception {
        sites.save("wiki", PORT, DOMAIN, PASSWORD);

        assertThat(balancer.command("add", "api=" + otherPort() + ",a.test/api"))
                .contains("inherit", "wiki", "--public");

        assertThat(sites.stranger("a.test/api")).isEqualTo(401);
        assertThat(balancer.command("show", "api"))
                .containsPattern("inherited .*wiki")
                .doesNotContain(OperatedSites.HASH);
        assertThat(balancer.run("explain", "http://a.test:" + balancer.port() + "/api")
                        .output())
                .contains("inherit", "wiki");
        JsonNode access = Json.parse(sites.call("GET", "effective-config/api/access", ""));
        assertThat(access.at("/inherited/0/kind").asText()).isEqualTo("identity");
        assertThat(access.at("/inherited/0/from").asText()).isEqualTo("wiki");
        assertThat(access.path("public").asBoolean()).isFalse();
        await().until(() -> sites.call("GET", "events", "").contains("protection-inherited"));
        assertThat(sites.problems()).noneMatch(problem -> problem.toString().contains("inherit"));

        balancer.command("add", "api", "--public");

        assertThat(sites.stranger("a.test/api")).isEqualTo(200);
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
        assertThat(balancer.command("show", "api")).doesNotContain("inherited");
    }

    @Test
    void theApplicationOfALoginIsServedBelowTheSiteThatNeedsIt() throws Exception {
        balancer.stop();
        balancer.configure("", """
                logins: [{name: sso, url: 'http://localhost/oauth2/auth', application: oauth2-proxy,
                  sign-in: '/oauth2/start?rd={url}', domains: [a.test]}]""");
        balancer.start();
        sites.save("oauth2-proxy", "port: " + otherPort(), DOMAIN, "paths: /oauth2");
        sites.save("wiki", PORT, DOMAIN, "login: sso");
        sites.save("api", PORT, DOMAIN, "paths: /api");
        await().until(() -> sites.call("GET", "status", "").contains("\"api\""));

        assertThat(sites.stranger("a.test/oauth2/start")).isEqualTo(200);
        assertThat(sites.stranger("a.test/")).isIn(302, 401);
        assertThat(sites.stranger("a.test/api")).isIn(302, 401);
    }

    @Test
    void traefiksSecondRouterIsPublicUntilTheSiteIsProtectedInOurOwnTerms() throws Exception {
        sites.up(
                "shop",
                "traefik.http.middlewares.login.basicauth.users=" + ANNA,
                "traefik.http.routers.web.rule=Host(`a.test`)",
                "traefik.http.routers.web.middlewares=login",
                "traefik.http.routers.hooks.rule=Host(`a.test`) && PathPrefix(`/hooks`)");
        sites.awaitAnswer("a.test/", 401);
        assertThat(sites.stranger("a.test/hooks")).isEqualTo(200);

        sites.save("api", "port: " + otherPort(), DOMAIN, "paths: /api");
        sites.awaitRefusal("a.test/api", 401);

        String site = Json.parse(sites.call("GET", "status", ""))
                .path("applications")
                .valueStream()
                .map(application -> application.path("name").asText())
                .filter(name -> !name.equals("api") && !name.contains("hooks"))
                .findFirst()
                .orElseThrow();
        sites.call("PUT", "config/applications/" + site, "{'allow': '192.0.2.0/24'}");
        assertThat(sites.stranger("a.test/hooks")).isEqualTo(403);
    }
}
