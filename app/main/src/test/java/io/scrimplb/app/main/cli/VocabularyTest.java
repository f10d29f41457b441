package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.main.balancer.LoginTimeouts;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What clients get from applications with the everyday settings. All tests share one load balancer in this JVM. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag(Part.SLOW)
class VocabularyTest {
    private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";
    private static final String ANNA = "Authorization: Basic YW5uYTpzZWNyZXQ=";
    private static final String BOB = "Authorization: Basic Ym9iOnNlY3JldA==";

    private final int port = RefusingAddress.portForLater();
    private Path directory;
    private HttpServer application;
    private int target;
    private ScriptedEngine engine;
    private LoadBalancer balancer;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        Files.createDirectory(directory.resolve("apps.d"));
        application = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        application.createContext("/", VocabularyTest::answer);
        application.start();
        target = application.getAddress().getPort();
        engine = new ScriptedEngine(directory);
        engine.listen();
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                bind-address: 127.0.0.1
                port: 0
                admin-address: 127.0.0.1:0
                state-dir: %1$s/state
                application-config-dir: %1$s/apps.d
                allowed-dirs: %1$s/www
                docker: {socket: "unix:%2$s"}
                logins: [{name: sso, url: "http://127.0.0.1:%3$d/verify", domains: "*.vocabulary.test"}]
                """.formatted(directory, engine.socket(), target));
        balancer = LoadBalancer.start(
                new ConfigLoader(ScrimpModules.schema(), TestTimeouts.ENVIRONMENT, List.of())
                        .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE)),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
        await().until(() -> balancer.notReady().isEmpty());
    }

    @AfterAll
    void stop() throws Exception {
        balancer.close();
        engine.close();
        application.stop(0);
    }

    /** @param effect a part of the response to a stranger, which it lacks without the setting */
    record Setting(String key, String flag, String value, String effect) {}

    static List<Setting> settings() {
        return List.of(
                new Setting("password", "--password=anna", "anna:" + HASH, " 401 "),
                new Setting("login", "--login=sso", "sso", " 401 "),
                new Setting("allow", "--allow=192.0.2.0/24", "192.0.2.0/24", " 403 "),
                new Setting(
                        "header",
                        "--header=Cache-Control: private, no-store",
                        "Cache-Control: private, no-store",
                        "Cache-Control: private, no-store"),
                new Setting("strip-prefix", "--strip-prefix", "true", "path=/page"),
                new Setting(
                        "redirect", "--redirect=example.org", "example.org", "Location: https://example.org/wiki/page"),
                new Setting("compress", "--compress", "true", "Content-Encoding: gzip"));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void aFlagALabelAndAKeyHaveTheSameEffect(Setting setting) throws Exception {
        String flag = setting.key() + "-flag";
        String label = setting.key() + "-label";
        String key = setting.key() + "-key";
        engine.run(ScriptedEngine.container(
                label,
                "127.0.0.1",
                target,
                "scrimp.domains=" + label + ".vocabulary.test",
                "scrimp.paths=/wiki",
                "scrimp." + setting.key() + "=" + setting.value()));
        define(
                key,
                "address: http://127.0.0.1:%d\npaths: /wiki\n%s: '%s'"
                        .formatted(target, setting.key(), setting.value()));
        scrimp("add", "%s=%d,%1$s.vocabulary.test/wiki".formatted(flag, target), setting.flag());

        assertThat(fileOf(flag)).content().contains("\n" + setting.key() + ": ").doesNotContain("filters");
        for (String name : List.of(flag, label, key)) {
            awaitResponse(name, "/wiki/page", setting.effect());
            if (setting.effect().equals(" 401 ")) {
                assertThat(get(name, "/wiki/page", ANNA)).contains("path=/wiki/page");
            }
            await().untilAsserted(() -> assertThat(scrimp("show", name))
                    .contains(setting.key() + " = ")
                    .doesNotContain("$2b$", "Cache-Control: " + QuotedText.MASK, "filters["));
        }

        scrimp("add", flag, "--unset", setting.key());
        assertThat(get(flag, "/wiki/page")).contains("path=/wiki/page").doesNotContainIgnoringCase(setting.effect());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"keyed | password: anna:%s", "filtered | filters: [{auth: {users: {anna: %s}}}]"})
    void aSecondUserJoinsTheFirstAndUnsetRemovesBoth(String name, String keys) throws Exception {
        define(name, "port: " + target + "\n" + keys.formatted(HASH));

        assertThat(scrimp("add", name, "--password", "bob")).endsWith("password now lists anna, bob\n");
        assertThat(get(name, "/")).contains(" 401 ");
        assertThat(List.of(get(name, "/", ANNA), get(name, "/", BOB))).allMatch(text -> text.contains("path=/"));

        scrimp("add", name, "--unset", "password");
        assertThat(get(name, "/")).contains("path=/");
    }

    @ParameterizedTest
    @CsvSource({
        "cache-last, APP --cache, cache: true",
        "cache-first, --cache APP, cache: true",
        "cache-attached, APP --cache=5s, cache: 5s",
        "cache-apart, --cache 1m30s APP, cache: 1m30s",
        "cache-off, APP --cache=false, cache: false"
    })
    void theCacheOptionTakesADurationButNotTheApplication(String name, String words, String written)
            throws IOException {
        scrimp(("add " + words.replace("APP", "%s=%d,%1$s.vocabulary.test".formatted(name, target))).split(" "));

        assertThat(Files.readString(fileOf(name)).replace("\"", "")).contains("\n" + written + "\n");
    }

    @Test
    void theOperatorsOwnApplicationMayUseAnyFreePort() throws IOException {
        int free = RefusingAddress.portForLater();

        assertThat(scrimp("add", "raw=" + target + "/tcp@" + free)).contains("" + free);
        assertThat(get(free, "raw", "/")).contains("path=/");
    }

    @Test
    void aPageHasTheSameProtectionWithAndWithoutItsSuffix() throws Exception {
        assumeModules(FILES);
        Path www = Files.createDirectories(directory.resolve("www/note")).getParent();
        for (String page : List.of("note", "long", "short", "sibling", "denied")) {
            for (String suffix : List.of(".html", ".html.gz", ".html.br", ".html.zst")) {
                Files.writeString(www.resolve(page + suffix), "page " + page);
            }
        }
        Files.writeString(www.resolve(".htaccess"), "<Files denied.html>\nRequire all denied\n</Files>\n");
        String auth = "auth: {users: {anna: " + HASH + "}}";
        define("pages", "files: %s\nfilters: [{when: {paths: [/long.html, /short]}, %s}]".formatted(www, auth));
        define("closed", "files: %s\nfilters: [{unless: {paths: /note.html}, %s}]".formatted(www, auth));
        scrimp("add", "sibling=" + www + ",pages.vocabulary.test/sibling.html", "--password", "anna");

        awaitResponse("pages", "/note", "page note");
        awaitResponse("pages", "/note.html.gz", "page note");
        awaitResponse("closed", "/note.html", "page note");
        for (String path : List.of(
                "/long",
                "/l%6fng",
                "/note/../long",
                "/long.html",
                "/short",
                "/short.html",
                "/short%2ehtml",
                "/short.html.gz",
                "/short.html.%62r",
                "/long.html.zst",
                "/sibling.html.gz",
                "/sibling")) {
            assertThat(get("pages", path)).as(path).contains(" 401 ");
            assertThat(get("pages", path, ANNA)).as(path).contains("page ");
        }
        assertThat(get("pages", "/denied")).contains(" 403 ");
        assertThat(get("pages", "/long/")).contains(" 404 ");
    }

    @Test
    void errorPagesReplaceAnApplicationsOwnErrorsOnlyOnRequest() throws Exception {
        String keys = "port: " + target + "\nerror-pages: {404: <p>gone}\n";
        define("kept", keys);
        define("replaced", keys + "replace-errors: true");

        awaitResponse("kept", "/missing", "Content-Encoding: gzip");
        awaitResponse("replaced", "/missing", "Content-Encoding: gzip");
        String browser = "Accept: text/html,application/xml;q=0.9,*/*;q=0.8";
        assertThat(get("kept", "/missing", browser)).doesNotContain("<p>gone");
        assertThat(get("replaced", "/missing", browser))
                .contains(" 404 ", "<p>gone")
                .doesNotContain("gzip");
        for (String type : List.of("*/*", "application/xml", "application/json")) {
            assertThat(get("replaced", "/missing", "Accept: " + type))
                    .contains(" 404 ", "gzip")
                    .doesNotContain("<p>gone");
        }
    }

    private static void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        boolean missing = path.startsWith("/missing");
        boolean stranger =
                path.equals("/verify") && !exchange.getRequestHeaders().containsKey("Authorization");
        exchange.getResponseHeaders().set("Content-Type", "text/plain");
        if (missing) {
            exchange.getResponseHeaders().set("Content-Encoding", "gzip");
        }
        exchange.sendResponseHeaders(missing ? 404 : stranger ? 401 : 200, 0);
        try (OutputStream body =
                missing ? new GZIPOutputStream(exchange.getResponseBody()) : exchange.getResponseBody()) {
            body.write(("path=" + path + " ".repeat(2_000)).getBytes(UTF_8));
        }
    }

    private Path fileOf(String name) {
        return directory.resolve("apps.d/" + name + ".yaml");
    }

    private void define(String name, String keys) throws IOException {
        Files.move(
                Files.writeString(directory.resolve("draft"), "domains: " + name + ".vocabulary.test\n" + keys + "\n"),
                fileOf(name));
    }

    /** Runs a command that must succeed, and types the password "secret". */
    private String scrimp(String... line) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        InputStream input = System.in;
        System.setIn(new ByteArrayInputStream("secret\n".getBytes(UTF_8)));
        try {
            int code = new ScrimpProgram(
                            new DefaultRoleRunner(out),
                            Map.of(),
                            List.of(directory.resolve("lb.yaml")),
                            out,
                            out,
                            () -> false)
                    .run(line);
            assertThat(code).as(text::toString).isZero();
            return text.toString();
        } finally {
            System.setIn(input);
        }
    }

    private void awaitResponse(String name, String path, String part) {
        await().untilAsserted(() -> assertThat(get(name, path)).as(name).containsIgnoringCase(part));
    }

    private String get(String name, String path, String... headers) throws IOException {
        return get(port, name, path, headers);
    }

    private static String get(int port, String name, String path, String... headers) throws IOException {
        return LoginTimeouts.repeatIfExpired(() -> getOnce(port, name, path, headers), text -> text);
    }

    private static String getOnce(int port, String name, String path, String... headers) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            List<String> lines = new ArrayList<>(List.of(
                    "GET " + path + " HTTP/1.1",
                    "Host: " + name + ".vocabulary.test",
                    "Accept-Encoding: gzip",
                    "Connection: close"));
            lines.addAll(List.of(headers));
            socket.getOutputStream().write((String.join("\r\n", lines) + "\r\n\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
