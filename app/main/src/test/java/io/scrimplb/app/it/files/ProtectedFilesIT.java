package io.scrimplb.app.it.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A password protects the script or file that answers, whichever path leads to it. A backend serves the files, with a real php-fpm. */
class ProtectedFilesIT {
    private static final String AUTH =
            "'auth': {'users': {'anna': '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}}";
    private static final String PASSWORD = "Authorization: Basic "
            + Base64.getEncoder().encodeToString("anna:secret".getBytes(StandardCharsets.UTF_8));

    private static final String SCRIPT = """
            <?php
            header('Access-Control-Allow-Origin: https://app.test');
            setcookie('session', 'private');
            echo $_SERVER['SCRIPT_NAME'], ' for ', $_SERVER['HTTP_REMOTE_USER'] ?? 'nobody', ' ', strlen(file_get_contents('php://input'));
            """;

    private static final String APPLICATIONS = """
            [ {'name': 'assets', 'domains': 'assets.test', SITE, 'filters': [{'unless': {'paths': '/assets'}, AUTH}]},
              {'name': 'index', 'domains': 'index.test', SITE, 'filters': [{'when': {'exact-paths': '/admin/index.php'}, AUTH}]},
              {'name': 'closed', 'domains': 'two.test', SITE, 'filters': [{AUTH}]},
              {'name': 'open', 'domains': 'two.test', 'paths': '/assets', 'public': true, SITE},
              {'name': 'v1', 'domains': 'index.test', 'paths': '/v1', SITE, 'filters': [{AUTH}, {'rewrite': {'path': '/'}}]},
              {'name': 'cors', 'domains': 'cors.test', SITE,
               'filters': [{'unless': [{'methods': ['OPTIONS'], 'headers': {'Access-Control-Request-Method': '*'}}], AUTH}]} ]
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    void noFallbackIndexFileOrPreflightLeadsAroundAPassword() throws Exception {
        start();
        SoftAssertions softly = new SoftAssertions();

        for (String host : List.of("assets.test", "two.test")) {
            softly.assertThat(ask("GET /assets/a.css", host).body()).as(host).isEqualTo("style");
            softly.assertThat(ask("GET /assets/none.css?page=users", host).status())
                    .as(host)
                    .isEqualTo(401);
            softly.assertThat(ask("GET /assets/", host).status()).as(host).isEqualTo(401);
            softly.assertThat(ask("GET /assets/none.css", host, "Scrimp-File: /index.php")
                            .status())
                    .as(host)
                    .isEqualTo(401);
            softly.assertThat(ask("GET /assets/none.css", host, PASSWORD).body())
                    .as(host)
                    .isEqualTo("/index.php for anna 0");
        }
        softly.assertThat(upload("/assets/none", 100_000).body()).isEqualTo("/index.php for anna 100000");

        softly.assertThat(ask("GET /admin/", "index.test").status()).isEqualTo(401);
        softly.assertThat(ask("GET /admin/", "index.test", PASSWORD).body()).isEqualTo("/admin/index.php for anna 0");
        softly.assertThat(ask("GET /other", "index.test").body()).isEqualTo("/index.php for nobody 0");
        softly.assertThat(ask("GET /v1/other", "index.test", PASSWORD).body()).isEqualTo("/v1/index.php for anna 0");

        Reply preflight = ask("OPTIONS /admin.php", "cors.test", "Access-Control-Request-Method: GET");
        softly.assertThat(preflight.status()).isEqualTo(200);
        softly.assertThat(preflight.header("access-control-allow-origin")).isEqualTo("https://app.test");
        softly.assertThat(preflight.headers()).doesNotContainKey("set-cookie");
        softly.assertThat(preflight.body()).isEmpty();
        softly.assertAll();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aRequestThatWaitsAfterARestartOfBothSidesReachesTheFallbackOnlyWithThePassword() throws Exception {
        Path files = Files.createDirectories(directory.resolve("site"));
        Files.writeString(files.resolve("index.html"), "private");
        Files.writeString(Files.createDirectories(files.resolve("assets")).resolve("a.css"), "style");
        JsonNode applications = json("""
                [{'name': 'site', 'domains': 'site.test', 'listen-port': %d, 'files': {'dir': '%s', 'fallback': '/index.html'},
                  'filters': [{'unless': {'paths': '/assets'}, %s}]}]""".formatted(port, files, AUTH));
        Site site = new Site(rig, directory);
        Site.Balancer first = site.balancer(config -> config.withObjectProperty("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString())
                .put("queue-timeout", "1m"));
        String backendFile = site.backendFile(
                        config -> config.putObject("backend-config").set("applications", applications))
                .toString();
        Scrimp backend = rig.scrimp("backend", "-c", backendFile).start();
        Waiting.until(
                "it is served",
                () -> ask("GET /page", "site.test", PASSWORD).body().equals("private"));

        first.process().term();
        first.process().awaitExit();
        backend.term();
        backend.awaitExit();
        Site.Balancer second = site.again(first);
        second.admin().awaitStarted(second.process());
        try (RawHttp known = new RawHttp(port);
                RawHttp stranger = new RawHttp(port)) {
            known.begin("GET /assets/none", "Host: site.test", PASSWORD);
            stranger.begin("GET /assets/none", "Host: site.test");
            Waiting.until(
                    "both requests wait",
                    () -> second.admin().status().at("/applications/0/waiting").asInt() == 2);
            rig.scrimp("backend", "-c", backendFile).start();

            assertThat(known.reply().body()).isEqualTo("private");
            assertThat(stranger.reply().status()).isEqualTo(401);
        }
    }

    private static JsonNode json(String withSingleQuotes) throws IOException {
        return new ObjectMapper().readTree(withSingleQuotes.replace('\'', '"'));
    }

    private void start() throws Exception {
        Path files = directory.resolve("site");
        Files.writeString(Files.createDirectories(files.resolve("assets")).resolve("a.css"), "style");
        Files.createDirectories(files.resolve("admin"));
        for (String name : List.of("index.php", "admin.php", "admin/index.php")) {
            Files.writeString(files.resolve(name), SCRIPT);
        }
        String served = "'listen-port': %d, 'files': {'dir': '%s', 'fallback': '/index.php', 'php': '%s'}"
                .formatted(port, files, PhpFpm.start(rig, directory));
        JsonNode applications = json(APPLICATIONS.replace("AUTH", AUTH).replace("SITE", served));
        Site site = new Site(rig, directory);
        site.balancer();
        site.embeddedBackend(
                site.backendFile(config -> config.putObject("backend-config").set("applications", applications)));
        Waiting.routed(port, "index.test", "/index.php for nobody 0");
    }

    private Reply ask(String request, String host, String... headers) throws IOException {
        List<String> lines = new ArrayList<>(List.of(headers));
        lines.add(0, "Host: " + host);
        return RawHttp.ask(port, request, lines.toArray(String[]::new));
    }

    private Reply upload(String path, int bytes) throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("PUT " + path, "Host: assets.test", PASSWORD, "Content-Length: " + bytes);
            client.send("x".repeat(bytes));
            return client.reply();
        }
    }
}
