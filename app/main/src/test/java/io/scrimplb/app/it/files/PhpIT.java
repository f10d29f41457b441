package io.scrimplb.app.it.files;

import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.access.auth.CookieClient;
import io.scrimplb.app.access.auth.oidc.TestProvider;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs scripts on a real php-fpm with five workers, served by a load balancer or a backend, also below a parent. */
class PhpIT {
    private static final int WORKERS = 5;
    private static final int DOWNLOAD_BYTES = 16_000_000;

    private static final String SCRIPT = """
            <?php
            if (isset($_GET['download'])) {
                for ($i = 0; $i < 160; $i++) echo str_repeat('x', 100000);
            } elseif (isset($_GET['stream'])) {
                while (ob_get_level()) ob_end_flush();
                echo 'first';
                flush();
                while (!file_exists(__DIR__ . '/continue')) usleep(1000);
                echo 'second';
            } elseif (isset($_GET['send'])) {
                header('X-Accel-Redirect: ' . $_GET['send']);
            } elseif (isset($_GET['show'])) {
                echo implode(' ', array_map(fn($name) => $_SERVER[$name] ?? '-', explode(',', $_GET['show'])));
            } else {
                echo 'received ', strlen(file_get_contents('php://input'));
            }
            """;

    private static final String APPLICATIONS = """
            [ {'name': 'site', 'domains': 'site.test', SITE},
              {'name': 'large', 'domains': 'large.test', SITE, 'body-bytes': '1g'},
              {'name': 'sso', 'domains': 'sso.test', SITE, 'filters': [{'auth': {'login': 'sso'}}]},
              {'name': 'oidc', 'domains': 'oidc.test', SITE, 'filters': [{'auth': {'login': 'oidc', 'emails': '*'}}]},
              {'name': 'shop', 'domains': 'shop.test', 'paths': '/shop', SITE, 'filters': [
                {'auth': {'users': {'anna': '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}}},
                {'rewrite': {'path': '/'}}]} ]
            """;

    private static final String PASSWORD = "Authorization: Basic "
            + Base64.getEncoder().encodeToString("anna:secret".getBytes(StandardCharsets.UTF_8));

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @ParameterizedTest(name = "on a backend: {0}, below a parent: {1}")
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    @Tag(Part.PROGRAMS)
    void scriptsBehaveAsApplicationsExpect(boolean onBackend, boolean belowParent) throws Exception {
        try (TestProvider provider = new TestProvider(Clock.systemUTC());
                LocalHttp login = new LocalHttp(exchange -> {
                    exchange.getResponseHeaders().add("X-Authentik-Username", "ben");
                    LocalHttp.text(exchange, 200, "OK");
                })) {
            start(onBackend, belowParent, login.url(), provider.url());
            slowDownloadsFreeTheirWorkers();
            outputIsStreamed();
            bodiesHaveADefaultLimit();
            scriptsLearnOnlyVerifiedUsers();
            scriptsLearnTheUserOfOpenIdConnect(provider);
            scriptsLearnTheirPrefixAndConnection();
            onlyNamedDirectoriesAreSent();
        }
    }

    private void slowDownloadsFreeTheirWorkers() throws IOException {
        List<RawHttp> slow = new ArrayList<>();
        try {
            for (int i = 0; i < WORKERS; i++) {
                slow.add(new RawHttp(port));
                slow.get(i).begin("GET /?download");
                assertThat(slow.get(i).head().status()).isEqualTo(200);
            }
            assertThat(ask("GET /").body()).isEqualTo("received 0");
            for (RawHttp client : slow) {
                long read = 0;
                for (String chunk = client.chunk(); !chunk.isEmpty(); chunk = client.chunk()) {
                    read += chunk.length();
                }
                assertThat(read).isEqualTo(DOWNLOAD_BYTES);
            }
        } finally {
            for (RawHttp client : slow) {
                client.close();
            }
        }
    }

