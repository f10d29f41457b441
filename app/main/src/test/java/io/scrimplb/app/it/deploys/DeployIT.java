package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.WebSocketClient;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Deploys and sleep with two load balancers. The first one has the application {@code blog} itself, and the second one reaches that through
 * a tunnel. A backend has {@code shop} and the sleeper {@code wiki}.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag(Part.SCENARIOS)
class DeployIT {
    private static final int REQUESTS_PER_SECOND = 50;
    private static final int AT_ONCE = 50;
    private static final String SECRET = "k3Jx9QmZ7vTn2LpW5sYb8RcF4hGd6NaE1uXo0iVqBzM";

    @RegisterExtension
    final Rig rig = new Rig();

    /** The state directory of each process, by its admin port. A deploy needs the socket in there. */
    private final Map<Integer, String> states = new HashMap<>();

    @TempDir
    Path directory;

    private final int[] listen = {Ports.listen(), Ports.listen()};
    private final List<Load> loads = new ArrayList<>();

    /** Stands in for port 80. A replacement would fail if a parallel test took that port at the wrong moment. */
    private final int defaultPort = Ports.listen();

    /** The applications that run, by port. */
    private final Map<Integer, TestEndpoint> running = new ConcurrentHashMap<>();

    private final AtomicInteger posts = new AtomicInteger();

    /** An application, and the admin port of the process that has it. */
    private static final class Hosted {
        final String name;
        final int adminPort = Ports.any();
        int port = Ports.any();
        int spare = Ports.any();

        Hosted(String name) {
            this.name = name;
        }

        String host() {
            return name + ".test";
        }
    }

