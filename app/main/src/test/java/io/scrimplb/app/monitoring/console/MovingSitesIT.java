package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Sites move between a load balancer and backends that run the plain jar. The printed commands are pasted unchanged. */
@Tag(Part.BROWSERS)
class MovingSitesIT {
    /** Anna's password is "secret". */
    private static final String USER = "anna:$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private Browser browser;
    private String admin;
    private String clusterAddress;
    private String formOfMove;

    @BeforeEach
    void start() throws Exception {
        Site.Balancer balancer = new Site(rig, directory).balancer(config -> {
            config.put("cluster-secret", Site.SECRET).put("admin-token", ConsoleCluster.TOKEN);
            config.withArray("/load-balancer-config/allowed-listen-ports").add(String.valueOf(port));
        });
        balancer.process().awaitLog("load balancer ready");
        admin = "http://127.0.0.1:" + balancer.admin().port();
        clusterAddress = Json.parse(send("GET", "machines", ""))
                .at("/machines/0/address")
                .asText();
        browser = rig.closing(Browser.start());
        browser.open(admin);
        browser.click("summary");
        browser.type("[name=token]", ConsoleCluster.TOKEN);
        browser.keys(Keys.ENTER);
        browser.awaitText("footer", "Logged in");
    }

    @Test
    void aFileMovesToABackendAndBackWithItsPasswordAndSettings() throws Exception {
        join("home");
        send("POST", "local-applications", """
                {"application": "cloud=%d@%d,cloud.test", "settings": {"password": "%s", "header": "X-Kept: yes",
                 "error-pages": {"401": "<p>It's $HOME's \\u00e9"}}}""".formatted(application("server"), port, USER));

        despiteStranger(() -> {
            move("home", "home");
            browser.awaitText("#command", "java -jar");
            inspect("move-command");
            assertThat(browser.text("#command"))
                    .doesNotContain("anna", "public")
                    .matches("[ -~]+");
            paste("#command", "home");
            browser.awaitText("#paste", "has moved to home");
            assertServedOnlyBy("home");

            move("", "server again");
            assertThat(formOfMove).as("what the backend has set").contains("error-pages", "$HOME");
            paste("#removal", "home");
            browser.awaitText("#paste", "has moved to this machine");
            assertServedOnlyBy("server again");
        });

        assertThat(HttpClientConnection.get(port, "cloud.test", "/").status()).isEqualTo(401);
        assertThat(send("GET", "local-applications/cloud", "")).contains("It's $HOME's");
        browser.press("Show cloud.test");
        browser.press("Edit");
        browser.press("Remove the header X-Kept");
    }

    @Test
    void addingTheDomainOfASharedDocumentOnAnotherMachineMovesIt() throws Exception {
        join("home");
        send("PUT", "config/static-backends/nextcloud", """
                {"address": "127.0.0.1:%d", "listen-port": %d, "domains": "cloud.test", "password": "%s",
                 "header": "X-Kept: yes"}""".formatted(application("server"), port, USER));

        despiteStranger(() -> {
            browser.open(admin + "/#/add");
            browser.type("[name=domains]", "cloud.test");
            browser.click("[name=machine] [value=home]");
            browser.click("[name=place][value=local]");
            browser.type("[name=target]", String.valueOf(application("home")));
            browser.awaitText(".caution", "cloud.test exists already");
            inspect("move-proposed");
            browser.press("Move it");
            browser.awaitText("h1", "Edit");
            browser.awaitText("button.main", "Move to home");
            inspect("move-form");
            browser.press("Move to home");
            paste("#command", "home");
            browser.awaitText("#paste", "has moved to home");
            assertServedOnlyBy("home");
        });
    }

    @Test
    void aSiteThatABackendProtectsMovesToANewMachine() throws Exception {
        Path files = Files.createDirectories(directory.resolve("home/apps.d"));
        Files.writeString(files.resolve("cloud.yaml"), """
                {port: %d, listen-port: %d, domains: cloud.test, password: "%s", header: "X-Kept: yes"}
                """.formatted(application("home"), port, USER));
        join("home");

        despiteStranger(() -> {
            move("(new)", "attic");
            browser.awaitText("#paste", "Waiting for the machine");
            join("attic");
            paste("#command", "attic");
            paste("#removal", "home");
            browser.awaitText("#paste", "has moved to attic");
            assertServedOnlyBy("attic");
        });
    }