    private void outputIsStreamed() throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /?stream");
            assertThat(client.head().status()).isEqualTo(200);
            assertThat(client.chunk()).isEqualTo("first");
            Files.createFile(directory.resolve("site/continue"));
            assertThat(client.chunk()).isEqualTo("second");
        }
    }

    private void bodiesHaveADefaultLimit() throws IOException {
        String length = "Content-Length: 200000000";
        assertThat(ask("PUT /", length, "Expect: 100-continue").status()).isEqualTo(413);
        assertThat(ask("PUT /", "Host: large.test", length, "Expect: 100-continue")
                        .status())
                .isEqualTo(100);
        try (RawHttp client = new RawHttp(port)) {
            client.begin("PUT /", "Transfer-Encoding: chunked");
            client.send("200000\r\n" + "x".repeat(0x200000) + "\r\n0\r\n\r\n");
            assertThat(client.reply().body()).isEqualTo("received " + 0x200000);
        }
    }

    private void scriptsLearnOnlyVerifiedUsers() throws IOException {
        String query = "/?show=REMOTE_USER,AUTH_TYPE";
        String forged = "Scrimp-Cgi: HTTP/1.1 1 ::1 true Basic root /a /b false";
        assertThat(ask("GET /shop" + query, "Host: shop.test", PASSWORD, forged).body())
                .isEqualTo("anna Basic");
        assertThat(ask("GET " + query, "Host: sso.test", forged).body()).isEqualTo("ben Forward");
        assertThat(ask("GET " + query, PASSWORD, forged, "Remote-User: root").body())
                .isEqualTo(" -");
    }

    private void scriptsLearnTheUserOfOpenIdConnect(TestProvider provider) throws IOException {
        String page = "http://oidc.test/?show=REMOTE_USER,AUTH_TYPE";
        CookieClient browser = new CookieClient(port);
        Waiting.until("the provider is known", () -> browser.open(page).status() == 302);
        browser.open(provider.authorize(browser.open(page).header("Location"), claims -> {}));
        assertThat(browser.open(page).body()).contains("anna@example.com OIDC");
    }

    private void scriptsLearnTheirPrefixAndConnection() throws IOException {
        String target = "/shop/index.php/cart?show=SCRIPT_NAME,PHP_SELF,PATH_INFO,REQUEST_URI";
        assertThat(ask("GET " + target, "Host: shop.test", PASSWORD).body())
                .isEqualTo("/shop/index.php /shop/index.php/cart /cart " + target);
        String server = "GET /?show=SERVER_NAME,SERVER_ADDR,REQUEST_SCHEME,HTTPS,REMOTE_ADDR,HTTP_SCRIMP_CGI";
        assertThat(ask(server, "X-Forwarded-Proto: https", "X-Forwarded-For: 192.0.2.1")
                        .body())
                .isEqualTo("site.test 127.0.0.1 http - 127.0.0.1 -");
        try (Socket socket = new Socket("127.0.0.1", port, InetAddress.getByName("127.0.0.9"), 0)) {
            String request =
                    "GET /?show=SERVER_PROTOCOL,REMOTE_ADDR,REMOTE_PORT,SERVER_PORT HTTP/1.0\r\nHost: site.test\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream())
                    .asString(StandardCharsets.US_ASCII)
                    .endsWith("HTTP/1.0 127.0.0.9 " + socket.getLocalPort() + " 80");
        }
    }

    private void onlyNamedDirectoriesAreSent() throws IOException {
        assertThat(ask("POST /?send=/private/a.txt").body()).isEqualTo("private");
        Reply refused = ask("GET /?send=/index.php");
        assertThat(refused.status()).isGreaterThanOrEqualTo(400);
        assertThat(refused.toString()).doesNotContain("index.php");
    }

    private Reply ask(String request, String... headers) throws IOException {
        return RawHttp.ask(port, request, headers);
    }

    /** Starts the root of a tree, and returns the {@code parents} section for its child. */
    private ObjectNode startParent(String tunnel) throws Exception {
        assumeModules("fleet");
        String secret = ClusterSecret.generate().reveal();
        Site root = new Site(rig, Files.createDirectory(directory.resolve("root")));
        root.balancer(config -> config.put("cluster-name", "root").put("cluster-secret", secret));
        ObjectNode parents = new ObjectMapper().createObjectNode();
        parents.put("provider", "file")
                .put("cluster-name", "root")
                .put("cluster-secret", secret)
                .put("tunnel", tunnel)
                .put("bind-address", "127.0.0.1")
                .put("port", 0)
                .putObject("provider-config")
                .put("path", root.seedFile().toString());
        return parents;
    }

    private void start(boolean onBackend, boolean belowParent, String loginUrl, String issuer) throws Exception {
        Path files = directory.resolve("site");
        Files.writeString(Files.createDirectories(files.resolve("private")).resolve("a.txt"), "private");
        Files.writeString(files.resolve("index.php"), SCRIPT);
        String served = "'listen-port': %d, 'files': {'dir': '%s', 'internal': '/private', 'php': '%s'}"
                .formatted(port, files, PhpFpm.start(rig, directory));
        JsonNode applications =
                new ObjectMapper().readTree(APPLICATIONS.replace("SITE", served).replace('\'', '"'));
        Site site = new Site(rig, directory);
        ObjectNode parents = belowParent ? startParent(onBackend ? "off" : "on") : null;
        site.balancer(config -> {
            ObjectNode settings = config.withObjectProperty("load-balancer-config");
            if (parents != null) {
                settings.set("parents", parents);
            }
            settings.putArray("logins")
                    .addObject()
                    .put("name", "sso")
                    .put("domains", "sso.test")
                    .put("url", loginUrl)
                    .put("headers", "X-Authentik-Username");
            settings.withArrayProperty("logins")
                    .addObject()
                    .put("name", "oidc")
                    .put("domains", "oidc.test")
                    .putObject("oidc")
                    .put("issuer", issuer)
                    .put("client-id", "scrimp")
                    .put("client-secret", TestProvider.SECRET);
            if (!onBackend) {
                settings.set("static-backends", applications);
            }
        });
        if (onBackend) {
            site.embeddedBackend(site.backendFile(
                    config -> config.putObject("backend-config").set("applications", applications)));
        }
        Waiting.routed(port, "sso.test", "received 0");
    }
}