    @Test
    void deploysOfBothKindsLoseNoRequest() throws Exception {
        Site site = new Site(rig, directory);
        Hosted blog = new Hosted("blog");
        Hosted shop = new Hosted("shop");
        Path first = balancerFile(site, 0, blog.adminPort, config -> define(config, blog));
        Path second = balancerFile(site, 1, Ports.any(), config -> {});
        Path backend = backendFile(site, shop, "on", application -> {});
        start(blog.port, "first");
        start(shop.port, "first");
        // In this JVM, because only here can two of them on one host have different default ports.
        rig.closing(LoadBalancer.start(
                Site.load(first, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), listen[0], 0)));
        rig.closing(LoadBalancer.start(
                Site.load(second, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), listen[1], 0)));
        Scrimp shopsBackend = launch("backend", backend).start();
        for (Hosted application : List.of(blog, shop)) {
            for (int port : listen) {
                Waiting.routed(port, application.host(), "first");
                loads.add(rig.closing(new Load(port, application.host(), "/", REQUESTS_PER_SECOND, true)));
            }
        }

        List<Duration> restarts = new ArrayList<>();
        List<Duration> switches = new ArrayList<>();
        for (int round = 0; round < TestSize.of(2, 10); round++) {
            Hosted application = round % 2 == 0 ? blog : shop;
            restarts.add(restart(application, "restarted-" + round));
            switches.add(move(application, "moved-" + round, "--version", round + ".0.0"));
        }
        Figures.tell("scrimp deploy with a command", restarts);
        Figures.tell("scrimp deploy --to", switches);
        aCanaryEndsAtItsMachineOrAtALoadBalancer(blog, shop);
        aKilledCommandEndsItsHold(blog);
        aFailingCommandPassesItsCodeOn(blog);

        for (Load load : loads) {
            load.close();
            assertThat(load.failures()).isEmpty();
        }
        Figures.tell(
                "requests during the deploys",
                loads.stream().mapToLong(Load::answered).sum() + ", " + posts + " of them POST");
        assertThat(posts).doesNotHaveValue(0);

        shopsBackend.kill();
        shopsBackend.awaitExit();
        launch("backend", backend).start();
        Waiting.routed(listen[0], shop.host(), "promoted");

        // The load balancer has the first one itself, and the second one from a backend.
        for (Hosted application : List.of(blog, shop)) {
            Waiting.until(
                    "it has one endpoint",
                    () -> new Admin(blog.adminPort).endpoints(application.name).size() == 1);
            Scrimp drain = rig.scrimp("drain", application.name, "--admin-address", "127.0.0.1:" + blog.adminPort)
                    .run();
            assertThat(drain.awaitExit()).as(drain.report()).isZero();
            Waiting.until(
                    "it drains",
                    () -> new Admin(blog.adminPort)
                            .get("/api/v1/applications/" + application.name)
                            .body()
                            .contains("\"draining\""));
        }
    }

    private Duration restart(Hosted application, String name) throws Exception {
        try (WebSocketClient socket = new WebSocketClient(listen[1], application.host())) {
            long start = System.nanoTime();
            Scrimp deploy = deploy(application, "--", "sh", "-c", "echo stop it now; read started");
            deploy.awaitStdout(line -> line.equals("stop it now"), "that the command runs");
            assertThat(socket.echoes()).isTrue();
            stop(application.port);
            deploy.say("");
            deploy.awaitStdout(line -> line.startsWith("waiting until"), "that it waits for health");
            start(application.port, name);
            assertThat(deploy.awaitExit()).as(deploy.report()).isZero();
            assertServes(application, name);
            return Figures.since(start);
        }
    }

    private Duration move(Hosted application, String name, String... flags) throws Exception {
        try (WebSocketClient socket = new WebSocketClient(listen[1], application.host())) {
            long start = System.nanoTime();
            Scrimp deploy = deployToSpare(application, name, flags);
            assertThat(deploy.stdout()).last().asString().endsWith("you may stop port " + application.port);
            assertThat(socket.echoes()).isTrue();
            stopOldOne(application);
            assertServes(application, name);
            return Figures.since(start);
        }
    }

    private Scrimp deployToSpare(Hosted application, String name, String... flags) throws Exception {
        start(application.spare, name);
        Scrimp deploy = deploy(
                application,
                Stream.concat(Stream.of("--to", "" + application.spare), Stream.of(flags))
                        .toArray(String[]::new));
        assertThat(deploy.awaitExit()).as(deploy.report()).isZero();
        return deploy;
    }

    private void stopOldOne(Hosted application) throws Exception {
        int old = application.port;
        stop(old);
        application.port = application.spare;
        application.spare = old;
    }

    private void aCanaryEndsAtItsMachineOrAtALoadBalancer(Hosted blog, Hosted shop) throws Exception {
        Admin balancer = new Admin(blog.adminPort);
        deployToSpare(shop, "bad", "--version", "20.0.0", "--canary", "100%");
        Waiting.routed(listen[1], shop.host(), "bad");
        post(blog.adminPort, "/api/v1/applications/shop/roll-back?version=20.0.0");
        Waiting.until(
                "the canary is withdrawn", () -> balancer.endpoints("shop").size() == 1);
        Waiting.until("its requests have ended", () -> isDeployOver(shop));
        stop(shop.spare);

        assertThat(deployToSpare(shop, "promoted", "--version", "20.0.0", "--canary", "100%")
                        .stdout())
                .anyMatch(line -> line.contains("20.0.0+2"));
        Waiting.routed(listen[1], shop.host(), "promoted");
        post(shop.adminPort, "/api/v1/deploys/shop/promote");
        stopOldOne(shop);
        assertServes(shop, "promoted");
        Waiting.until(
                "nothing is wrong",
                () -> balancer.status().path("problems").findValuesAsText("object").stream()
                        .noneMatch(object -> object.startsWith("application")));
    }

    private static boolean isDeployOver(Hosted application) throws IOException {

        return new Admin(application.adminPort).get("/api/v1/deploys").body().contains("\"running\":[]");
    }

    private void aFailingCommandPassesItsCodeOn(Hosted application) throws Exception {
        Waiting.until("the deploy before has ended", () -> isDeployOver(application));
        assertThat(deploy(application, "--", "sh", "-c", "exit 7").awaitExit()).isEqualTo(7);
        assertThat(HttpClientConnection.get(listen[0], application.host(), "/").status())
                .isEqualTo(200);
    }

    private void aKilledCommandEndsItsHold(Hosted application) throws Exception {
        Scrimp deploy = deploy(application, "--", "sh", "-c", "echo running now; read never");
        deploy.awaitStdout(line -> line.equals("running now"), "that the command runs");
        // The unit tests cover the end of the lease, which takes ten seconds.
        if (TestSize.of(0, 1) == 0) {
            deploy.term();
        } else {
            deploy.close();
        }
        assertThat(HttpClientConnection.get(listen[0], application.host(), "/").status())
                .isEqualTo(200);
    }

    @Test
    void aUnitSleepsAndFiftyRequestsWakeItOnce() throws Exception {
        Site site = new Site(rig, directory);
        Hosted wiki = new Hosted("wiki");
        List<String> commands = new CopyOnWriteArrayList<>();
        Path bin = scriptedSystemctl(wiki, commands);
        int adminPort = Ports.any();
        Admin admin = new Admin(adminPort);
        Path balancerFile = balancerFile(site, 0, adminPort, config -> {});
        Path backendFile = backendFile(
                site,
                wiki,
                "auto",
                application -> application
                        .put("listen-port", listen[0])
                        .put("sleep-after", "2s")
                        .put("unit", "wiki")
                        .putObject("health"));
        Rig.Launch backendLaunch =
                launch("backend", backendFile).environment("PATH", bin + ":" + System.getenv("PATH"));
        start(wiki.port, "awake");
        Scrimp balancer = launch("lb", balancerFile).start();
        balancer.awaitLog("load balancer ready");
        Scrimp backend = backendLaunch.start();
        awaitAsleep(admin, commands, 1);

        Scrimp status = rig.scrimp("status", "--admin-address", "127.0.0.1:" + adminPort)
                .run();
        assertThat(status.stdout()).as(status.report()).anyMatch(line -> line.matches("wiki .*sleeping.*"));
        assertThat(admin.get("/api/v1/doctor").body())
                .doesNotContain("wiki is not listening", "wiki cannot be reached", "wiki is down");
        assertThat(new Admin(wiki.adminPort).get("/api/v1/doctor").body()).contains("wiki is stopped on purpose");
        assertThat(admin.status().path("problems").toString()).doesNotContain("wiki");
        assertThat(new Admin(wiki.adminPort).status().findPath("conditions").has("sleeping"))
                .isTrue();
        assertThat(commands).containsExactly("stop");

        Figures.tell("first request to a sleeping unit, with its start", wake(wiki));
        awaitAsleep(admin, commands, 3);
        assertThat(commands).containsExactly("stop", "start", "stop");

        backend.kill();
        balancer.kill();
        backend.awaitExit();
        balancer.awaitExit();
        Scrimp restarted = launch("lb", balancerFile).start();
        restarted.awaitLog("load balancer ready");
        Scrimp again = backendLaunch.start();
        again.awaitLog("wiki is not running");
        Waiting.until(
                "the backend is back",
                () -> admin.status().path("members").findValuesAsText("state").contains("confirmed"));
        awaitAsleep(admin, commands, 3);
        wake(wiki);
        assertThat(commands).startsWith("stop", "start", "stop", "start");

        awaitAsleep(admin, commands, 5);
        assertServedDuringReplacement(wiki, restarted, replacement(balancerFile));
        awaitAsleep(admin, commands, 7);
    }

    @Test
    void aReplacementWakesTheUnitOfTheLoadBalancerOnlyForAClient() throws Exception {
        Hosted wiki = new Hosted("wiki");
        Admin admin = new Admin(wiki.adminPort);
        List<String> commands = new CopyOnWriteArrayList<>();
        String path = scriptedSystemctl(wiki, commands) + ":" + System.getenv("PATH");
        Path file = balancerFile(
                new Site(rig, directory),
                0,
                wiki.adminPort,
                config -> define(config, wiki)
                        .put("listen-port", listen[0])
                        .put("sleep-after", "2s")
                        .put("unit", "wiki"));
        Rig.Launch replacement = replacement(file).environment("PATH", path);
        Scrimp first = replacement.start();
        first.awaitLog("load balancer ready");
        awaitAsleep(admin, commands, 0);

        Scrimp second = replacement.start();
        assertThat(first.awaitExit()).isZero();
        assertThat(commands).isEmpty();

        Scrimp third = assertServedDuringReplacement(wiki, second, replacement);
        awaitAsleep(admin, commands, 2);

        Scrimp failing = replacement.start();
        failing.awaitLog("using epoll");
        try (HttpClientConnection client = new HttpClientConnection(listen[0])) {
            client.send(wiki.host(), "/");
            failing.kill();
            third.awaitLog("can be replaced again");
            assertThat(client.receive().body()).isEqualTo("awake");
        }
        awaitAsleep(admin, commands, 4);

        post(wiki.adminPort, "/api/v1/drain?app=wiki");
        replacement.start();
        assertThat(third.awaitExit()).isZero();
        assertThat(HttpClientConnection.get(listen[0], wiki.host(), "/").status())
                .isEqualTo(503);
        assertThat(commands).containsExactly("start", "stop", "start", "stop");
    }

    /** Sends requests after the old process has left the cluster. Returns the new process. */
    private Scrimp assertServedDuringReplacement(Hosted application, Scrimp before, Rig.Launch replacement)
            throws Exception {
        try (HttpClientConnection existing = new HttpClientConnection(listen[0])) {
            assertThat(existing.get("unknown.test", "/").status()).isEqualTo(404);
            Scrimp next = replacement.start();
            next.awaitLog("using epoll");

            existing.send(application.host(), "/");
            try (WebSocketClient session = new WebSocketClient(listen[0], application.host())) {
                before.awaitLog("has taken over");
                assertThat(existing.receive().body()).isEqualTo("awake");
                assertThat(session.echoes()).isTrue();
            }
            return next;
        }
    }

    @Test
    void aRestartLosesNoRequestOfAnotherApplicationOnThePort() throws Exception {
        Hosted blog = new Hosted("blog");
        Path file = balancerFile(new Site(rig, directory), 0, blog.adminPort, config -> {
            ObjectNode first = define(config, blog).put("listen-port", listen[0]);
            config.withArray("/backend-config/applications")
                    .add(first.deepCopy().put("name", "admin").put("domains", "admin.test"));
        });
        start(blog.port, "first");
        launch("lb", file).start();
        Waiting.routed(listen[0], "admin.test", "first");
        Scrimp deploy = deploy(blog, "--", "sh", "-c", "echo stop it now; read started");
        deploy.awaitStdout(line -> line.equals("stop it now"), "that the command runs");

        HttpClientConnection client = rig.closing(new HttpClientConnection(listen[0]));
        client.send("admin.test", "/");
        assertThat(new Admin(blog.adminPort).get("/api/v1/applications/admin").body())
                .contains("\"held\"");
        stop(blog.port);
        start(blog.port, "second");
        deploy.say("");

        assertThat(client.receive().body()).isEqualTo("second");
        assertThat(deploy.awaitExit()).as(deploy.report()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lb", "backend"})
    void aDrainOutlastsAReplacementOrRestartUntilItIsUndone(String role) throws Exception {
        Site site = new Site(rig, directory);
        Hosted own = new Hosted("blog");
        Hosted remote = new Hosted("blog");
        Path balancerFile = balancerFile(
                site, 0, own.adminPort, config -> define(config, own).put("listen-port", listen[0]));
        Path backendFile = backendFile(site, remote, "auto", application -> application.put("listen-port", listen[0]));
        start(own.port, "lb");
        start(remote.port, "backend");
        Scrimp balancer = launch("lb", balancerFile).start();
        Waiting.routed(listen[0], own.host(), "lb");
        Scrimp backend = launch("backend", backendFile).start();
        Waiting.routed(listen[0], own.host(), "backend");
        Hosted drained = role.equals("lb") ? own : remote;
        Admin admin = new Admin(drained.adminPort);
        post(drained.adminPort, "/api/v1/drain" + (role.equals("lb") ? "?app=blog" : ""));
        Waiting.until("it is drained", () -> admin.get("/api/v1/drain").body().contains("\"unanswered\":[]"));
        stop(drained.port);
        AtomicInteger leaked = new AtomicInteger();
        rig.closing(TestEndpoint.at(loopback(drained.port), (request, in, out) -> {
            leaked.addAndGet(request.target().equals("/load") ? 1 : 0);
            TestEndpoint.reply(out, role);
        }));
        Load load = rig.closing(new Load(listen[0], own.host(), "/load", REQUESTS_PER_SECOND, false));

        if (role.equals("lb")) {
            replacement(balancerFile).start();
            balancer.awaitExit();
        } else {
            backend.term();
            backend.awaitExit();
            launch("backend", backendFile).start().awaitLog("offers [blog]");
            Waiting.until(
                    "it has joined",
                    () -> admin.get("/api/v1/drain").body().contains("\"unanswered\":[]")
                            && new Admin(own.adminPort).endpoints("blog").size() == 2);
        }
        long answered = load.answered();
        Waiting.until("more requests are answered", () -> load.answered() > answered + 3 * REQUESTS_PER_SECOND);
        load.close();

        assertThat(admin.get("/api/v1/drain").body()).contains("\"draining\":[\"blog\"]");
        assertThat(leaked).hasValue(0);
        post(drained.adminPort, "/api/v1/undrain");
        Waiting.routed(listen[0], own.host(), role);
    }

    @Test
    void aBackendReportsADrainThatItCannotSave() throws Exception {
        Hosted remote = new Hosted("blog");
        Path file = backendFile(new Site(rig, directory), remote, "off", application -> {});
        launch("backend", file).start().awaitLog("admin address");
        Files.createDirectories(Path.of(file + ".state", "backend", "drained", "obstacle"));
        Admin admin = new Admin(remote.adminPort);

        post(remote.adminPort, "/api/v1/drain");

        Waiting.until(
                "it reports the problem",
                () -> admin.get("/api/v1/status").body().contains("state-not-saved"));
    }

    @Test
    void aRestartedLoadBalancerKnowsOfADrainBeforeTheBackendReportsIt() throws Exception {
        Site site = new Site(rig, directory);
        Hosted own = new Hosted("shop");
        Hosted remote = new Hosted("blog");
        Path balancerFile = balancerFile(site, 0, own.adminPort, config -> {});
        Path backendFile = backendFile(site, remote, "off", application -> application.put("listen-port", listen[0]));
        start(remote.port, "backend");
        Scrimp balancer = launch("lb", balancerFile).start();
        Scrimp backend = launch("backend", backendFile).start();
        Waiting.routed(listen[0], remote.host(), "backend");
        post(remote.adminPort, "/api/v1/drain?app=blog");
        Path saved = directory.resolve("state0/cluster/backends.json");
        Waiting.until(
                "the drain is saved",
                () -> Files.exists(saved) && Files.readString(saved).contains("drained"));
        balancer.term();
        balancer.awaitExit();
        backend.term();
        backend.awaitExit();

        launch("lb", balancerFile).start().awaitLog("application blog: routed");

        assertThat(HttpClientConnection.get(listen[0], remote.host(), "/").status())
                .isEqualTo(503);
        launch("backend", backendFile).start().awaitLog("listening for commands");
        post(remote.adminPort, "/api/v1/undrain");
        Waiting.routed(listen[0], remote.host(), "backend");
    }

    private void awaitAsleep(Admin admin, List<String> commands, int count) {
        Waiting.until(
                "it sleeps",
                () -> commands.size() == count
                        && admin.status().findPath("conditions").has("sleeping"));
    }

    /** Returns the time to the first response. */
    private Duration wake(Hosted application) throws Exception {
        List<HttpClientConnection> clients = new ArrayList<>();
        for (int i = 0; i < AT_ONCE; i++) {
            clients.add(rig.closing(new HttpClientConnection(listen[0])));
        }
        long start = System.nanoTime();
        for (HttpClientConnection client : clients) {
            client.send(application.host(), "/");
        }
        List<Duration> times = new ArrayList<>();
        for (HttpClientConnection client : clients) {
            assertThat(client.receive().body()).isEqualTo("awake");
            times.add(Figures.since(start));
        }
        return times.get(0);
    }

    /** A {@code systemctl} that asks this test, and exits with the code in the answer. Returns its directory. */
    private Path scriptedSystemctl(Hosted application, List<String> commands) throws IOException {
        TestEndpoint systemd = rig.closing(TestEndpoint.at(loopback(Ports.any()), (request, in, out) -> {
            switch (request.target()) {
                case "/start/wiki.service" -> start(application.port, "awake");
                case "/stop/wiki.service" -> stop(application.port);
                default -> {
                    TestEndpoint.reply(out, running.containsKey(application.port) ? "0" : "3");
                    return;
                }
            }
            commands.add(request.target().split("/", -1)[1]);
            TestEndpoint.reply(out, "0");
        }));
        Path script = Files.createDirectories(directory.resolve("bin")).resolve("systemctl");
        Files.writeString(script, """
                #!/bin/bash
                exec 3<>/dev/tcp/127.0.0.1/%d
                printf 'GET /%%s/%%s HTTP/1.1\\r\\n\\r\\n' "$1" "$2" >&3
                while read -r line <&3 && [ ${#line} -gt 1 ]; do :; done
                read -r -n 1 code <&3
                exit "$code"
                """.formatted(systemd.port()));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return script.getParent();
    }

    private Path balancerFile(Site site, int index, int adminPort, Consumer<ObjectNode> change) throws IOException {
        ObjectNode config = site.member(adminPort).put("cluster-secret", SECRET);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state" + index).toString());
        change.accept(config);
        states.put(adminPort, directory.resolve("state" + index).toString());
        return site.write("lb" + index + ".json", config);
    }

    private Path backendFile(Site site, Hosted application, String tunnel, Consumer<ObjectNode> change)
            throws IOException {
        Path file = site.backendFile(config -> {
            config.put("cluster-secret", SECRET).put("admin-address", "127.0.0.1:" + application.adminPort);
            change.accept(define(config, application));
            config.withObjectProperty("backend-config").put("tunnel", tunnel);
        });
        states.put(application.adminPort, file + ".state");
        return file;
    }

    private static ObjectNode define(ObjectNode config, Hosted application) {
        ObjectNode backend = config.putObject("backend-config").put("tunnel", "on");
        return backend.putArray("applications")
                .addObject()
                .put("name", application.name)
                .put("port", application.port)
                .put("domains", application.host());
    }

    private Rig.Launch launch(String role, Path file) {
        return rig.scrimp(role, "-c", file.toString())
                .property(ListenDefaults.HTTP_PORT_PROPERTY, defaultPort)
                .environment("STATE_DIRECTORY", file + ".state");
    }

    private Rig.Launch replacement(Path file) {
        return rig.scrimp("lb", "--replace", "-c", file.toString())
                .property(ListenDefaults.HTTP_PORT_PROPERTY, defaultPort)
                .environment("STATE_DIRECTORY", file + ".state");
    }

    private Scrimp deploy(Hosted application, String... arguments) throws IOException {
        List<String> line = new ArrayList<>(
                List.of("deploy", "--admin-address", "127.0.0.1:" + application.adminPort, application.name));
        line.addAll(List.of(arguments));
        return rig.scrimp(line.toArray(String[]::new))
                .environment("STATE_DIRECTORY", Objects.requireNonNull(states.get(application.adminPort)))
                .start();
    }

    private static void post(int adminPort, String target) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + adminPort + target))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> response = Operator.send(request);
        assertThat(response.statusCode()).as(response.body()).isIn(200, 202);
    }

    private void assertServes(Hosted application, String name) throws IOException {
        for (int port : listen) {
            assertThat(HttpClientConnection.get(port, application.host(), "/").body())
                    .isEqualTo(name);
        }
    }

    private void start(int port, String name) throws IOException {
        running.put(port, rig.closing(TestEndpoint.at(loopback(port), (request, in, out) -> {
            posts.addAndGet(request.headers().containsKey("content-length") ? 1 : 0);
            SessionHost.answer(name, request, in, out);
        })));
    }

    /** Cuts whatever is open, as a kill does. */
    private void stop(int port) throws Exception {
        running.remove(port).close();
    }

    private static InetSocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }
}
