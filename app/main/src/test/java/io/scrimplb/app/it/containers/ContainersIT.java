package io.scrimplb.app.it.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Endpoints with addresses of their own, from a file and from a scripted engine. All listen at the same port. */
class ContainersIT {

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private Site.Balancer balancer;
    private int listenPort;
    private int port;

    @BeforeEach
    void startBalancer() throws IOException {
        site = new Site(rig, directory);
        balancer = site.balancer(config -> config.put("cluster-secret", Site.SECRET)
                .putObject("load-balancer-config")
                .put("state-dir", state().toString()));
        listenPort = Ports.listen();
        port = RefusingAddress.portForLater();
    }

    /** Answers with its address, and with what the request says of its connection. */
    private TestEndpoint endpoint(String host) throws IOException {
        return rig.closing(TestEndpoint.at(
                new InetSocketAddress(host, port),
                (request, in, out) ->
                        TestEndpoint.reply(out, host + " " + request.headers().getOrDefault("connection", "kept"))));
    }

    private Path state() {
        return directory.resolve("state");
    }

    private void backend(Consumer<ObjectNode> settings, Optional<Path> state) throws Exception {
        Path file = site.backendFile(config ->
                settings.accept(config.put("cluster-secret", Site.SECRET).putObject("backend-config")));
        rig.closing(Backend.start(Site.load(file, Role.BACKEND), state));
    }

