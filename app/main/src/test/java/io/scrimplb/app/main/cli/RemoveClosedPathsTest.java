package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A protected path never falls to the site that answers for every host. Load balancers and backends run in this JVM. */
@Tag(Part.SLOW)
class RemoveClosedPathsTest {
    private static final String PROTECTED =
            "name: admin, domains: a.test, paths: /admin, filters: [{allow: 192.0.2.0/24}]";
    private static final int FORBIDDEN = 403;
    private static final int CLOSED = 503;
    private static final int OPEN = 200;

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private int site;

    private final class Balancer {
        final int port = RefusingAddress.portForLater();
        final Path file;
        final Path apps;
        LoadBalancer process;

        /** @param more further keys of {@code load-balancer-config}, each after a comma */
        Balancer(String name, String cluster, String more) throws Exception {
            file = directory.resolve(name + ".yaml");
            apps = Files.createDirectories(directory.resolve(name + ".d"));
            Files.writeString(file, """
                    {%s, admin-address: "127.0.0.1:0", backend-config: {application-config-dir: %s},
                     open-cluster: true, load-balancer-config: {state-dir: %s %s}}""".formatted(member(cluster), apps, directory.resolve(name), more));
            process = start();
        }

        /** One with the site. */
        Balancer(String name, String cluster) throws Exception {
            this(name, cluster, ", static-backends: [{name: site, address: '127.0.0.1:" + site + "'}]");
        }

