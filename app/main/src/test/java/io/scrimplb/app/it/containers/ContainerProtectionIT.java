package io.scrimplb.app.it.containers;

import static io.scrimplb.testing.Patience.PATIENCE;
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
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Everyday changes to containers and files neither open a protected site nor leave a route closed. */
@Tag(Part.SCENARIOS)
class ContainerProtectionIT {
    private static final String HASH = "$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";
    private static final String PASSWORD = "scrimp.password=anna:" + HASH;
    private static final String DOMAIN = "scrimp.domains=a.test";
    private static final String PUBLIC = "scrimp.public=true";
    private static final String RULE = "traefik.http.routers.web.rule=Host(`a.test`)";
    private static final String LOGIN = "traefik.http.middlewares.login.basicauth.users=anna:" + HASH;
    private static final String FIRST = "127.0.0.2";
    private static final String SECOND = "127.0.0.3";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private ScriptedEngine engine;
    private Path apps;
    private int listenPort;
    private int port;

    /** The name of the container that has each address. */
    private final Map<String, String> occupants = new ConcurrentHashMap<>();

    @BeforeEach
    void startEngine() throws IOException {
        site = new Site(rig, directory);
        apps = Files.createDirectory(directory.resolve("apps.d"));
        listenPort = Ports.listen();
        port = RefusingAddress.portForLater();
        for (String host : List.of("127.0.0.1", FIRST, SECOND)) {
            rig.closing(TestEndpoint.at(
                    new InetSocketAddress(host, port),
                    (request, in, out) -> TestEndpoint.reply(out, occupants.getOrDefault(host, "host"))));
        }
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
    }

    @Test
    void aRenamedProjectStaysClosedUntilItHasThePasswordFromTheConsoleAgain() throws Exception {
        up("old", FIRST, DOMAIN);
        Site.Balancer balancer = watchingBalancer();
        protect(balancer, "old-web");
        awaitStatus("/", 401);

        engine.destroy("old");
        Waiting.until(
                "the deleted container is forgotten",
                () -> !balancer.admin()
                        .status()
                        .path("applications")
                        .findValuesAsText("name")
                        .contains("old-web"));
        up("new", FIRST, DOMAIN);

        awaitProblem(balancer, "scrimp reopen");
        assertThat(status("/")).isEqualTo(503);
        restart(balancer);
        assertThat(status("/")).isEqualTo(503);
        protect(balancer, "new-web");
        awaitStatus("/", 401);
    }

    @Test
    void aRenamedProjectWithoutThePasswordIsServedOnlyOnceItIsReopened() throws Exception {
        up("old", FIRST, DOMAIN, PASSWORD);
        Site.Balancer balancer = watchingBalancer();
        awaitStatus("/", 401);

        engine.destroy("old");
        up("new", FIRST, DOMAIN);
        awaitProblem(balancer, "scrimp reopen");
        assertThat(status("/")).isIn(401, 503);

        Scrimp reopen = rig.scrimp(
                        "reopen", "a.test", "--yes", "-c", balancer.file().toString())
                .run();
        assertThat(reopen.awaitExit()).as(reopen::report).isZero();
        Waiting.routed(listenPort, "a.test", "new");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {DOMAIN + " " + PASSWORD, RULE + " " + LOGIN + " traefik.http.routers.web.middlewares=login"})
    void addGivesALabelledContainerAnotherUser(String labels) throws Exception {
        up("shop", FIRST, labels.split(" "));
        Site.Balancer balancer = watchingBalancer();
        awaitStatus("/", 401);
        String name = balancer.admin().status().at("/applications/0/name").asText();

        Scrimp add = rig.scrimp(
                        "add", name, "--password", "bob", "-c", balancer.file().toString())
                .start();
        add.say("open sesame");

        assertThat(add.awaitExit()).as(add::report).isZero();
        assertThat(add.stdout()).contains("note: password now lists anna, bob");
        assertThat(status("/")).isEqualTo(401);
        assertThat(statusAs("bob:open sesame")).contains(" 200 ");
        assertThat(problems(balancer)).doesNotContain("password");
    }