    private void awaitAnswers(String domain, String path, String... hosts) {
        Waiting.until(domain + path + " is answered by " + List.of(hosts), () -> {
            Set<String> seen = new HashSet<>();
            for (int i = 0; i < 20; i++) {
                seen.add(HttpClientConnection.get(listenPort, domain, path)
                        .body()
                        .split(" ", -1)[0]);
            }
            return seen.equals(Set.of(hosts));
        });
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theAddressesOfOneBackendAreServedInEveryWay() throws Exception {
        endpoint("127.0.0.1");
        endpoint("127.0.0.2");
        for (String mode : List.of("on", "auto", "off")) {
            backend(
                    config -> config.put("tunnel", mode)
                            .putArray("applications")
                            .addObject()
                            .put("name", mode)
                            .put("domains", mode + ".test")
                            .put("listen-port", listenPort)
                            .putArray("address")
                            .add("localhost:" + port)
                            .add("127.0.0.2:" + port),
                    Optional.empty());
        }

        for (String mode : List.of("auto", "off")) {
            Waiting.until(
                    mode + " is direct",
                    () -> balancer.admin().endpoints(mode).equals(List.of("127.0.0.1:" + port, "127.0.0.2:" + port)));
        }
        for (String mode : List.of("on", "auto", "off")) {
            awaitAnswers(mode + ".test", "/", "127.0.0.1", "127.0.0.2");
        }
        assertThat(awaitEndpoints("on", 2)).allMatch(address -> address.startsWith("[100:"));
        assertThat(balancer.admin().status().toString()).contains("\"name\":\"localhost:" + port);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theContainersOfABackendOnThisMachineAreReachedDirectlyAlsoWhileItRestarts() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        endpoint("127.0.0.2");
        engine.run(container("web", "127.0.0.2", port, "scrimp.domains=a.test", "scrimp.listen-port=" + listenPort));
        Path file = site.backendFile(config -> config.put("cluster-secret", Site.SECRET)
                .putObject("backend-config")
                .put("tunnel", "auto")
                .putObject("docker")
                .put("socket", "unix:" + engine.socket()));

        Backend first = rig.closing(Backend.start(Site.load(file, Role.BACKEND)));
        assertThat(awaitEndpoints("web", 1)).containsExactly("127.0.0.2:" + port);
        awaitAnswers("a.test", "/", "127.0.0.2");
        first.close();
        assertThat(post("/")).endsWith("127.0.0.2 close");
        rig.closing(Backend.start(Site.load(file, Role.BACKEND)));
        assertThat(post("/")).endsWith("127.0.0.2 close");

        Waiting.until(
                "the status shows one machine",
                () -> rig.scrimp("status").environment("STATE_DIRECTORY", state().toString()).run().stdout().stream()
                        .anyMatch(line -> line.contains("load balancer, backend")));
        assertThat(balancer.process().stderr()).noneMatch(line -> line.contains("is now reached directly"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aBackendUsesTraefiksLabelsAfterTheConfirmationAndFollowsASharedMiddleware() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        endpoint("127.0.0.2");
        String allow = "traefik.http.middlewares.lan.ipallowlist.sourcerange=";
        engine.run(container("traefik", "127.0.0.3", port, allow + "127.0.0.0/8"));
        engine.run(container(
                "web",
                "127.0.0.2",
                port,
                "traefik.http.routers.web.rule=Host(`a.test`)",
                "traefik.http.routers.web.middlewares=lan",
                "scrimp.listen-port=" + listenPort));
        backend(
                config -> config.putObject("docker")
                        .put("socket", "unix:" + engine.socket())
                        .put("labels", "traefik"),
                Optional.of(state()));

        assertThat(state().resolve("cluster/traefik-labels.txt")).doesNotExist();
        Scrimp asked = rig.scrimp("confirm")
                .environment("STATE_DIRECTORY", state().toString())
                .run();
        assertThat(asked.stdout()).as(asked::report).contains("  web: a.test/ (only from 127.0.0.0/8)");
        assertThat(asked.awaitExit()).isNotZero();
        rig.scrimp("confirm", "--yes")
                .environment("STATE_DIRECTORY", state().toString())
                .run();
        awaitAnswers("a.test", "/", "127.0.0.2");
        Waiting.until(
                "the confirmation has an event",
                () -> balancer.admin().get("/api/v1/events").body().contains("confirmed the use of Traefik's labels"));

        engine.destroy("traefik");
        Waiting.until(
                "the site is closed",
                () -> HttpClientConnection.get(listenPort, "a.test", "/").status() == 503);
        engine.run(container("traefik", "127.0.0.3", port, allow + "10.0.0.0/8"));
        Waiting.until(
                "the new list applies",
                () -> HttpClientConnection.get(listenPort, "a.test", "/").status() == 403);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anOpenTraefikRouterNeverServesTheRequestsOfAProtectedOne() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        endpoint("127.0.0.2");
        // This container competes for the name of the application for /private/.
        engine.run(container(
                        "site-private",
                        "127.0.0.2",
                        port,
                        "scrimp.domains=other.test",
                        "scrimp.listen-port=" + listenPort)
                .put("Created", "2001-01-01T00:00:00Z"));
        engine.run(container(
                "site",
                "127.0.0.2",
                port,
                "traefik.http.routers.open.rule=Host(`site.test`)",
                "traefik.http.routers.admin.rule=Host(`site.test`) && PathPrefix(`/admin`)",
                "traefik.http.routers.admin.middlewares=login",
                "traefik.http.routers.private.rule=Host(`site.test`) && PathPrefix(`/private/`)",
                "traefik.http.routers.private.middlewares=lan",
                "traefik.http.middlewares.login.basicauth.users=anna:$apr1$aQtSzx/x$lCXTKGbGLrLnNI3tm1qaA/",
                "traefik.http.middlewares.login.basicauth.headerField=X-User",
                "traefik.http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8",
                "scrimp.listen-port=" + listenPort));
        backend(
                config -> config.putObject("docker")
                        .put("socket", "unix:" + engine.socket())
                        .put("labels", "traefik")
                        .put("traefik-confirmed", true),
                Optional.of(state()));

        awaitAnswers("site.test", "/admi", "127.0.0.2");
        for (String path : List.of("/admin", "/admin.php", "/administrator/a", "/%61dmin.php", "/a/../admin.php")) {
            assertThat(HttpClientConnection.get(listenPort, "site.test", path).status())
                    .as(path)
                    .isIn(400, 401);
        }
        assertThat(HttpClientConnection.get(listenPort, "site.test", "/private/a")
                        .status())
                .isEqualTo(403);
    }

    @Test
    @Tag(Part.SLOW)
    void containersComeAndGoBehindATunnel() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        String[] web = {"scrimp.name=web", "scrimp.domains=a.test", "scrimp.listen-port=" + listenPort};
        String[] admin = {"scrimp.name=admin", "scrimp.paths=/admin", web[1], web[2], "scrimp.queue-timeout=1m"};
        endpoint("127.0.0.1");
        TestEndpoint second = endpoint("127.0.0.2");
        endpoint("127.0.0.3");
        endpoint("127.0.0.4");
        engine.run(container("web-1", "127.0.0.1", port, web));
        engine.run(container("admin", "127.0.0.3", port, admin));
        backend(
                config -> config.put("tunnel", "on").putObject("docker").put("socket", "unix:" + engine.socket()),
                Optional.of(state()));
        awaitAnswers("a.test", "/", "127.0.0.1");
        awaitAnswers("a.test", "/admin", "127.0.0.3");
        List<String> first = awaitEndpoints("web", 1);

        engine.run(container("web-2", "127.0.0.2", port, web));
        awaitAnswers("a.test", "/", "127.0.0.1", "127.0.0.2");
        assertThat(awaitEndpoints("web", 2)).containsAll(first);

        // It has got its signal, and the engine has not said so yet. No POST has a kept connection to lose.
        second.close();
        for (int i = 0; i < 10; i++) {
            assertThat(post("/")).endsWith("127.0.0.1 close");
        }

        engine.run(container("typo", "127.0.0.4", port, "scrimp.domians=b.test"));
        engine.destroy("admin");
        assertThat(awaitEndpoints("admin", 0)).isEmpty();
        FutureTask<String> waiting = new FutureTask<>(() -> post("/admin"));
        new Thread(waiting, "client").start();
        Waiting.until(
                "the request waits",
                () -> waiting.isDone() || balancer.admin().status().toString().contains("\"waiting\":1"));
        engine.run(container("admin-next", "127.0.0.4", port, admin));
        assertThat(waiting.get()).endsWith("127.0.0.4 close");

        Waiting.until(
                "the load balancer knows of the label",
                () -> balancer.admin().status().path("problems").toString().contains("scrimp.domians"));
        Scrimp status = rig.scrimp("status")
                .environment("STATE_DIRECTORY", state().toString())
                .run();
        assertThat(status.stdout()).anyMatch(line -> line.contains("container typo scrimp.domians: unknown key"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anOlderContainerThatIsRestartedServesOnlyAfterTheCommandThatTheStatusNames() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        String[] open = {
            "com.docker.compose.project=shop",
            "com.docker.compose.service=web",
            "scrimp.domains=a.test",
            "scrimp.listen-port=" + listenPort
        };
        ObjectNode older = container("older", "127.0.0.1", port, open).put("Created", "2020-01-01T00:00:00Z");
        ObjectNode newer = container("newer", "127.0.0.2", port, open);
        newer.withObject("/Config/Labels").put("scrimp.filters.0.allow", "127.0.0.0/8");
        endpoint("127.0.0.1");
        endpoint("127.0.0.2");
        engine.run(older);
        engine.run(newer);
        backend(
                config -> config.put("tunnel", "on").putObject("docker").put("socket", "unix:" + engine.socket()),
                Optional.of(state()));
        awaitAnswers("a.test", "/", "127.0.0.2");

        engine.state("older", "exited", "die");
        Waiting.until("the older container has gone", () -> !problems().contains("is left out"));
        engine.state("newer", "exited", "die");
        awaitEndpoints("shop-web", 0);
        engine.start("older");

        Waiting.until(
                "the load balancer has decided about the older container",
                () -> problems().contains("scrimp reopen")
                        || !balancer.admin().endpoints("shop-web").isEmpty());
        assertThat(balancer.admin().endpoints("shop-web")).isEmpty();

        String url = "http://a.test:" + listenPort + "/";
        assertThat(problems()).contains("scrimp reopen " + url);
        Scrimp remove = rig.scrimp("reopen", url, "--yes")
                .environment("STATE_DIRECTORY", state().toString())
                .run();
        assertThat(remove.awaitExit()).as(remove::report).isZero();
        assertThat(remove.stdout()).noneMatch(line -> line.contains("removed shop-web") || line.contains("delete"));
        awaitAnswers("a.test", "/", "127.0.0.1");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anOlderServiceThatIsRestartedDoesNotStopTheProtectedOneThatHasReplacedIt() throws Exception {
        ScriptedEngine engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        String[] open = {"scrimp.name=site", "scrimp.domains=a.test", "scrimp.listen-port=" + listenPort};
        ObjectNode green = container("green", "127.0.0.2", port, open);
        green.withObject("/Config/Labels").put("scrimp.filters.0.allow", "127.0.0.0/8");
        endpoint("127.0.0.1");
        endpoint("127.0.0.2");
        engine.run(container("blue", "127.0.0.1", port, open).put("Created", "2020-01-01T00:00:00Z"));
        backend(
                config -> config.put("tunnel", "on").putObject("docker").put("socket", "unix:" + engine.socket()),
                Optional.of(state()));
        awaitAnswers("a.test", "/", "127.0.0.1");
        engine.run(green);
        awaitAnswers("a.test", "/", "127.0.0.2");
        engine.state("blue", "exited", "die");
        Waiting.until("blue has stopped", () -> !problems().contains("blue"));
        awaitAnswers("a.test", "/", "127.0.0.2");

        engine.start("blue");

        Waiting.until("blue has been refused", () -> problems().contains("blue"));
        assertThat(HttpClientConnection.get(listenPort, "a.test", "/").body()).startsWith("127.0.0.2");
    }

    private String problems() throws IOException {
        return balancer.admin().status().path("problems").toString();
    }

    /** The status changes after the routes, so an answer may have been quicker. */
    private List<String> awaitEndpoints(String application, int count) throws IOException {
        Waiting.until(
                application + " has " + count + " endpoints",
                () -> balancer.admin().endpoints(application).size() == count);
        return balancer.admin().endpoints(application);
    }

    private String post(String path) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), listenPort)) {
            socket.getOutputStream()
                    .write(("POST " + path
                                    + " HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
