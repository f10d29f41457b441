package io.scrimplb.app.it.access;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Logins in Chromium, with a real provider and the real oauth2-proxy. {@code app/main/src/test/oidc/install} installs these. */
@Tag(Part.BROWSERS)
class LoginIT {

    private static final String CLUSTER_SECRET = "only for tests: 7f3k9q2m8x";
    private static final String CLIENT_SECRET = "client-secret-of-the-test";

    /** Chromium finds this name on loopback by itself. */
    private static final String HOST = "wiki.localhost";

    private static final Path TOOLS = Path.of(
            System.getenv().getOrDefault("SCRIMP_TEST_TOOLS", System.getenv("HOME") + "/.cache/scrimp-test-tools"));

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private final int otherPort = Ports.listen();
    private final int providerPort = Ports.any();
    private final String issuer = "http://127.0.0.1:" + providerPort;
    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private Site site;
    private TestEndpoint application;
    private Browser browser;

    private static Path tool(String path) {
        Path file = TOOLS.resolve(path);
        return Files.exists(file)
                ? file
                : Prerequisite.missing(file + " is missing: run app/main/src/test/oidc/install");
    }

    private Scrimp provider(String redirectPath) throws IOException {
        Scrimp provider = rig.installed(
                "node",
                "nodejs",
                directory,
                Map.of("NODE_PATH", tool("oidc-provider-9.17.0/node_modules").toString()),
                Path.of("main/src/test/oidc/provider.mjs").toAbsolutePath().toString(),
                "" + providerPort,
                CLIENT_SECRET,
                url(port, redirectPath),
                url(otherPort, redirectPath));
        browser = rig.closing(Browser.start(PATIENCE, "--ignore-certificate-errors"));
        application = rig.closing(TestEndpoint.of((request, in, out) ->
                SessionHost.answer(request.target() + " " + new TreeMap<>(request.headers()), request, in, out)));
        site = new Site(rig, directory);
        authority.issue(HOST).write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        provider.awaitStdout("listening"::equals, "that it listens");
        return provider;
    }

    private static String url(int port, String path) {
        return "https://" + HOST + ":" + port + path;
    }

    /** Load balancers on one machine cannot share a port, so each allows only one. */
    private Site.Balancer balancer(int listenPort, Consumer<ObjectNode> login) throws IOException {
        return site.balancer(config -> {
            ObjectNode own = config.put("cluster-secret", CLUSTER_SECRET)
                    .put("port", Ports.any())
                    .putObject("load-balancer-config")
                    .put("state-dir", directory.resolve("state" + listenPort).toString())
                    .put("allowed-listen-ports", "" + listenPort)
                    .put("https-redirect-port", "off")
                    .put("tls-chain-location", directory.resolve("chain.pem").toString())
                    .put("tls-key-location", directory.resolve("key.pem").toString());
            own.putObject("access-log")
                    .put("format", "json")
                    .put("target", directory.resolve("access.log").toString());
            login.accept(own.putArray("logins").addObject().put("name", "sso").put("domains", HOST));
        });
    }

    private void backend(Consumer<ArrayNode> applications) throws Exception {
        site.embeddedBackend(site.backendFile(config -> applications.accept(config.put("cluster-secret", CLUSTER_SECRET)
                .putObject("backend-config")
                .put("tunnel", "on")
                .putArray("applications"))));
    }

    private static ObjectNode offer(ArrayNode applications, String name, int applicationPort, int listenPort) {
        return applications
                .addObject()
                .put("name", name)
                .put("application-port", applicationPort)
                .put("domains", HOST)
                .put("listen-port", listenPort);
    }

    /** Adds the application with {@code /open} outside the login, and returns its {@code auth}. */
    private ObjectNode offerProtected(ArrayNode applications, int listenPort) {
        ObjectNode filter = offer(applications, "wiki-" + listenPort, application.port(), listenPort)
                .putArray("filters")
                .addObject();
        filter.putArray("unless").addObject().put("paths", "/open");
        return filter.putObject("auth").put("login", "sso");
    }

    private void awaitStatus(int listenPort, String path, int status) {
        Waiting.until(path + " at " + listenPort + " answers " + status, () -> {
            try (HttpClientConnection client = HttpClientConnection.tls(listenPort, HOST, Trust.in(authority))) {
                return client.get(HOST, path).status() == status;
            }
        });
    }

    /** On a busy machine a request may run into a time limit of the product, so the page is loaded until it has the text. */
    private void see(String url, String text) {
        Waiting.until(url + " shows " + text, () -> {
            browser.open(url);
            return page().contains(text);
        });
    }

    private String page() {
        return String.valueOf(browser.run("return document.body.innerText"));
    }

    /** Goes through the provider's form, and waits until the browser is back at a page with the text. */
    private void logIn(String user, String path, String text) {
        see(url(port, path), "Enter");
        browser.type("#user", user);
        browser.click("#enter");
        Waiting.until(
                "the browser is back",
                () -> String.valueOf(browser.run("return location.hostname")).equals(HOST));
        see(url(port, path), text);
        Waiting.until("the callback is logged", () -> accessLog().contains("/callback?code="));
    }

    private String accessLog() throws IOException {
        return Files.readString(directory.resolve("access.log"));
    }

    private void assertWebSocketEchoes() {
        Waiting.until("the WebSocket echoes", () -> "ping".equals(browser.run("""
                return new Promise(done => {
                  const socket = new WebSocket(`wss://${location.host}/socket`);
                  socket.onopen = () => socket.send('ping');
                  socket.onmessage = message => { done(message.data); socket.close(); };
                  socket.onclose = () => done('closed');
                })""")));
    }