    @Test
    void aCommandThatAnEditHasOutdatedIsWithdrawnAndRemovesNothing() throws Exception {
        join("home");
        addCloud("\"password\": \"%s\", \"filters\": [{\"deny\": \"192.0.2.1\"}]".formatted(USER));
        move("home", "home");
        browser.awaitText("#command", "--settings");

        send("POST", "local-applications", "{\"application\": \"cloud\", \"settings\": {\"allow\": \"127.0.0.1\"}}");

        browser.awaitText("#paste", "has been changed since");
        assertThat(browser.text("#command")).isEmpty();
        move("home", "home");
        paste("#command", "home");
        browser.awaitText("#paste", "has moved to home");
        assertThat(send("GET", "effective-config/cloud", "")).contains("127.0.0.1", "192.0.2.1");
    }

    @Test
    void aDefinitionThatTheNewMachineHadBeforeDoesNotEndTheMove() throws Exception {
        Files.writeString(
                Files.createDirectories(directory.resolve("home/apps.d")).resolve("cloud.yaml"),
                "{port: %d, listen-port: %d, domains: cloud.test}".formatted(application("home"), port));
        join("home");
        addCloud("\"body-bytes\": \"7m\"");

        move("home", "home");
        browser.awaitText("#paste", "already");
        assertThat(send("GET", "local-applications/cloud", "")).contains("7m");
        paste("#command", "home");
        browser.press("I have done that");

        browser.awaitText("#paste", "has moved to home");
        assertThat(send("GET", "effective-config/cloud", "")).contains("7m");
    }

    @Test
    void aSiteDoesNotMoveWhileAnotherMachinesDefinitionHidesItsOwn() throws Exception {
        addCloud("\"allow\": \"127.0.0.1\", \"filters\": [{\"deny\": \"192.0.2.1\"}]");
        Path rival = Files.writeString(
                Files.createDirectories(directory.resolve("home/apps.d")).resolve("cloud.yaml"),
                "{port: %d, listen-port: %d, domains: cloud.test, allow: 127.0.0.0/8}"
                        .formatted(application("home"), port));
        join("home");
        Waiting.until("home serves the site", () -> askAsAnna().endsWith("home"));

        move("home", "home");
        browser.awaitText("form [role=alert]", "is also defined");
        assertThat(send("GET", "local-applications/cloud", "")).contains("192.0.2.1");

        Files.delete(rival);
        Waiting.until("home is gone", () -> !send("GET", "definitions", "").contains("home"));
        browser.press("Move to");
        browser.awaitText("#command", "192.0.2.1");
    }

    @Test
    void theFirstSiteOfANewMachineIsSavedThere() throws Exception {
        browser.open(admin + "/#/add");
        browser.type("[name=domains]", "cloud.test");
        browser.click("[name=machine] [value='(new)']");
        browser.click("[name=place][value=local]");
        browser.type("[name=target]", String.valueOf(application("attic")));
        browser.press("Save and show the command");
        browser.awaitText("#paste", "Waiting for the machine");
        assertThat(browser.text("#command")).doesNotContain("--app");

        join("attic");
        paste("#command", "attic");

        browser.awaitText("#paste", "cloud.test has appeared");
        assertThat(directory.resolve("attic/apps.d/cloud.yaml")).exists();
    }

    private void addCloud(String settings) throws Exception {
        send("POST", "local-applications", """
                {"application": "cloud=%d@%d,cloud.test", "settings": {%s}}""".formatted(application("server"), port, settings));
    }