    @Test
    void aBackendNamesTheCommandThatGivesItsContainerAnotherUser() throws Exception {
        up("shop", FIRST, DOMAIN, PASSWORD);
        Site.Balancer balancer = site.balancer(this::configure);
        Path backendFile = site.backendFile(config -> watchEngine(config.put("cluster-secret", Site.SECRET)
                .put("admin-address", "127.0.0.1:" + Ports.any())
                .putObject("backend-config")));
        rig.scrimp("backend", "-c", backendFile.toString()).start();
        awaitStatus("/", 401);

        Scrimp refused = rig.scrimp("add", "shop-web", "--password", "bob", "-c", backendFile.toString())
                .start();

        assertThat(refused.awaitExit()).isNotZero();
        String message = String.join(" ", refused.stderr());
        assertThat(message).endsWith("on a load balancer that serves it: scrimp add shop-web --password bob");
        String arguments = message.replaceFirst(".*: scrimp ", "") + " -c " + balancer.file();
        Scrimp add = rig.scrimp(arguments.split(" ")).start();
        add.say("open sesame");
        assertThat(add.awaitExit()).as(add::report).isZero();
        assertThat(statusAs("bob:open sesame")).contains(" 200 ");
    }

    private String statusAs(String login) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), listenPort)) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            String encoded = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
            socket.getOutputStream()
                    .write(("GET / HTTP/1.1\r\nHost: a.test\r\nAuthorization: Basic " + encoded + "\r\n\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readNBytes(13), StandardCharsets.UTF_8);
        }
    }

    @Test
    void addingDomainsToAContainerWithTraefiksPasswordIsRefused() throws Exception {
        String middleware = "traefik.http.routers.web.middlewares=login";
        up("shop", FIRST, RULE, LOGIN, middleware);
        Site.Balancer balancer = watchingBalancer();
        awaitStatus("/", 401);

        up("shop", FIRST, RULE, LOGIN, middleware, DOMAIN);
        awaitProblem(balancer, "traefik.http.routers.web.middlewares may restrict access");
        awaitStatus("/", 503);

        up("shop", FIRST, RULE, LOGIN, DOMAIN, PASSWORD);
        awaitStatus("/", 401);
        up("shop", FIRST, DOMAIN, PUBLIC);
        Waiting.routed(listenPort, "a.test", "shop");
    }

    @Test
    void deletingAProtectedRouterLeavesTheRestOfItsContainerServed() throws Exception {
        up(
                "shop",
                FIRST,
                RULE,
                LOGIN,
                "traefik.http.routers.admin.rule=Host(`a.test`) && PathPrefix(`/admin`)",
                "traefik.http.routers.admin.middlewares=login");
        watchingBalancer();
        awaitStatus("/admin.php", 401);

        up("shop", FIRST, RULE);

        awaitStatus("/admin.php", 503);
        awaitStatus("/", 200);
        assertThat(status("/admin.php")).isEqualTo(503);

        up("shop", FIRST, RULE, PUBLIC);
        awaitStatus("/admin.php", 200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "off", "on"})
    void aSavedAddressDoesNotLeadToTheContainerThatHasItAfterAReboot(String tunnel) throws Exception {
        String impatient = "scrimp.queue-timeout=1s";
        up("blog", FIRST, DOMAIN, impatient);
        up("vault", SECOND, "scrimp.domains=vault.test", PASSWORD);
        Site.Balancer balancer = site.balancer(this::configure);
        Path backendFile = site.backendFile(config -> watchEngine(config.put("cluster-secret", Site.SECRET)
                .putObject("backend-config")
                .put("tunnel", tunnel)));
        Scrimp backend = rig.scrimp("backend", "-c", backendFile.toString()).start();
        Waiting.routed(listenPort, "a.test", "blog");
        Waiting.until(
                "the backend is saved",
                () -> Files.readString(directory.resolve("state/cluster/backends.json"))
                        .contains("blog-web"));

        balancer.process().kill();
        backend.kill();
        move("blog", SECOND);
        move("vault", FIRST);
        restart(balancer);

        assertThat(status("/")).isEqualTo(503);
        rig.scrimp("backend", "-c", backendFile.toString()).start();
        awaitStatus("/", 200);
        assertThat(HttpClientConnection.get(listenPort, "a.test", "/").body()).isEqualTo("blog");
    }

    @Test
    void theAddressOfAStoppedVpnDoesNotLeadToTheContainerThatGetsIt() throws Exception {
        occupants.put(FIRST, "blog");
        engine.run(ScriptedEngine.container("vpn", FIRST, port));
        engine.run(ScriptedEngine.sharingNetwork(
                "blog", "vpn", port, DOMAIN, "scrimp.listen-port=" + listenPort, "scrimp.queue-timeout=1s"));
        Site.Balancer balancer = watchingBalancer();
        Waiting.routed(listenPort, "a.test", "blog");

        engine.state("vpn", "exited", "die");
        up("vault", FIRST, "scrimp.domains=vault.test", PASSWORD);
        Waiting.until(
                "the vault is known",
                () -> HttpClientConnection.get(listenPort, "vault.test", "/").status() == 401);

        assertThat(status("/")).isEqualTo(503);
        awaitProblem(balancer, "has lost the network of vpn");
        move("vpn", SECOND);
        occupants.put(SECOND, "blog");
        engine.start("vpn");
        engine.start("blog");
        Waiting.routed(listenPort, "a.test", "blog");
    }

    @Test
    void aMistypedFileLeavesNothingBehind() throws Exception {
        up("blog", FIRST, DOMAIN);
        Site.Balancer balancer = watchingBalancer();
        Path file = apps.resolve("typo.yaml");
        Site.replace(
                file,
                "{domains: a.test, paths: /admin, listen-port: %d, port: %d, filtres: []}".formatted(listenPort, port));
        awaitProblem(balancer, "filtres");
        awaitStatus("/admin", 503);

        Files.delete(file);

        awaitStatus("/admin", 200);
        Waiting.until("the problem has gone", () -> !problems(balancer).contains("typo"));
        restart(balancer);
        assertThat(status("/admin")).isEqualTo(200);
        assertThat(problems(balancer)).doesNotContain("typo", "/admin");
    }

    @Test
    void aFileProtectsTheConfiguredApplicationWithItsNameAndPort() throws Exception {
        Site.Balancer balancer = site.balancer(config -> {
            configure(config);
            config.withObject("/backend-config")
                    .putArray("applications")
                    .addObject()
                    .put("name", "blog")
                    .put("domains", "a.test")
                    .put("listen-port", listenPort)
                    .put("port", port);
        });
        Waiting.routed(listenPort, "a.test", "host");
        Path file = apps.resolve("blog.yaml");
        String keys = "domains: a.test\nlisten-port: %d\nport: %d\n".formatted(listenPort, port);

        Site.replace(file, keys + "filters: [{allow: 192.0.2.1}]");
        awaitStatus("/", 403);
        Site.replace(file, keys + "public: true");
        awaitStatus("/", 200);

        Scrimp deploy = rig.scrimp(
                        "deploy",
                        "blog",
                        "--to",
                        FIRST + ":" + port,
                        "-c",
                        balancer.file().toString())
                .run();
        assertThat(deploy.stderr()).anyMatch(line -> line.contains("keep only one of these definitions"));
    }

    /** Creates or re-creates the service {@code web} of a Compose project. */
    private void up(String project, String address, String... labels) {
        ObjectNode container = ScriptedEngine.container(project, address, port, labels);
        container
                .withObject("/Config/Labels")
                .put("com.docker.compose.project", project)
                .put("com.docker.compose.service", "web")
                .put("scrimp.listen-port", Integer.toString(listenPort));
        engine.destroy(project);
        occupants.put(address, project);
        engine.run(container);
    }

    private void move(String container, String address) {
        occupants.put(address, container);
        engine.change(
                container,
                json -> json.withObject("/NetworkSettings/Networks/bridge").put("IPAddress", address));
    }

    private void configure(ObjectNode config) {
        config.put("cluster-secret", Site.SECRET);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        config.putObject("backend-config").put("application-config-dir", apps.toString());
    }

    private void watchEngine(ObjectNode section) {
        section.putObject("docker")
                .put("socket", "unix:" + engine.socket())
                .put("labels", "traefik")
                .put("traefik-confirmed", true);
    }

    private Site.Balancer watchingBalancer() throws IOException {
        return site.balancer(config -> {
            configure(config);
            watchEngine(config.withObject("/load-balancer-config"));
        });
    }

    private void restart(Site.Balancer balancer) throws Exception {
        balancer.process().kill();
        balancer.process().awaitExit();
        site.again(balancer).process().awaitLog("load balancer ready");
    }

    /** Sets a password as the console does. */
    private static void protect(Site.Balancer balancer, String application) throws Exception {
        URI document = URI.create(
                "http://127.0.0.1:" + balancer.admin().port() + "/api/v1/config/applications/" + application);
        String override = "{\"filters\": [{\"auth\": {\"users\": {\"anna\": \"" + HASH + "\"}}}]}";
        HttpResponse<String> response = Operator.send(HttpRequest.newBuilder(document)
                .timeout(PATIENCE)
                .PUT(HttpRequest.BodyPublishers.ofString(override))
                .build());
        assertThat(response.statusCode()).as(response::body).isBetween(200, 299);
    }

    private int status(String path) throws IOException {
        return HttpClientConnection.get(listenPort, "a.test", path).status();
    }

    private void awaitStatus(String path, int expected) {
        Waiting.until(path + " answers " + expected, () -> status(path) == expected);
    }

    private static String problems(Site.Balancer balancer) throws IOException {
        return balancer.admin().status().path("problems").toString();
    }

    private static void awaitProblem(Site.Balancer balancer, String words) {
        Waiting.until("a problem says: " + words, () -> problems(balancer).contains(words));
    }
}
