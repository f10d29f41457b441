package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.hosting.api.LocalApplicationResources;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code scrimp add}, {@code remove} and {@code reload}, with a load balancer and a backend in this JVM. */
@Tag(Part.SLOW)
class ApplicationCommandsTest {
    private static final String HTTPS_NOTE =
            "to serve local names over HTTPS as well, run 'scrimp certs ca' on a load balancer";

    private static final String DOCUMENT = "{\"address\": \"127.0.0.1:1\", \"domains\": \"b.test\"}";
    private static final String LEFTOVERS =
            "{\"remove-filters\": [\"auth\"], \"maintenance\": {}, \"allow\": [\"192.0.2.0/24\"]}";
    private static final String TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final int port = RefusingAddress.portForLater();
    private List<ApplicationFlag> flags = List.of();
    private Path file;
    private Path apps;
    private LoadBalancer balancer;
    private int site;
    private int wiki;

    @BeforeEach
    void start() throws Exception {
        site = application("site");
        wiki = application("wiki");
        file = directory.resolve("lb.yaml");
        apps = Files.createDirectory(directory.resolve("apps.d"));
        configure("");
        startBalancer();
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    /** Such a token may change the cluster, but does not show that its holder owns the machine. */
    private AdminClient restartAndAskWithAnOperatorsToken() throws Exception {
        ClusterSecret secret = ClusterSecret.generate();
        balancer.close();
        configure("cluster-secret: " + secret.reveal());
        startBalancer();
        String token = ApiTokenKey.of(secret)
                .sign(new ApiToken(
                        "alice", Access.OPERATE, Claims.UNLIMITED, Instant.now().plusSeconds(3_600)));
        return AdminClient.named(
                new HostPort("127.0.0.1", balancer.adminAddress().orElseThrow().getPort()), Optional.of(token));
    }

    private void configure(String more) throws IOException {
        Files.writeString(file, """
                bind-address: 127.0.0.1
                port: 0
                admin-address: 127.0.0.1:0
                load-balancer-config: {state-dir: %s, allowed-listen-ports: [%d]}
                backend-config:
                  application-config-dir: %s
                  applications:
                    - {name: site, port: %d, domains: a.test}
                %s""".formatted(directory.resolve("state"), port, apps, site, more));
    }

    private void startBalancer() throws Exception {
        balancer = LoadBalancer.start(
                load(file, Role.LOAD_BALANCER), new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
        running.push(balancer);
        await().until(() -> balancer.notReady().isEmpty());
    }

    private Backend backend(String settings) throws Exception {
        Files.writeString(directory.resolve("backend.yaml"), """
                {bind-address: 127.0.0.1, port: 0, admin-address: "127.0.0.1:0", admin-token: %s, provider: manual,
                 provider-config: {addresses: "127.0.0.1:%d"}, backend-config: {%s}}""".formatted(
                        TOKEN, balancer.clusterAddress().getPort(), settings));
        Backend backend = Backend.start(
                load(directory.resolve("backend.yaml"), Role.BACKEND), Optional.of(directory.resolve("backend")));
        running.push(backend);
        return backend;
    }

    @Test
    void anAddedApplicationIsServedAtOnceAndAfterARestartUntilItIsRemoved() throws Exception {
        String url = "http://a.test:" + port + "/wiki";
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki"))
                .startsWith("0 wiki is served at " + url + "\n")
                .endsWith("\nnote: " + HTTPS_NOTE);
        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki")).startsWith("0 ");

        balancer.close();
        startBalancer();
        assertThat(get("/wiki")).isEqualTo("wiki");

        assertThat(scrimp("remove", "wiki")).isEqualTo("0 removed wiki");
        await().until(() -> get("/wiki").equals("site"));
        // The status changes after the routes.
        await().until(() -> balancer.status().registry().applications().size() == 1);
        assertThat(balancer.status().registry().members()).hasSize(1);
        assertThat(scrimp("remove", "wiki")).startsWith("1 ").contains("has no application wiki");
    }

    @Test
    void addDoesNotCallAnApplicationServedWhileItsTargetDoesNotAnswer() throws IOException {
        Path stale = directory.resolve("stale");
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(stale))
                .close();
        for (String target : List.of("1", "127.0.0.1:2", "unix:" + stale, "unix:" + directory.resolve("socket"))) {
            assertThat(scrimp("add", "wiki=" + target + ",wiki.localhost"))
                    .startsWith("0 wiki is saved for http://wiki.localhost")
                    .contains("needs attention", "Hint: Start");
        }
        assertThat(scrimp("add", "wiki=" + wiki)).startsWith("0 wiki is served at ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3000", "3000/https", "10.0.0.7:3000", "http://nas.lan", "./site", "unix:/run/x.sock"})
    void aTargetAfterTheDomainGetsTheRightForm(String target) {
        String right = "write x=" + target + ",x.example.com";
        assertThat(scrimp("add", "x=x.example.com," + target)).startsWith("2 ").endsWith(right);
        assertThat(scrimp("lb", "--app", "x=x.example.com," + target))
                .startsWith("2 ")
                .contains(right);
    }

    @Test
    void addNamesWhatItReplacesAndOnlyReopenOpensAProtectedPath() throws Exception {
        assertThat(scrimp("add", "wiki=" + wiki + ",b.test"))
                .startsWith("0 wiki is served at http://b.test:" + port + "/\n")
                .endsWith("\nnote: " + HTTPS_NOTE);
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/admin"))
                .startsWith("0 ")
                .contains("it replaces wiki=" + wiki + ",b.test");
        assertThat(get("/admin")).isEqualTo("wiki");

        AdminClient admin = AdminClient.named(
                new HostPort("127.0.0.1", balancer.adminAddress().orElseThrow().getPort()), Optional.empty());
        assertThat(admin.get(LocalApplicationResources.PATH, PATIENCE).json().findValuesAsText("application"))
                .containsExactly("site=" + site + ",a.test", "wiki=" + wiki + ",a.test/admin");
        assertThat(admin.send(
                                "PATCH",
                                "/api/v1/config/applications/wiki",
                                "{\"filters\": [{\"allow\": \"192.0.2.0/24\"}]}",
                                PATIENCE)
                        .ok())
                .isTrue();
        await().until(() -> !get("/admin").equals("wiki"));

        assertThat(scrimp("remove", "wiki")).startsWith("0 ").contains("scrimp reopen");
        assertThat(get("/admin")).isNotIn("wiki", "site");
        assertThat(scrimp("reopen", "a.test", "--yes")).startsWith("0 ");
        await().until(() -> get("/admin").equals("site"));
    }

    @Test
    void theCommandConsolePrintsALinkToTheAdminAddressAndTheTunnelForIt() throws Exception {
        assertThat(scrimp("console")).contains("does not log you in").doesNotContain("#");
        balancer.close();
        configure("cluster-secret: " + ClusterSecret.generate().reveal());
        startBalancer();

        int admin = balancer.adminAddress().orElseThrow().getPort();
        assertThat(scrimp("console", "--role", "viewer"))
                .startsWith("0 http://127.0.0.1:" + admin + "/#/login/")
                .contains("ssh -L " + admin + ":127.0.0.1:" + admin + " ");
        assertThat(scrimp("console", "--json")).contains("\"role\" : \"operator\"");
        assertThat(scrimp("token", "list")).containsPattern("console +link +viewer");
        assertThat(scrimp("console", "--role", "announcer")).startsWith("2 ");
    }

    @Test
    void whatIsInTheWayIsNamedAndNothingIsSaved() throws Exception {
        Files.writeString(
                apps.resolve("blog.scrimp.yaml"), "{name: blog, port: " + wiki + ", domains: a.test, paths: /blog}");
        await().until(() -> get("/blog").equals("wiki"));

        assertThat(scrimp("add", "site=" + wiki + ",b.test")).startsWith("1 ").contains("lb.yaml:8");
        assertThat(scrimp("add", "other=" + wiki + ",a.test"))
                .startsWith("1 ")
                .contains("set up for a.test:", "/, but application site takes precedence");
        assertThat(scrimp("add", "other=" + wiki + ",b.test@8"))
                .startsWith("1 ")
                .contains("allowed-listen-ports");
        assertThat(scrimp("add", "other=" + directory + ",b.test"))
                .startsWith("1 ")
                .contains("would expose the state directory");
        assertThat(scrimp("add", "other=x")).startsWith("2 ");
        assertThat(scrimp("remove", "site")).startsWith("1 ").contains("lb.yaml:8");

        assertThat(apps.toFile().list()).containsExactly("blog.scrimp.yaml");
        assertThat(directory.resolve("state/cluster/apps.d")).doesNotExist();

        assertThat(restartAndAskWithAnOperatorsToken()
                        .send("POST", LocalApplicationResources.PATH, "{\"application\": \"other=22\"}", PATIENCE)
                        .status())
                .isEqualTo(403);
    }

    @Test
    void aHeaderForAllResponsesDoesNotJoinAFilterForSomeStatuses() throws Exception {
        Path blog = Files.writeString(apps.resolve("blog.yaml"), """
                port: %d
                domains: a.test
                paths: /blog
                filters:
                  - headers: {response: {status: 2xx, set: {A: b}}}
                """.formatted(site));
        await().until(() -> scrimp("show").contains("blog"));

        assertThat(scrimp("add", "blog", "--header", "X-Frame-Options: DENY")).startsWith("0 ");

        assertThat(blog).content().contains("{status: 2xx, set: {A: b}}", "DENY");
    }

    @Test
    void addAndRemoveChangeOnlyTheirOwnPartOfAFile() throws Exception {
        Path both = Files.writeString(apps.resolve("both.yaml"), """
                # Two applications.
                - name: blog
                  application-port: %1$d # For now.
                  domain: a.test
                  paths: /blog
                  filters:
                    # Only this machine.
                    - allow: 127.0.0.1
                - {name: wiki, port: %1$d, domains: a.test, paths: /wiki}
                """.formatted(site));
        await().until(() -> scrimp("show").contains("wiki"));

        assertThat(scrimp("add", "blog=" + wiki, "--header", "X-Frame-Options: DENY"))
                .startsWith("0 ");
        assertThat(get("/blog")).isEqualTo("wiki");
        assertThat(scrimp("remove", "wiki")).startsWith("0 ");

        assertThat(both).hasContent("""
                # Two applications.
                - name: blog
                  application-port: %d # For now.
                  domain: a.test
                  paths: /blog
                  filters:
                    # Only this machine.
                    - allow: 127.0.0.1
                  header: "X-Frame-Options: DENY"
                """.formatted(wiki));
    }

    @Test
    void theOrderOfTheOptionsMakesNoDifference() throws Exception {
        List<String> options =
                List.of("--allow=127.0.0.1", "--header=A: b", "--redirect=example.com", "--strip-prefix");
        assertThat(scrimp("add", "forward=" + wiki + ",forward.test/a")).startsWith("0 ");
        assertThat(scrimp("add", "reverse=" + wiki + ",reverse.test/a")).startsWith("0 ");

        for (int i = 0; i < options.size(); i++) {
            assertThat(scrimp("add", "forward", options.get(i))).startsWith("0 ");
            assertThat(scrimp("add", "reverse", options.get(options.size() - 1 - i)))
                    .startsWith("0 ");
        }

        assertThat(Files.readAllLines(apps.resolve("reverse.yaml")))
                .containsExactlyInAnyOrderElementsOf(Files.readString(apps.resolve("forward.yaml"))
                        .replace("forward", "reverse")
                        .lines()
                        .toList());
    }

    @Test
    void onlyClientsWhoMayUseAnApplicationSeeItsMaintenancePage() throws Exception {
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki", "--allow", "127.0.0.1"))
                .startsWith("0 ");
        await().until(() ->
                scrimp("maintenance", "wiki", "on", "--message", "Back soon").startsWith("0 "));
        await().until(() -> get("/wiki").contains("Back soon"));

        assertThat(scrimp("add", "wiki", "--unset", "allow", "--allow", "192.0.2.1"))
                .startsWith("0 ");

        assertThat(get("/wiki")).doesNotContain("Back soon").isNotEqualTo("wiki");
    }

    private ScriptedEngine restartWithContainer(String applications) throws Exception {
        ScriptedEngine engine = new ScriptedEngine(directory);
        running.push(engine);
        engine.run(ScriptedEngine.container("wiki-1", "127.0.0.1", wiki));
        engine.listen();
        balancer.close();
        configure(applications + "\ndocker: {socket: '" + engine.socket() + "'}");
        startBalancer();
        return engine;
    }

    @Test
    void aNamedContainerIsDeployedAndItsApplicationIsEditedWhileItIsDown() throws Exception {
        ScriptedEngine engine = restartWithContainer("");
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki", "--container", "wiki-1"))
                .startsWith("0 ");
        assertThat(scrimp("deploy", "wiki")).startsWith("0 ");
        assertThat(engine.requests()).contains("POST /containers/wiki-1/restart");
        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(put("wiki", "{\"text\": \"{container: db, port: 1, sleep-after: 1s}\"}")
                        .text())
                .contains("cannot stop a container");

        engine.destroy("wiki-1");
        await().until(() -> scrimp("status").contains("container wiki-1"));
        String output = scrimp("add", "wiki", "--allow", "127.0.0.1");
        assertThat(output).contains("503 until the container wiki-1");
        assertThat(apps.resolve("wiki.yaml")).content().contains("allow");
    }

    @Test
    void aContainerWithoutLabelsIsTheTargetUntilAnAddressReplacesIt() throws Exception {
        restartWithContainer("");

        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki", "--container", "wiki-1"))
                .startsWith("0 ");
        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(scrimp("show", "wiki")).contains("wiki-1:" + wiki).doesNotContain("always-reuse");
        assertThat(put("wiki", "{\"text\": \"container: wiki-1\"}").text()).contains("requires 'port'");

        assertThat(scrimp("add", "wiki=127.0.0.1:" + wiki)).startsWith("0 ");
        assertThat(apps.resolve("wiki.yaml")).content().doesNotContain("container");
    }

    @ParameterizedTest
    @ValueSource(strings = {"dist", "dist,f.test", "dist/v1.2", "dist@8080"})
    void aBareWordIsNotTakenForADomain(String rest) {
        assertThat(scrimp("add", "f=" + rest)).startsWith("2 ").contains("./dist", "dist:PORT", "--container dist");
        assertThat(ApplicationFlag.parseChange("f=" + rest.replace("dist", "localhost"))
                        .domains())
                .contains("localhost");
    }

    @Test
    void listsGrowUnlessTheyAreUnset() throws Exception {
        scrimp("add", "wiki=" + wiki + ",a.test/wiki", "--allow=127.0.0.1", "--header=A: b");

        assertThat(scrimp("add", "wiki", "--allow=fd00::/8", "--header=Set-Cookie: key=hunter2"))
                .contains("allow now lists 127.0.0.1, fd00::/8", "header now lists A, Set-Cookie");
        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(scrimp("show", "wiki")).contains("A: b").doesNotContain("hunter2");
        assertThat(scrimp("add", "wiki", "--unset=allow", "--allow=::1")).endsWith("allow now lists ::1");
    }

    @Test
    void showListsHowTheApplicationIsConnectedTo() throws Exception {
        Files.writeString(apps.resolve("nas.yaml"), """
                domains: nas.test
                address: https://127.0.0.1:%d
                backend-tls: {insecure: true}
                proxy-protocol: v2
                """.formatted(wiki));
        await().until(() -> scrimp("show", "nas", "--all").contains("first-byte"));

        assertThat(scrimp("show", "nas"))
                .contains("protocol = https", "backend-tls.insecure = true", "proxy-protocol = v2")
                .doesNotContain("backend-tls.ca", "hsts");
    }

    @Test
    void showAnswersAMistakeInAFileWithTheRightForm() throws Exception {
        for (var mistake : Map.of(
                        "domains: *.i.test",
                        "in quotes",
                        "domains: a.test, b.test",
                        "[a.example.com, b.example.com]",
                        "domains: k.test/api",
                        "'paths'",
                        "address: /some/dir",
                        "files: {dir: /some/dir}")
                .entrySet()) {
            Files.writeString(apps.resolve("d.yaml"), mistake.getKey());

            assertThat(scrimp("show", "d")).startsWith("3 ").contains("d.yaml:1", mistake.getValue());
        }
    }

    @Test
    void reloadOmitsTheKeysBelowOneThatItNames() throws Exception {
        configure("docker: {middlewares: {lan: [{allow: private}]}}");

        assertThat(scrimp("reload")).contains("need a restart: docker\n");
    }

    @Test
    void theHintForADrainedApplicationHasWholeCommands() throws Exception {
        backend("applications: [{name: far, port: " + wiki + ", domains: a.test, paths: /far}]");
        await().until(() -> scrimp("drain", "far").startsWith("0 "));

        String status = await().until(() -> scrimp("status", "far"), text -> text.contains("--undo"));

        assertThat(status).contains("'scrimp maintenance far on'");
        String command = status.replaceFirst("(?s).*'scrimp (drain far --undo --backend [^']+)'.*", "$1");
        assertThat(scrimp(command.split(" "))).startsWith("0 ");
        await().until(() -> get("/far").equals("wiki"));

        // The status follows a moment later, and until then still shows the first hint.
        await().until(() -> scrimp("status", "far"), text -> !text.contains("--undo"));
        String machine = command.substring(command.lastIndexOf(' ') + 1);
        assertThat(scrimp("drain", "--backend", machine)).startsWith("0 ");
        status = await().until(() -> scrimp("status", "far"), text -> text.contains("--undo"));
        command = status.replaceFirst("(?s).*?'scrimp (drain [^']+)'.*", "$1");
        assertThat(scrimp(command.split(" "))).startsWith("0 ");
        await().until(() -> get("/far").equals("wiki"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aContainerThatTheConfigurationFileNamesSleepsAndWakes() throws Exception {
        ScriptedEngine engine = restartWithContainer("    - {name: wiki, container: wiki-1, port: " + wiki
                + ", domains: a.test, paths: /wiki, sleep-after: 1s}");
        await().until(() -> engine.requests().contains("POST /containers/wiki-1/stop"));

        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(engine.requests()).contains("POST /containers/wiki-1/start");
    }

    @Test
    void aRedirectSaysWhatItReplacesAndHowToUndoThat() throws Exception {
        String undo = "scrimp add wiki --unset redirect";
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki")).doesNotContain("redirect");

        assertThat(scrimp("add", "wiki", "--redirect", "https://example.com")).contains("gets no requests", undo);
        assertThat(scrimp("add", "wiki", "--redirect", "https://example.org"))
                .contains("it replaces the redirect to https://example.com");
        assertThat(scrimp("add", "wiki=" + wiki)).contains(undo);

        assertThat(scrimp("add", "wiki", "--unset", "redirect"))
                .startsWith("0 ")
                .doesNotContain(undo);
        assertThat(get("/wiki")).isEqualTo("wiki");
    }

    @Test
    void aRedirectDoesNotReplaceTheApplicationOfAnotherMachine() throws Exception {
        Path theirs = Files.createDirectory(directory.resolve("theirs"));
        Files.writeString(theirs.resolve("wiki.yaml"), "{port: " + wiki + ", domains: a.test, paths: /wiki}");
        backend("application-config-dir: " + theirs);
        await().until(() -> get("/wiki").equals("wiki"));

        assertThat(scrimp("add", "wiki=a.test/wiki", "--redirect", "https://example.com"))
                .startsWith("1 ")
                .contains("wiki already serves");
        assertThat(get("/wiki")).isEqualTo("wiki");
    }

    @Test
    void aTargetTakesThePlaceOfARedirect() throws Exception {
        assertThat(scrimp("add", "wiki=a.test/wiki", "--redirect", "https://example.com"))
                .startsWith("0 ");

        assertThat(scrimp("add", "wiki=" + wiki)).startsWith("0 ");

        assertThat(get("/wiki")).isEqualTo("wiki");
    }

    @Test
    void aChangeThatIsInvalidOrOutdatedLeavesTheFileAsItIs() throws Exception {
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki")).startsWith("0 ");
        String text = Files.readString(apps.resolve("wiki.yaml"));

        assertThat(scrimp("add", "wiki", "--allow", "nonsense"))
                .startsWith("1 ")
                .contains("wiki was not changed", "nonsense");
        assertThat(scrimp("add", "wiki", "--spa")).startsWith("2 ").contains("need a directory");
        assertThat(put("wiki", "{\"text\": \"{name: other, port: 1}\"}").text()).contains("no longer define wiki");
        assertThat(put("wiki", "{\"text\": \"{port: 1}\", \"revision\": \"old\"}")
                        .status())
                .isEqualTo(412);
        assertThat(put("wiki", "{\"text\": \"[{port: 1}, {name: site, port: 2}]\"}")
                        .text())
                .contains("lb.yaml");

        assertThat(apps.resolve("wiki.yaml")).hasContent(text);
        assertThat(get("/wiki")).isEqualTo("wiki");
    }

    /** Sends the request with the admin-token, which the console's operators are equal to. */
    private AdminClient.Reply put(String name, String body) throws Exception {
        return withAdminToken().send("PUT", LocalApplicationResources.PATH + "/" + name, body, PATIENCE);
    }

    private AdminClient withAdminToken() throws Exception {
        if (!Files.readString(file).contains(TOKEN)) {
            balancer.close();
            Files.writeString(
                    file,
                    Files.readString(file)
                                    .replace(
                                            "  applications:",
                                            "  allowed-dirs: [%s]\n  allowed-units: [a.service]\n  applications:"
                                                    .formatted(directory.resolve("www")))
                            + "\nadmin-token: " + TOKEN);
            startBalancer();
        }
        return AdminClient.named(
                new HostPort("127.0.0.1", balancer.adminAddress().orElseThrow().getPort()), Optional.of(TOKEN));
    }

    @Test
    void theApiChangesAFileButNeverItsDirectorySocketOrUnit() throws Exception {
        assumeModules(FILES);
        Path www = Files.createDirectories(directory.resolve("www/a")).getParent();
        assertThat(scrimp("add", "pages=" + www.resolve("a") + ",b.test")).startsWith("0 ");
        assertThat(scrimp("add", "wiki=" + wiki + ",c.test")).startsWith("0 ");
        String request = "{\"text\": \"{domains: d.test, %s}\"}";

        for (String target : List.of(
                "files: " + www,
                "files: {dir: " + www + "/a, listing: true}",
                "files: {dir: " + www + "/a, php: 'unix:" + www + "/s'}",
                "address: 'unix:" + www + "/s'",
                "port: 1, sleep-after: 1h, unit: a.service")) {
            assertThat(put("pages", request.formatted(target)).status())
                    .as(target)
                    .isEqualTo(403);
            assertThat(put("wiki", request.formatted(target)).status())
                    .as(target)
                    .isEqualTo(403);
        }
        assertThat(put("pages", request.formatted("files: " + www + "/a")).text())
                .contains("http://d.test");
    }

    @Test
    void addExtendsAllowedDirsAndTheOwnerOfTheSiteCannotLinkOutOfThem() throws Exception {
        assumeModules(FILES);
        Path root = siteWithPage("opt/public", "page");
        Path secret = siteWithPage("secret", "token");

        assertThat(scrimp("add", "pages=" + root + ",a.test/pages"))
                .startsWith("0 ")
                .contains(root + " was added to allowed-dirs");

        assertThat(apps.resolve("pages.yaml")).exists();
        assertThat(get("/pages/")).isEqualTo("page");
        assertThat(scrimp("config", "validate")).startsWith("0 ");
        Files.move(root, root.resolveSibling("old"));
        Files.createSymbolicLink(root, secret);
        assertThat(await().until(() -> get("/pages/"), text -> !text.equals("page")))
                .doesNotContain("token");
        balancer.close();
        startBalancer();
        assertThat(get("/pages/")).doesNotContain("token");
        assertThat(scrimp("add", "other=" + root + ",b.test")).startsWith("1 ").contains("allowed-dirs");
    }

    @Test
    void aSiteThatIsAddedThroughALinkFollowsItToTheNextRelease() throws Exception {
        assumeModules(FILES);
        Path current =
                Files.createSymbolicLink(directory.resolve("shop/current"), siteWithPage("shop/releases/1", "one"));
        assertThat(scrimp("add", "pages=" + current + ",a.test/pages")).startsWith("0 ");

        Files.delete(current);
        Files.createSymbolicLink(current, siteWithPage("shop/releases/2", "two"));

        await().until(() -> get("/pages/").equals("two"));
    }

    @Test
    void neitherAnUpgradeNorAddAllowsTheTargetOfALinkThatLeavesItsDirectory() throws Exception {
        assumeModules(FILES);
        balancer.close();
        Path home = Files.createDirectory(directory.resolve("home"));
        Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
        Path link = Files.createSymbolicLink(home.resolve("public"), siteWithPage("secret", "token"));
        Path indirect = Files.createSymbolicLink(home.resolve("current"), Path.of("public"));
        Path former = Files.createDirectory(directory.resolve("state/cluster/apps.d"));
        Files.writeString(former.resolve("pages.yaml"), "{domains: a.test, paths: /pages, files: " + link + "}");
        Files.writeString(former.resolveSibling("added-files.json"), "{}");
        new StateUpgrade(directory.resolve("state"), Role.LOAD_BALANCER).run();
        startBalancer();

        assertThat(get("/pages/")).doesNotContain("token");
        for (Path named : List.of(link, link.resolve("pages"), indirect)) {
            assertThat(scrimp("add", "other=" + named + ",b.test"))
                    .startsWith("1 ")
                    .contains("name the real path");
        }
    }

    @Test
    void aSingleFileIsAllowedWithoutItsDirectory() throws Exception {
        assumeModules(FILES);
        Path page = Files.writeString(directory.resolve("page.html"), "page");

        assertThat(scrimp("add", "pages=" + page + ",a.test/pages")).contains(page + " was added to allowed-dirs");

        assertThat(get("/pages")).isEqualTo("page");
    }

    private Path siteWithPage(String name, String text) throws IOException {
        Path root = directory.resolve(name);
        Files.writeString(Files.createDirectories(root.resolve("pages")).resolve("index.html"), text);
        return root;
    }

    @Test
    void reloadReportsAnInvalidFileInTheDefaultDirectory() throws Exception {
        balancer.close();
        Files.writeString(file, Files.readString(file).replace("application-config-dir", "#"));
        startBalancer();
        assertThat(scrimp("add", "wiki=" + wiki + ",b.test")).startsWith("0 ");
        assertThat(scrimp("reload")).isEqualTo("0 reloaded");

        Files.writeString(directory.resolve("state/cluster/apps.d/wiki.yaml"), "domains: [");

        assertThat(scrimp("reload")).startsWith("3 ").contains("wiki.yaml", "not valid YAML");
    }

    @Test
    void addAndDeploySayThatAnApplicationIsStillDrained() throws Exception {
        String advice = "'scrimp drain wiki --undo'";
        assertThat(scrimp("drain")).startsWith("0 ");

        assertThat(scrimp("add", "wiki=" + wiki + ",b.test")).startsWith("0 ").contains(advice);
        assertThat(run(new String[] {"-c", file.toString(), "--", "true"}, "deploy", "wiki"))
                .startsWith("0 ")
                .contains(advice, "still drained");

        assertThat(scrimp("drain", "wiki", "--undo")).startsWith("0 ");
        // The undo reaches the proxy in the background, and add reports what the proxy does.
        await().until(() -> !scrimp("status").contains("wiki is down"));
        assertThat(scrimp("add", "wiki=" + wiki + ",b.test")).startsWith("0 ").doesNotContain(advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"apps.d", "state/cluster/apps.d"})
    void theFilesOfAnEarlierVersionAreStillServed(String home) throws Exception {
        assumeModules(FILES);
        balancer.close();
        if (home.startsWith("state")) {
            Files.writeString(file, Files.readString(file).replace("application-config-dir", "#"));
        }
        Path former = Files.createDirectory(directory.resolve("state/cluster/apps.d"));
        String text = "{domains: a.test, paths: /pages, files: " + siteWithPage("opt", "page") + "}";
        Files.writeString(former.resolve("pages.yaml"), text);
        Path marker = Files.writeString(former.resolveSibling("added-files.json"), "{}");
        new StateUpgrade(directory.resolve("state"), Role.LOAD_BALANCER).run();
        startBalancer();

        assertThat(get("/pages/")).isEqualTo("page");
        assertThat(directory.resolve(home).resolve("pages.yaml")).hasContent(text);
        assertThat(marker).doesNotExist();
    }

    @Test
    void aFileOfTheDefaultDirectoryReplacesNoOtherAndIsReported() throws Exception {
        balancer.close();
        Path former =
                Files.createDirectory(directory.resolve("state/cluster/apps.d")).resolve("wiki.yaml");
        Files.writeString(former, "{port: 1, domains: b.test}");
        Files.writeString(apps.resolve("wiki.yaml"), "{domains: a.test, paths: /wiki, port: " + wiki + "}");
        startBalancer();

        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(former).exists();
        await().untilAsserted(() -> assertThat(scrimp("status", "--json")).contains("wiki is already defined there"));
    }

    @Test
    void aFileThatIsInvalidIsNotOpenToTheApiAndOneThatCannotBeReadIsNotEdited() throws Exception {
        Path other = Files.writeString(apps.resolve("keys.json"), "{\"password\": \"hunter2\"}");
        Files.writeString(apps.resolve("large.yaml"), "#".repeat(200_000));

        assertThat(put("keys", "{\"text\": \"{\\\"port\\\": 1, \\\"domains\\\": \\\"b.test\\\"}\"}")
                        .status())
                .isEqualTo(409);
        AdminClient.Reply shown = AdminClient.named(
                        new HostPort(
                                "127.0.0.1",
                                balancer.adminAddress().orElseThrow().getPort()),
                        Optional.of(TOKEN))
                .get(LocalApplicationResources.PATH + "/keys", PATIENCE);

        assertThat(shown.text()).contains("contains an error").doesNotContain("hunter2");
        assertThat(other).content().contains("hunter2");
        assertThat(scrimp("add", "large=" + wiki)).startsWith("1 ").contains("cannot be read");
    }

    @Test
    void aPathThatTheAuthorOfAFileHasChosenStaysSubjectToAllowedDirs() throws Exception {
        assumeModules(FILES);
        Path www = Files.createDirectories(directory.resolve("www"));
        Path elsewhere = Files.createDirectories(directory.resolve("elsewhere"));
        balancer.close();
        configure("  allowed-dirs: [" + www + "]");
        String text = "{domains: b.test, files: {dir: %1$s, php: 'unix:%1$s/socket'}}".formatted(www);
        Path pages = Files.writeString(apps.resolve("pages.yaml"), text);
        startBalancer();

        Files.createSymbolicLink(www.resolve("socket"), directory.resolve("foreign"));
        Files.createFile(directory.resolve("foreign"));

        assertThat(scrimp("add", "pages=" + elsewhere)).startsWith("1 ");
        assertThat(directory.resolve("state/cluster/allowed-dirs")).doesNotExist();

        assertThat(pages).hasContent(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "document", "document without an owner", "backend"})
    void aNewApplicationInheritsOnlyTheProtectionOfARemovedOne(String source) throws Exception {
        AdminClient admin = withAdminToken();
        String definition = "{\"port\": " + wiki + ", \"domains\": \"b.test\"}";
        Path backendApps = Files.createDirectory(directory.resolve("backend.d"));
        String[] process = {"-c", file.toString()};
        switch (source) {
            case "file" -> Files.writeString(apps.resolve("wiki.yaml"), definition);
            case "backend" -> {
                Files.writeString(backendApps.resolve("wiki.yaml"), definition);
                Backend backend = backend("application-config-dir: " + backendApps);
                String address =
                        "127.0.0.1:" + backend.adminAddress().orElseThrow().getPort();
                process = new String[] {"-c", directory + "/backend.yaml", "--admin-address", address};
            }
            default -> send(admin, "PUT", "static-backends/wiki", DOCUMENT);
        }
        await().until(() -> balancer.status().registry().definitions().containsKey("wiki"));
        send(admin, "PUT", "applications/wiki", LEFTOVERS);

        if (source.equals("document without an owner")) {
            send(admin, "DELETE", "static-backends/wiki", "");
        } else {
            assertThat(run(process, "remove", "wiki")).startsWith("0 ").contains("maintenance");
        }

        assertThat(send(admin, "GET", "applications/wiki", ""))
                .contains("192.0.2.0/24")
                .doesNotContain("remove-filters", "maintenance");
    }

    @Test
    void theOverrideStaysUntilTheLastDefinitionIsRemoved() throws Exception {
        AdminClient admin = withAdminToken();
        Backend other = backend("applications: [{name: wiki, port: " + wiki + ", domains: b.test}]");
        await().until(() -> balancer.status().registry().definitions().containsKey("wiki"));
        assertThat(scrimp("add", "wiki=" + site + ",b.test")).startsWith("0 ");
        send(admin, "PUT", "applications/wiki", LEFTOVERS);

        assertThat(scrimp("remove", "wiki")).startsWith("0 ");
        send(admin, "PUT", "static-backends/wiki", DOCUMENT);
        send(admin, "DELETE", "static-backends/wiki", "");
        other.close();
        await().until(() -> balancer.status().registry().members().stream()
                .allMatch(member -> member.self() || member.condition() == MemberStatus.Condition.AWAY));
        assertThat(send(admin, "GET", "applications/wiki", "")).contains("remove-filters", "maintenance");

        assertThat(scrimp("remove", "wiki")).startsWith("0 ");
        assertThat(send(admin, "GET", "applications/wiki", "")).doesNotContain("remove-filters", "maintenance");
    }

    private static String send(AdminClient admin, String method, String document, String body) throws IOException {
        AdminClient.Reply reply = admin.send(method, "/api/v1/config/" + document, body, PATIENCE);
        assertThat(reply.ok()).as(reply.text()).isTrue();
        return reply.json().toString();
    }

    @Test
    void removeSaysThatAnotherDefinitionRemains() throws Exception {
        balancer.close();
        flags = List.of(ApplicationFlag.parse("blog=" + wiki + ",b.test"));
        Files.writeString(apps.resolve("blog.yaml"), "{port: 1, domains: b.test, filters: [{allow: 192.0.2.1}]}");
        Files.writeString(apps.resolve("first.yaml"), "{name: shop, port: 2, domains: c.test}");
        Files.writeString(apps.resolve("second.yaml"), "{name: shop, port: 3, domains: c.test}");
        startBalancer();

        assertThat(scrimp("remove", "blog")).startsWith("0 ").contains("still defined in --app");
        assertThat(scrimp("remove", "shop")).startsWith("0 ").contains("still defined in");
        assertThat(scrimp("remove", "shop")).startsWith("0 ").doesNotContain("still defined in");
    }

    @Test
    void addDoesNotReplaceTheFiltersOfOneEntryWithThoseOfAnother() throws Exception {
        String text = """
                - {port: 1, domains: b.test, filters: [{allow: 192.0.2.2}]}
                - {port: 2, domains: b.test, filters: [{allow: 192.0.2.1}]}
                """;
        Path shop = Files.writeString(apps.resolve("shop.yaml"), text);

        assertThat(scrimp("add", "shop", "--allow", "192.0.2.3"))
                .startsWith("1 ")
                .contains("different values for filters");

        assertThat(shop).hasContent(text);
    }

    @Test
    void commandsChangeAnApplicationThatWasMadeInTheConsole() throws Exception {
        String document = "/api/v1/config/static-backends/blog";
        String content = "{\"address\": [\"127.0.0.1:%d\"], \"domains\": [\"a.test\"], \"paths\": [\"/blog\"]}";
        AdminClient console = withAdminToken();
        assertThat(console.send("PUT", document, content.formatted(wiki), PATIENCE)
                        .ok())
                .isTrue();
        await().untilAsserted(
                        () -> assertThat(scrimp("show", "blog")).contains("defined in document static-backends/blog"));

        assertThat(scrimp("add", "blog=a.test/news", "--allow", "127.0.0.1"))
                .startsWith("0 blog is served at http://a.test:" + port + "/news");
        assertThat(get("/news")).isEqualTo("wiki");
        assertThat(apps).isEmptyDirectory();

        String saved = console.get(document, PATIENCE).text();
        assertThat(scrimp("add", "blog=a.test")).startsWith("1 ").contains("site");
        assertThat(scrimp("add", "blog=" + apps)).startsWith("1 ");
        assertThat(put("blog", "{\"text\": \"{}\", \"revision\": \"old\"}").status())
                .isEqualTo(412);
        assertThat(put("blog", "{\"text\": \"{\"}").status()).isEqualTo(422);
        assertThat(console.get(document, PATIENCE).text()).isEqualTo(saved);

        String edited = saved.replace("127.0.0.1", "192.0.2.1");
        assertThat(put(
                                "blog",
                                JsonNodeFactory.instance
                                        .objectNode()
                                        .put("text", edited)
                                        .toString())
                        .ok())
                .isTrue();
        assertThat(get("/news")).isNotIn("wiki", "site");

        assertThat(scrimp("remove", "blog")).startsWith("0 removed blog\n").contains("scrimp reopen");
        assertThat(scrimp("reopen", "a.test/news", "--yes")).startsWith("0 ");
        await().until(() -> get("/news").equals("site"));
        assertThat(console.get(document, PATIENCE).status()).isEqualTo(404);
    }

    @Test
    void commandsSayWhereAnApplicationIsDefined() throws Exception {
        backend("applications: [{name: far, port: " + wiki + ", domains: a.test, paths: /far}]");
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki", "--allow", "127.0.0.1"))
                .startsWith("0 ");
        await().until(() -> get("/far").equals("wiki"));

        assertThat(scrimp("show"))
                .containsPattern("far .*a.test/far .*machine ")
                .containsPattern("site .*" + site + " .*lb.yaml:8")
                .containsPattern("wiki .*a.test/wiki .*apps.d/wiki.yaml");
        assertThat(scrimp("show", "wiki"))
                .containsPattern("allow = .*127.0.0.1.*  # .*apps.d/wiki.yaml")
                .doesNotContain("# default");
        assertThat(scrimp("show", "wiki", "--all")).containsPattern("(?s)allow = .*first-byte = .*  # default");
        assertThat(scrimp("edit", "site")).startsWith("1 ").contains("lb.yaml:8", "scrimp reload");
        assertThat(scrimp("edit", "far")).startsWith("1 ").contains("machine ", "run this command there");
        assertThat(scrimp("show", "wikki")).startsWith("1 ").contains("wiki");
    }

    @Test
    void commandsNameTheFileOnAnotherMachineAlsoAfterItIsRenamed() throws Exception {
        Path remote = Files.createDirectory(directory.resolve("remote"));
        Path far = Files.writeString(remote.resolve("far.yaml"), "{name: far, port: " + wiki + ", domains: b.test}");
        Path www = Files.writeString(
                remote.resolve("www.yaml"), "{domains: c.test, filters: [{respond: {status: 308, location: /a}}]}");
        backend("application-config-dir: " + remote);

        await().untilAsserted(() -> assertThat(scrimp("show")).contains("(" + far + ")", "(" + www + ")"));
        for (String command : List.of("show", "edit", "remove")) {
            assertThat(scrimp(command, "far")).contains("far is defined in machine ", "(" + far + ")");
        }

        Path renamed = Files.move(far, remote.resolve("renamed.yaml"));
        await().untilAsserted(() -> assertThat(scrimp("show")).contains("(" + renamed + ")"));
    }

    @Test
    void aBackupHasTheCertificateFilesAndNamesThoseThatItLeavesOut() throws Exception {
        Path chain = Files.writeString(directory.resolve("chain.pem"), "chain");
        Path key = Files.createSymbolicLink(directory.resolve("key.pem"), chain);
        Files.writeString(
                file,
                Files.readString(file)
                        .replace(
                                "allowed-listen-ports",
                                "certificates: [{chain: %s, key: %s}], allowed-listen-ports".formatted(chain, key)));

        assertThat(scrimp("backup", directory.resolve("scrimp.zip").toString()))
                .startsWith("0 ")
                .containsSubsequence("Saved in", chain + " (1 file)", "Not saved", key.toString());
    }

    @Test
    void anAccessLogNeedsOnlyATarget() throws Exception {
        balancer.close();
        Path log = directory.resolve("access.log");
        Files.writeString(
                file,
                Files.readString(file)
                        .replace("allowed-listen-ports", "access-log: {target: " + log + "}, allowed-listen-ports"));
        startBalancer();

        assertThat(get("/page")).isEqualTo("site");

        await().until(() -> Files.exists(log) && Files.readString(log).contains("\"path\":\"/page\""));
    }

    @Test
    void aTargetGivenToAddReplacesThatOfADeployEvenIfTheFileHasItAlready() throws Exception {
        assertThat(scrimp("add", "wiki=" + wiki + ",a.test/wiki")).startsWith("0 ");
        assertThat(scrimp("deploy", "wiki", "--to", "" + application("next"))).startsWith("0 ");
        assertThat(scrimp("add", "wiki", "--header", "A: b")).startsWith("0 ");
        assertThat(get("/wiki")).isEqualTo("next");

        String output = scrimp("add", "wiki=" + wiki);

        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(output).startsWith("0 ").contains("no longer uses the target set by 'scrimp deploy'");
        balancer.close();
        startBalancer();
        assertThat(get("/wiki")).isEqualTo("wiki");
    }

    @Test
    void aDeployPublishesNoMoreThanAddDoes() throws Exception {
        assumeModules(FILES);
        AdminClient operator = restartAndAskWithAnOperatorsToken();
        for (String target : List.of("" + wiki, "10.0.0.7:80", "/etc", "unix:/run/docker.sock")) {
            assertThat(operator.send("POST", "/api/v1/deploys/site", "{\"to\": \"" + target + "\"}", PATIENCE)
                            .status())
                    .as(target)
                    .isEqualTo(403);
        }
        assertThat(scrimp("add", "pages=" + apps + ",b.test")).startsWith("0 ");
        assertThat(scrimp("deploy", "pages", "--to", directory.toString()))
                .startsWith("1 ")
                .contains("would expose the state directory");
    }

    @Test
    void aDirectoryIsServedAndAFileThatIsBrokenAtTheStartKeepsItsPathClosed() throws Exception {
        assumeModules(FILES);
        Path pages = Files.createDirectories(directory.resolve("www/pages"));
        Files.writeString(pages.resolve("index.html"), "page");
        assertThat(scrimp("add", "pages=" + pages.getParent() + ",a.test/pages"))
                .startsWith("0 ");
        assertThat(get("/pages/")).isEqualTo("page");
        Path admin = Files.writeString(
                apps.resolve("admin.scrimp.yaml"),
                "{name: admin, port: " + wiki + ", domains: a.test, paths: /admin, filters: [{allow: 127.0.0.1}]}");
        await().until(() -> get("/admin").equals("wiki")
                && balancer.status().registry().applications().size() == 3);

        balancer.close();
        Files.writeString(admin, "{name: admin, prot");
        // Without its last valid content.
        Files.deleteIfExists(directory.resolve("state/cluster/application-files.json"));
        startBalancer();

        assertThat(get("/admin")).contains("this path is closed");
        assertThat(scrimp("reload")).startsWith("3 ").contains("admin.scrimp.yaml");
    }

    @Test
    void reloadAppliesApplicationsAndNamesWhatNeedsARestart() throws Exception {
        configure("    - {name: wiki, port: " + wiki + ", domains: a.test, paths: /wiki}\ncluster-name: other");
        assertThat(scrimp("reload"))
                .startsWith("0 only partly in effect; these changes need a restart: cluster-name\n")
                .contains("--replace");
        await().until(() -> get("/wiki").equals("wiki"));

        configure("nonsense: 1");
        assertThat(scrimp("reload")).startsWith("3 ").contains("nonsense");

        configure("");
        assertThat(scrimp("reload")).isEqualTo("0 reloaded");
        await().until(() -> get("/wiki").equals("site"));
    }

    @Test
    void aBackendAsksTheLoadBalancerBeforeItAddsAndReloadsItsFile() throws Exception {
        Backend backend = backend("");
        String[] there = {
            "-c",
            directory.resolve("backend.yaml").toString(),
            "--admin-address",
            "127.0.0.1:" + backend.adminAddress().orElseThrow().getPort()
        };
        await().until(() -> balancer.status().registry().members().size() == 2
                && balancer.status().settled());

        assertThat(run(there, "add", "site=" + wiki + ",b.test"))
                .startsWith("1 ")
                .contains("has the same name as", "lb.yaml:8", "Use another name")
                .doesNotContain(balancer.status().registry().members().stream()
                        .map(MemberStatus::handle)
                        .toList());
        assertThat(run(there, "add", "dead=1,dead.localhost"))
                .startsWith("0 dead is saved for ")
                .contains("Nothing is listening");
        assertThat(run(there, "add", "files=" + apps + ",b.test"))
                .startsWith("1 ")
                .contains("only on the machine itself");
        assertThat(run(there, "add", "listed=" + wiki + ",b.test", "--allow", "file:/srv/list"))
                .startsWith("1 ")
                .contains("only on the machine itself");
        assertThat(run(there, "add", "wiki=" + wiki + ",a.test/wiki", "--allow", "127.0.0.1"))
                .startsWith("0 wiki is served at ");
        assertThat(get("/wiki")).isEqualTo("wiki");
        assertThat(directory.resolve("backend/backend/apps.d/wiki.yaml"))
                .content()
                .contains("port: " + wiki);

        Path own = directory.resolve("backend.yaml");
        Files.writeString(
                own,
                Files.readString(own)
                        .replace(
                                "{}",
                                "{applications: [{name: docs, port: " + wiki + ", domains: a.test, paths: /docs}]}"));
        assertThat(run(there, "reload")).isEqualTo("0 reloaded");
        assertThat(run(there, "remove", "wiki")).startsWith("0 ");
        assertThat(run(there, "reopen", "a.test/wiki", "--yes")).startsWith("0 ");
        await().until(() -> get("/wiki").equals("site") && get("/docs").equals("wiki"));

        Files.writeString(own, Files.readString(own).replaceFirst("\\{", "{cluster-name: other, "));
        assertThat(run(there, "reload"))
                .contains("need a restart: cluster-name", "restart the backend")
                .doesNotContain("--replace");
    }

    @Test
    void anApplicationThatBothRolesReadIsServedWithAndWithoutTheBackend() throws Exception {
        Files.writeString(
                apps.resolve("wiki.scrimp.yaml"), "{name: wiki, port: " + wiki + ", domains: a.test, paths: /wiki}");
        await().until(() -> get("/wiki").equals("wiki"));

        Backend backend = backend("application-config-dir: " + apps);
        await().until(() -> balancer.status().registry().members().size() == 2
                && balancer.status().settled());
        assertThat(List.of(get("/wiki"), get("/wiki"), get("/wiki"))).containsOnly("wiki");

        backend.close();
        assertThat(List.of(get("/wiki"), get("/wiki"), get("/wiki"))).containsOnly("wiki");
    }

    @Test
    void configShowSpellsTheChoicesInAListAsTheFileDoes() throws Exception {
        configure("  docker: {labels: [traefik, virtual-host]}");

        assertThat(scrimp("config", "show")).contains("docker.labels = [traefik, virtual-host]");
    }

    @Test
    void theFlagsOfALoadBalancerAreExplained() throws Exception {
        assertThat(scrimp("lb", "--docker", "--no-docker")).startsWith("2 ").contains("cannot be used together");
        assertThat(scrimp("config", "show", "--acme", "me@example.com"))
                .contains("acme.agree-to-terms = true  # --acme");
    }

    @Test
    void aLoadBalancerReadsItsDirectoryAlsoIfTheFileNamesTheRole() throws Exception {
        configure("lb: true");

        assertThat(load(file, Role.LOAD_BALANCER).applicationDirectory(Optional.empty()))
                .isPresent();
    }

    private LoadedConfig load(Path from, Role role) throws ConfigException {
        Map<String, String> environment = role == Role.LOAD_BALANCER ? TestTimeouts.ENVIRONMENT : Map.of();
        return new ConfigLoader(ScrimpModules.schema(), environment, List.of())
                .load(new LoadRequest(
                        Optional.of(from),
                        Optional.of(role),
                        new Overrides(
                                List.of(),
                                flags,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                false)));
    }

    private String scrimp(String... line) {
        return run(new String[] {"-c", file.toString()}, line);
    }

    /** The exit code, and all that was printed. */
    private static String run(String[] flags, String... line) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int code = new ScrimpProgram(new DefaultRoleRunner(out), Map.of(), List.of(), out, out, () -> false)
                .run(Stream.concat(Stream.of(line), Stream.of(flags)).toArray(String[]::new));
        return code + " " + text.toString().strip();
    }

    private int application(String name) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, name.length());
            exchange.getResponseBody().write(name.getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        running.push(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    private String get(String path) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return response.substring(response.indexOf("\r\n\r\n") + 4);
        }
    }
}
