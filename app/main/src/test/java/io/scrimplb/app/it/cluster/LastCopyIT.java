package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When the cache keeps an application's responses, and when it drops them. The backend uses a tunnel, so that its machine
 * is out of reach once its process has ended.
 */
@Tag(Part.SCENARIOS)
class LastCopyIT {
    private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";
    private static final String ANNA = "Authorization: Basic YW5uYTpzZWNyZXQ=\r\n";
    private static final String VISITOR = "127.0.0.1";
    private static final String STAFF = "127.0.0.7";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private final int backendAdmin = Ports.any();
    private volatile String release = "first";
    private Site site;
    private Site.Balancer balancer;
    private TestEndpoint origin;
    private Path backendFile;

    @BeforeEach
    void start() throws IOException {
        site = new Site(rig, directory);
        origin = rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, release)));
        Files.createDirectory(directory.resolve("apps.d"));
        balancer = site.balancer(config -> config.put("cluster-secret", Site.SECRET)
                .put("state-dir", directory.resolve("lb-state").toString())
                .put("queue-timeout", "100ms")
                .remove("open-cluster"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void visitorsGetTheLastCopyWhileTheMachineIsAway(boolean crashes) throws Exception {
        define(
                "blog",
                "port: " + origin.port(),
                "cache: 1s",
                "filters:",
                "  - {when: {paths: /staff}, allow: " + STAFF + "}",
                "  - {when: {paths: /admin}, auth: {users: {anna: '" + HASH + "'}}}");
        Scrimp backend = startBackend(config -> {});
        Waiting.routed(port, "blog.test", "first");
        assertThat(get(STAFF, "blog", "/staff", "").body()).isEqualTo("first");
        assertThat(get(VISITOR, "blog", "/admin", ANNA).body()).isEqualTo("first");

        switchOff(backend, crashes);
        // After a clean stop, requests wait up to a minute for the backend to return, but those with a copy must not.
        int ageSeconds = crashes ? 2 : 20;
        Waiting.until("the copy is stale", () -> ageOf(get("blog", "/")) >= ageSeconds);

        assertCached("blog", "first");
        assertThat(get("blog", "/never-seen").status()).isEqualTo(503);
        assertThat(get(STAFF, "blog", "/staff", "").body()).isEqualTo("first");
        assertThat(get("blog", "/staff").status()).isEqualTo(403);
        assertThat(get("blog", "/admin").status()).isEqualTo(401);
        assertThat(get(VISITOR, "blog", "/admin", ANNA).status()).isEqualTo(503);

        onBalancer("maintenance", "blog", "on");
        Waiting.until("maintenance wins", () -> get("blog", "/").status() == 503);
        onBalancer("maintenance", "blog", "off");

        release = "second";
        backend = startBackend(config -> {});
        awaitFresh("blog", "second");

        switchOff(backend, crashes);
        assertCached("blog", "second");
        onBalancer("remove", "blog");
        Waiting.until("it is gone", () -> !answers("blog", "second"));
    }

    @Test
    void aDeployAnEditAndANewContainerDropTheCopiesButAnUnchangedFileDoesNot() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        engine.run(ScriptedEngine.container("plain", "127.0.0.1", origin.port()));
        engine.run(ScriptedEngine.container(
                "shop",
                "127.0.0.1",
                origin.port(),
                "scrimp.domains=shop.test",
                "scrimp.listen-port=" + port,
                "scrimp.cache=1h"));
        String target = "port: " + origin.port();
        define("blog", target, "cache: 1h");
        define("wiki", target, "container: plain", "cache: 1h");
        startBackend(config -> config.putObject("docker").put("socket", "unix:" + engine.socket()));
        for (String name : List.of("blog", "wiki", "shop")) {
            awaitFresh(name, "first");
        }

        release = "second";
        define("blog", target, "cache: 1h");
        define("other", target);
        Waiting.routed(port, "other.test", "second");
        onBalancer("reload");
        for (String name : List.of("blog", "wiki", "shop")) {
            assertCached(name, "first");
        }

        // The container keeps its name and address, and is never seen to stop.
        for (String container : List.of("shop", "plain")) {
            engine.change(container, json -> json.put("Created", Instant.now().toString()));
            engine.event(container, "start");
        }
        awaitFresh("shop", "second");
        awaitFresh("wiki", "second");
        assertCached("blog", "first");

        run("deploy", "--admin-address", "127.0.0.1:" + backendAdmin, "blog", "--", "true");
        assertThat(get("blog", "/").body()).isEqualTo("second");

        release = "third";
        assertCached("blog", "second");
        define("blog", target, "cache: 1h", "filters: [{headers: {request: {set: {X-Theme: dark}}}}]");
        awaitFresh("blog", "third");

        release = "fourth";
        engine.state("shop", "exited", "die");
        awaitDown("shop");
        assertThat(get("shop", "/").headers().get("cache-status")).contains("hit");
        engine.start("shop");
        awaitFresh("shop", "fourth");
    }

    @Test
    void anotherSettingOfADirectoryDropsTheCopiesAndSoDoesDeletingItsFile() throws Exception {
        Path www = Files.createDirectory(directory.resolve("www"));
        Files.writeString(www.resolve("page.txt"), "text");
        define("docs", "files: {dir: " + www + ", listing: true}", "cache: 1h");
        define("blog", "port: " + origin.port(), "cache: 1h");
        startBackend(config -> config.put("allowed-dirs", www.toString()));
        awaitFresh("blog", "first");
        Waiting.until("it is listed", () -> get("docs", "/").body().contains("page.txt"));

        define("docs", "files: {dir: " + www + "}", "cache: 1h");
        Files.delete(directory.resolve("apps.d/blog.yaml"));

        Waiting.until(
                "the listing is gone",
                () -> List.of(403, 404).contains(get("docs", "/").status()));
        Waiting.until("the site is gone", () -> get("blog", "/").status() == 404);
    }

    private void define(String name, String... lines) throws IOException {
        Site.replace(
                directory.resolve("apps.d/" + name + ".yaml"),
                "domains: %s.test\nlisten-port: %d\n%s\n".formatted(name, port, String.join("\n", lines)));
    }

    private Scrimp startBackend(Consumer<ObjectNode> change) throws IOException {
        backendFile = site.backendFile(config -> {
            config.put("cluster-secret", Site.SECRET)
                    .put("admin-address", "127.0.0.1:" + backendAdmin)
                    .put("state-dir", directory.resolve("backend-state").toString())
                    .put("application-config-dir", directory.resolve("apps.d").toString())
                    .put("tunnel", "on")
                    .remove("open-cluster");
            change.accept(config);
        });
        return rig.scrimp("backend", "-c", backendFile.toString()).start();
    }

    private void switchOff(Scrimp backend, boolean crashes) throws Exception {
        if (crashes) {
            backend.kill();
        } else {
            backend.term();
            assertThat(backend.awaitExit()).isZero();
        }
        Waiting.until(
                "it has no endpoint", () -> balancer.admin().endpoints("blog").isEmpty());
        awaitDown("blog");
    }

    private void awaitDown(String name) {
        Waiting.until(
                "the status says that it is down",
                () -> balancer.admin()
                        .status()
                        .path("problems")
                        .valueStream()
                        .map(Object::toString)
                        .anyMatch(problem -> problem.contains("application-down") && problem.contains(name)));
    }

    private void onBalancer(String... words) throws Exception {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(List.of("-c", balancer.file().toString()));
        run(line.toArray(String[]::new));
    }

    private void run(String... words) throws Exception {
        Scrimp command = rig.scrimp(words)
                .environment(
                        "STATE_DIRECTORY", directory.resolve("backend-state").toString())
                .start();
        assertThat(command.awaitExit()).as(command.report()).isZero();
    }

    /** Waits until the application's present answer is in the cache. */
    private void awaitFresh(String name, String body) {
        Waiting.routed(port, name + ".test", body);
        Waiting.until(
                "it is stored",
                () -> get(name, "/").headers().getOrDefault("cache-status", "").contains("hit"));
    }

    private void assertCached(String name, String body) throws IOException {
        Reply reply = get(name, "/");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.body()).isEqualTo(body);
        assertThat(reply.headers()).containsKeys("cache-status", "age");
    }

    /** The port closes with its last application. */
    private boolean answers(String name, String body) {
        try {
            return get(name, "/").body().equals(body);
        } catch (IOException closed) {
            return false;
        }
    }

    private static int ageOf(Reply reply) {
        return Integer.parseInt(reply.headers().getOrDefault("age", "0"));
    }

    private Reply get(String name, String path) throws IOException {
        return get(VISITOR, name, path, "");
    }

    private Reply get(String from, String name, String path, String headers) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName(from), 0)) {
            socket.setSoTimeout(120_000);
            socket.getOutputStream()
                    .write("GET %s HTTP/1.1\r\nHost: %s.test\r\n%s\r\n"
                            .formatted(path, name, headers)
                            .getBytes(StandardCharsets.US_ASCII));
            return HttpClientConnection.receive(new BufferedInputStream(socket.getInputStream()));
        }
    }
}