    private static List<String> codes(Scrimp provider) {
        return provider.stdout().stream()
                .filter(line -> line.startsWith("code "))
                .map(line -> line.substring(5))
                .toList();
    }

    private void assertNoLogHas(List<String> secrets, Scrimp... balancers) throws IOException {
        assertThat(accessLog() + Stream.of(balancers).map(Scrimp::report).toList())
                .doesNotContain(secrets)
                .doesNotContain(CLIENT_SECRET, "eyJ");
    }

    @Test
    void aSessionOutlivesItsLoadBalancer() throws Exception {
        Scrimp provider = provider("/.scrimp/login/sso/callback");
        Consumer<ObjectNode> login = sso -> sso.putObject("oidc")
                .put("issuer", issuer)
                .put("client-id", "scrimp")
                .put("client-secret", CLIENT_SECRET);
        Site.Balancer first = balancer(port, login);
        Site.Balancer second = balancer(otherPort, login);
        backend(applications -> {
            offerProtected(applications, port).put("groups", "annas-team");
            offerProtected(applications, otherPort).put("groups", "annas-team");
        });
        awaitStatus(port, "/open", 200);
        awaitStatus(otherPort, "/open", 200);
        first.process().awaitLog("https://" + HOST + "/.scrimp/login/sso/callback");

        logIn("anna", "/notes?page=2", "remote-user=anna@example.com");
        assertThat(page()).contains("/notes?page=2", "remote-groups=annas-team").doesNotContain("scrimp_login");
        assertThat(browser.run("return document.cookie")).isEqualTo("");
        assertWebSocketEchoes();

        // While the provider is frozen, nobody can log in again unseen.
        provider.signal("STOP");
        first.process().kill();
        first.process().awaitExit();
        see(url(otherPort, "/"), "remote-user=anna@example.com");
        assertWebSocketEchoes();

        Scrimp third =
                rig.scrimp("lb", "--replace", "-c", second.file().toString()).start();
        second.process().awaitLog("has taken over");
        second.process().kill();
        second.process().awaitExit();
        see(url(otherPort, "/replaced"), "remote-user=anna@example.com");
        provider.signal("CONT");

        see(url(otherPort, "/.scrimp/login/sso/logout"), "anna@example.com");
        browser.click("button");
        Waiting.until("the provider asks", () -> {
            // The browser stays here if the provider has not answered the load balancer in time.
            browser.run("""
                    if (document.title === 'Logged out') {
                      document.title = '';
                      document.body.appendChild(Object.assign(document.createElement('form'), {method: 'post'})).submit();
                    }""");
            return page().equals("End");
        });
        browser.click("#end");
        browser.awaitText("body", "logged out at the provider");
        see(url(otherPort, "/"), "Enter");
        assertNoLogHas(codes(provider), first.process(), second.process(), third);
    }

    @Test
    @EnabledOnOs(architectures = "amd64", disabledReason = "oauth2-proxy is installed only on x86-64")
    void oauth2ProxyLogsInByForwardAuth() throws Exception {
        Path program = tool("oauth2-proxy-7.15.1/bin/oauth2-proxy");
        Scrimp provider = provider("/oauth2/callback");
        int proxyPort = Ports.any();
        rig.program(
                program,
                "--http-address=127.0.0.1:" + proxyPort,
                "--provider=oidc",
                "--oidc-issuer-url=" + issuer,
                "--client-id=scrimp",
                "--client-secret=" + CLIENT_SECRET,
                "--code-challenge-method=S256",
                "--redirect-url=" + url(port, "/oauth2/callback"),
                "--whitelist-domain=" + HOST + ":" + port,
                "--email-domain=example.com",
                "--cookie-secret=" + "0123456789abcdef".repeat(2),
                "--cookie-csrf-expire=1h",
                "--cookie-csrf-per-request",
                "--reverse-proxy",
                "--set-xauthrequest",
                "--upstream=static://202");
        Waiting.until(
                "oauth2-proxy answers",
                () -> HttpClientConnection.get(proxyPort, HOST, "/ping").status() == 200);
        Site.Balancer balancer = balancer(
                port,
                sso -> sso.put("url", "http://" + HOST + "/oauth2/auth")
                        .put("application", "oauth2-proxy")
                        .put("sign-in", "/oauth2/start?rd={url}")
                        .put("headers", "X-Auth-Request-Email"));
        backend(applications -> {
            offerProtected(applications, port);
            offer(applications, "oauth2-proxy", proxyPort, port).put("paths", "/oauth2");
        });
        awaitStatus(port, "/open", 200);
        awaitStatus(port, "/", 401);

        logIn("anna", "/notes?page=2", "x-auth-request-email=anna@example.com");
        assertWebSocketEchoes();
        String forged =
                "return fetch('%s', {headers: {'X-Auth-Request-Email': 'root@example.com'}}).then(reply => reply.text())";
        assertThat(String.valueOf(browser.run(forged.formatted("/")))).doesNotContain("root@");
        assertThat(String.valueOf(browser.run(forged.formatted("/open")))).doesNotContain("@example.com");

        see(url(port, "/oauth2/sign_out?rd=/open"), "/open {");
        Waiting.until(
                "the session has ended",
                () -> browser.run("return fetch('/').then(reply => reply.status)")
                        .equals(401L));
        assertNoLogHas(codes(provider), balancer.process());
    }
}