        private LoadBalancer start() throws Exception {
            LoadBalancer started = LoadBalancer.start(
                    load(file, Role.LOAD_BALANCER), new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
            running.push(started);
            await().until(() -> started.status().settled());
            return started;
        }

        void startAgain() throws Exception {
            process.close();
            process = start();
        }

        int get(String host, String path) throws IOException {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.setSoTimeout(PATIENCE_MILLIS);
                socket.getOutputStream()
                        .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                                .getBytes(StandardCharsets.UTF_8));
                return Integer.parseInt(
                        new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8).substring(9));
            }
        }

        String adminUrl() {
            return "http://a.test:" + port + "/admin";
        }

        int admin() throws IOException {
            return get("a.test", "/admin");
        }

        void awaitAdmin(int status) {
            await().untilAsserted(() -> assertThat(admin()).isEqualTo(status));
        }

        String scrimp(String... line) {
            return run(line, "-c", file.toString());
        }
    }

    /** A backend in the cluster "one". */
    private final class Host {
        final Path apps = Files.createDirectory(directory.resolve("backend.d"));
        final Path file = directory.resolve("backend.yaml");
        final Backend process;

        Host() throws Exception {
            Files.writeString(
                    file,
                    "{%s, admin-address: '127.0.0.1:0', admin-token: %s, backend-config: {application-config-dir: %s}}"
                            .formatted(member("one"), "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc", apps));
            await().until(() -> Files.exists(directory.resolve("one.seeds")));
            process = Backend.start(load(file, Role.BACKEND), Optional.of(directory.resolve("backend")));
            running.push(process);
        }

        String scrimp(String... line) {
            String address = "127.0.0.1:" + process.adminAddress().orElseThrow().getPort();
            return run(line, "-c", file.toString(), "--admin-address", address);
        }
    }

    /** Returns the exit code, and all that was printed. */
    private static String run(String[] line, String... options) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int code = new ScrimpProgram(new DefaultRoleRunner(out), Map.of(), List.of(), out, out, () -> false)
                .run(Stream.concat(Stream.of(line), Stream.of(options)).toArray(String[]::new));
        return code + " " + text;
    }

    @BeforeEach
    void startSite() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(OPEN, -1);
            exchange.close();
        });
        server.start();
        running.push(() -> server.stop(0));
        site = server.getAddress().getPort();
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    private String member(String cluster) {
        return "bind-address: 127.0.0.1, port: 0, cluster-name: %s, provider: file, provider-config: {path: %s}"
                .formatted(cluster, directory.resolve(cluster + ".seeds"));
    }

    private static LoadedConfig load(Path file, Role role) throws Exception {
        Map<String, String> environment = role == Role.LOAD_BALANCER ? TestTimeouts.ENVIRONMENT : Map.of();
        return new ConfigLoader(ScrimpModules.schema(), environment, List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    private Path define(Path apps, String keys) throws IOException {
        return Files.writeString(apps.resolve("admin.scrimp.yaml"), "{port: " + site + ", " + keys + "}");
    }

    @Test
    void aDeletedFileLeavesItsPathClosedOverARestartUntilTheCommandThatTheStatusNames() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        Path file = define(lb.apps, PROTECTED);
        lb.awaitAdmin(FORBIDDEN);

        lb.process.close();
        Files.delete(file);
        lb.startAgain();

        assertThat(lb.admin()).isEqualTo(CLOSED);
        assertThat(lb.get("a.test", "/")).isEqualTo(OPEN);
        await().untilAsserted(() -> assertThat(lb.scrimp("status")).contains("scrimp reopen " + lb.adminUrl()));
        assertThat(lb.scrimp("reopen", lb.adminUrl()))
                .startsWith("1 ")
                .contains("an allow list (192.0.2.0/24)", "it becomes public, and leads to", "--yes");
        assertThat(lb.admin()).isEqualTo(CLOSED);
        assertThat(lb.scrimp("reopen", lb.adminUrl(), "--yes")).startsWith("0 ").contains("Reopened.");
        assertThat(lb.admin()).isEqualTo(OPEN);
        lb.startAgain();
        assertThat(lb.admin()).isEqualTo(OPEN);
        assertThat(lb.scrimp("reopen", "a.test", "--yes")).startsWith("1 ").contains("no such closed route");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void tenThousandClosedRoutesTakeOneLineOfTheStatusAndOneCommand() throws Exception {
        Balancer first = new Balancer("first", "one", "");
        Path file = define(first.apps, PROTECTED);
        first.awaitAdmin(FORBIDDEN);
        first.process.close();
        Files.delete(file);
        Path guards = directory.resolve("first/cluster/guards.jsonl");
        String guard = Files.readString(guards).strip();
        Files.write(
                guards,
                IntStream.range(0, 10_000)
                        .mapToObj(number -> guard.replace("a.test", "pr" + number + ".a.test"))
                        .toList());
        Files.copy(guards, guards.resolveSibling("guards.jsonl.copy"), StandardCopyOption.REPLACE_EXISTING);
        first.startAgain();
        Balancer second = new Balancer("second", "one", "");
        await().until(() -> second.scrimp("status").contains("pr0.a.test"));

        assertThat(first.scrimp("status").lines().filter(line -> line.contains(".a.test")))
                .singleElement()
                .asString()
                .contains("10000", "'scrimp reopen \"*\"'");
        assertThat(first.scrimp("reopen", "*.a.test")).startsWith("1 ").contains("10000", "pr0.a.test", "--yes");
        assertThat(first.scrimp("reopen", "*", "--yes")).startsWith("0 ");

        for (Balancer balancer : List.of(first, second)) {
            await().untilAsserted(() ->
                    assertThat(balancer.scrimp("status")).startsWith("0 ").doesNotContain(".a.test"));
        }
        define(first.apps, PROTECTED);
        first.awaitAdmin(FORBIDDEN);
    }

    @Test
    void aPatternOpensNothingThatAnyLoadBalancerWouldServe() throws Exception {
        Balancer first = new Balancer("first", "one", "");
        Path file = define(first.apps, PROTECTED);
        first.awaitAdmin(FORBIDDEN);
        Files.delete(file);
        first.awaitAdmin(CLOSED);
        Balancer withSite = new Balancer("second", "one");

        assertThat(withSite.scrimp("reopen", "*.test", "--yes"))
                .startsWith("1 ")
                .contains("a.test/admin");
        first.process.close();
        assertThat(withSite.scrimp("reopen", "*.test", "--yes"))
                .startsWith("1 ")
                .contains("a.test/admin");
        assertThat(withSite.admin()).isEqualTo(CLOSED);

        assertThat(withSite.scrimp("reopen", "a.test/admin", "--yes")).startsWith("0 ");
        assertThat(withSite.admin()).isEqualTo(OPEN);
    }

    @Test
    void whileAContainerEngineIsDownAClosedPathNamesItAsTheLikelyCause() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        Path file = define(lb.apps, PROTECTED);
        lb.awaitAdmin(FORBIDDEN);
        Files.delete(file);
        lb.awaitAdmin(CLOSED);

        Path config = Files.writeString(
                directory.resolve("backend.yaml"),
                "{%s, admin-address: '127.0.0.1:0', backend-config: {docker: {socket: %s}}}"
                        .formatted(member("one"), directory.resolve("none.sock")));
        await().until(() -> Files.exists(directory.resolve("one.seeds")));
        Backend backend = Backend.start(load(config, Role.BACKEND), Optional.of(directory.resolve("backend")));
        running.push(backend);

        await().untilAsserted(() -> assertThat(lb.scrimp("status").replaceAll("\\s+", " "))
                .contains("cannot reach its container engine", "admin stays closed", "do not remove the application"));
        backend.close();
        await().untilAsserted(() -> assertThat(lb.scrimp("status"))
                .contains("scrimp reopen " + lb.adminUrl())
                .doesNotContain("engine"));
    }

    @Test
    void anOlderContainerStaysOutAfterTheNewerOneIsDeletedAndEverythingRestarts() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        ScriptedEngine engine = new ScriptedEngine(directory);
        running.push(engine);
        engine.listen();
        String[] open = {"scrimp.name=admin", "scrimp.domains=a.test", "scrimp.paths=/admin"};
        ObjectNode newer = ScriptedEngine.container("newer", "127.0.0.1", site, open);
        newer.withObject("/Config/Labels").put("scrimp.filters.0.allow", "192.0.2.0/24");
        engine.run(newer);
        Path config = Files.writeString(
                directory.resolve("backend.yaml"),
                "{%s, admin-address: '127.0.0.1:0', backend-config: {docker: {socket: %s}}}"
                        .formatted(member("one"), engine.socket()));
        await().until(() -> Files.exists(directory.resolve("one.seeds")));
        try (Backend first = Backend.start(load(config, Role.BACKEND), Optional.empty())) {
            await().until(() -> lb.scrimp("status", "admin").contains("newer"));
            lb.awaitAdmin(FORBIDDEN);
        }

        engine.destroy("newer");
        engine.run(ScriptedEngine.container("older", "127.0.0.1", site, open).put("Created", "2020-01-01T00:00:00Z"));
        lb.startAgain();
        running.push(Backend.start(load(config, Role.BACKEND), Optional.empty()));

        await().untilAsserted(() ->
                assertThat(lb.scrimp("status").replaceAll("\\s+", " ")).contains("has no protection"));
        assertThat(lb.admin()).isIn(FORBIDDEN, CLOSED);
    }

    @Test
    void aRestartReportsNoOwnApplicationAsClosed() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        define(lb.apps, PROTECTED);
        lb.awaitAdmin(FORBIDDEN);

        try (CapturedLog log = new CapturedLog()) {
            lb.startAgain();

            assertThat(lb.admin()).isEqualTo(FORBIDDEN);
            assertThat(log.lines("application admin")).isNotEmpty().noneMatch(line -> line.contains("scrimp reopen"));
        }
    }

    @Test
    void anOpenApplicationThatWasWaitingStillWaitsAfterARestart() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        Path file = define(lb.apps, PROTECTED);
        lb.awaitAdmin(FORBIDDEN);
        Files.writeString(
                lb.apps.resolve("open.scrimp.yaml"),
                "{name: open, domains: a.test, paths: /admin, port: " + site + "}");
        await().until(() -> lb.scrimp("status").contains("admin takes precedence"));

        Files.delete(file);
        lb.awaitAdmin(CLOSED);
        lb.startAgain();

        assertThat(lb.admin()).isEqualTo(CLOSED);
        assertThat(lb.scrimp("remove", "admin")).startsWith("1 ").contains("already gone", "scrimp reopen");
        assertThat(lb.admin()).isEqualTo(CLOSED);
        assertThat(lb.scrimp("reopen", "a.test", "--yes")).contains("it becomes public, and leads to open");
        assertThat(lb.admin()).isEqualTo(OPEN);
    }

    @Test
    void aFileWithATypoFromTheStartClosesItsHostUntilItIsCorrected() throws Exception {
        Path apps = Files.createDirectory(directory.resolve("lb.d"));
        define(apps, "name: admin, domains: b.test, filtres: [{allow: 192.0.2.0/24}]");
        Balancer lb = new Balancer("lb", "one");

        assertThat(lb.get("b.test", "/")).isEqualTo(CLOSED);

        define(apps, "name: admin, domains: c.test");
        await().until(() -> lb.get("b.test", "/") == OPEN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"domains: '${DOMAIN}'", "domains: 'a,test'", "website: a.test", "domains: ["})
    void aServedFileWhoseDomainCanNoLongerBeReadLeavesItsPathClosed(String domain) throws Exception {
        Balancer lb = new Balancer("lb", "one");
        define(lb.apps, PROTECTED);
        lb.awaitAdmin(FORBIDDEN);

        define(lb.apps, PROTECTED.replace("domains: a.test", domain));
        lb.startAgain();

        assertThat(lb.admin()).isIn(FORBIDDEN, CLOSED);
        assertThat(lb.get("a.test", "/")).isEqualTo(OPEN);
    }

    @Test
    void aBackendClosesThePathOfItsBrokenFileWhileThatExists() throws Exception {
        Balancer lb = new Balancer("lb", "one");
        Path file = define(new Host().apps, PROTECTED.replace("allow", "alow"));
        lb.awaitAdmin(CLOSED);

        Files.delete(file);

        lb.awaitAdmin(OPEN);
    }

    @Test
    void aBackendReopensItsPathOnBothLoadBalancersButNotByRemovingIt() throws Exception {
        Balancer first = new Balancer("first", "one");
        Host host = new Host();
        List<Balancer> both = List.of(first, new Balancer("second", "one"));

        for (int round = 0; round < 4; round++) {
            Path file = define(host.apps, PROTECTED);
            both.forEach(lb -> lb.awaitAdmin(FORBIDDEN));
            if (round == 0) {
                Files.delete(file);
                both.forEach(lb -> lb.awaitAdmin(CLOSED));
            }

            assertThat(host.scrimp("remove", "admin"))
                    .startsWith(round == 0 ? "1 " : "0 removed admin")
                    .contains("scrimp reopen");
            both.forEach(lb -> lb.awaitAdmin(CLOSED));
            assertThat(host.scrimp("reopen", "a.test/admin", "--yes")).startsWith("0 ");

            both.forEach(lb -> lb.awaitAdmin(OPEN));
        }
    }

    @Test
    void aLoadBalancerThatJoinsLaterKeepsThePathClosedAndOneThatMissedTheCommandReopensIt() throws Exception {
        Balancer first = new Balancer("first", "one");
        Path file = define(first.apps, PROTECTED);
        first.awaitAdmin(FORBIDDEN);
        Files.delete(file);
        first.awaitAdmin(CLOSED);

        Balancer second = new Balancer("second", "one");
        assertThat(second.admin()).isEqualTo(CLOSED);

        second.process.close();
        assertThat(first.scrimp("reopen", "a.test", "--yes")).startsWith("0 ");
        second.startAgain();
        second.awaitAdmin(OPEN);
        assertThat(first.admin()).isEqualTo(OPEN);
    }

    @Test
    void aParentKeepsClosedWhatOnlyItsChildKnewToBeProtected() throws Exception {
        assumeModules(FLEET);
        Balancer parent = new Balancer("parent", "top");
        await().until(() -> Files.exists(directory.resolve("top.seeds")));
        Balancer child = new Balancer("child", "leaf", ", parents: {" + member("top") + "}");
        Path file = define(child.apps, PROTECTED);
        parent.awaitAdmin(FORBIDDEN);

        Files.delete(file);

        await().until(() -> parent.process.status().registry().applications().size() == 1);
        assertThat(parent.admin()).isEqualTo(CLOSED);
    }
}