    /** Starts a backend in a directory of its own, which also has the jar. */
    private void join(String machine) throws Exception {
        String invitation = Json.parse(send("POST", "invitations", """
                        {"name": "%s", "hosts": "%s"}""".formatted(machine, clusterAddress)))
                .path("invitation")
                .asText();
        Path home = Files.createDirectories(directory.resolve(machine).resolve("apps.d"))
                .getParent();
        ObjectNode config = new Site(rig, directory).member(0).put("invitation", invitation);
        config.putObject("backend-config")
                .put("application-config-dir", home.resolve("apps.d").toString());
        Files.writeString(home.resolve("scrimp.json"), config.toString());
        Files.createSymbolicLink(home.resolve("scrimp-proxy.jar"), Rig.jar().toAbsolutePath());
        rig.scrimp("backend")
                .in(home)
                .environment("HOSTNAME", machine)
                .environment("STATE_DIRECTORY", home.resolve("state").toString())
                .start();
        Waiting.until(
                machine + " has announced itself",
                () -> Json.parse(send("GET", "machines", ""))
                        .path("machines")
                        .valueStream()
                        .anyMatch(entry -> entry.path("name").asText().equals(machine) && entry.has("version")));
    }

    /** Moves the site to a new application, which answers with the given text. */
    private void move(String machine, String answer) throws IOException {
        browser.open(admin + "/#/");
        browser.awaitText("#applications", "cloud.test");
        browser.open(admin + "/#/apps/cloud/edit");
        browser.click("[name=machine] [value='" + machine + "']");
        browser.type("[name=target]", String.valueOf(application(answer)));
        formOfMove = browser.text("form");
        browser.press("Move to");
    }

    private void paste(String css, String machine) throws Exception {
        browser.awaitText(css, "java -jar");
        Scrimp shell = rig.program(
                Path.of("/usr/bin/env"),
                "--chdir=" + directory.resolve(machine),
                "STATE_DIRECTORY=" + directory.resolve(machine).resolve("state"),
                "PATH=" + Rig.thisJava().getParent() + ":/usr/bin",
                "sh",
                "-c",
                browser.text(css));
        assertThat(shell.awaitExit()).as(shell.report()).isZero();
    }

    private void assertServedOnlyBy(String answer) throws Exception {
        for (int round = 0; round < 10; round++) {
            assertThat(askAsAnna())
                    .startsWith("HTTP/1.1 200")
                    .containsIgnoringCase("X-Kept: yes")
                    .endsWith(answer);
        }
        assertThat(Json.parse(send("GET", "closed-routes", "")).path("routes")).isEmpty();
        assertThat(send("GET", "problems", "")).doesNotContain("\"application\"");
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
    }

    private interface Steps {
        void run() throws Exception;
    }

    /** Somebody without the password asks all the time, and is always asked for it. */
    private void despiteStranger(Steps steps) throws Exception {
        Waiting.until("the site is served", () -> askAsAnna().startsWith("HTTP/1.1 200"));
        var end = new CompletableFuture<Void>();
        var stranger = new FutureTask<>(() -> {
            Set<Integer> statuses = new HashSet<>();
            Waiting.until("the end of the steps", PATIENCE.multipliedBy(4), () -> {
                for (int round = 0; round < 10; round++) {
                    statuses.add(
                            HttpClientConnection.get(port, "cloud.test", "/").status());
                }
                return end.isDone();
            });
            return statuses;
        });
        new Thread(stranger, "stranger").start();
        try {
            steps.run();
        } finally {
            end.complete(null);
        }
        assertThat(stranger.get()).containsExactly(401);
    }

    private String askAsAnna() throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.setSoTimeout((int) PATIENCE.toMillis());
            String request = "GET / HTTP/1.1\r\nHost: cloud.test\r\nAuthorization: Basic YW5uYTpzZWNyZXQ=\r\n"
                    + "Connection: close\r\n\r\n";
            client.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    private int application(String answer) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, answer.length());
            exchange.getResponseBody().write(answer.getBytes(StandardCharsets.US_ASCII));
            exchange.close();
        });
        server.start();
        rig.closing(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    private String send(String method, String path, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(admin + "/api/v1/" + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + ConsoleCluster.TOKEN)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
        return response.body();
    }

    /** Checks the page on a phone and on a desktop, and keeps pictures of both. */
    private void inspect(String name) throws IOException {
        browser.awaitText(".editor", "home");
        for (int width : List.of(390, 1366)) {
            browser.size(width, 900, width < 500);
            browser.picture(name + "-" + width);
            assertThat(browser.barriers()).as(name).isEmpty();
            assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                    .as(name)
                    .isLessThanOrEqualTo(width);
        }
    }
}
