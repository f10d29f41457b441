package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.agent.containers.ScriptedEngine;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Asks a load balancer with curl. {@code R.} and {@code M.} stand for the prefixes of routers and middlewares. */
@Tag(Part.SCENARIOS)
class TraefikLabelsIT {
    private static final String SITE = "R.site.rule=Host(`a.test`)";
    private static final String ADMIN = "R.admin.rule=Host(`a.test`) && PathPrefix(`/admin`)";
    private static final String USERS = ".basicauth.users=anna:$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int httpsPort = Ports.listen();

    /** The command that runs a program in the load balancer's network. */
    private List<String> network = List.of();

    private ScriptedEngine engine;

    /** Further keys of the section {@code docker}. */
    private final ObjectNode settings = Json.object();

    @BeforeEach
    void startEngine() throws IOException {
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
    }

    private Scrimp startBalancer(boolean confirmed) throws Exception {
        String chain = directory.resolve("chain.pem").toString();
        String key = directory.resolve("key.pem").toString();
        output(List.of(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=a.test",
                "-addext",
                "subjectAltName=DNS:a.test",
                "-keyout",
                key,
                "-out",
                chain));
        var site = new Site(rig, directory);
        ObjectNode config = site.member(0);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString())
                .put("tls-chain-location", chain)
                .put("tls-key-location", key)
                .put("https-redirect-port", network.isEmpty() ? "off" : "80")
                .put("allowed-listen-ports", Integer.toString(httpsPort))
                .putObject("docker")
                .put("socket", "unix:" + engine.socket())
                .put("labels", "traefik")
                .put("traefik-confirmed", confirmed)
                .setAll(settings);
        Scrimp balancer = rig.scrimp("lb", "-c", site.write("lb.json", config).toString())
                .under(network)
                .start();
        balancer.awaitLog("load balancer ready");
        return balancer;
    }

    /** Starts a container that answers with its name and the request's headers. */
    private void run(String name, String... labels) throws IOException {
        int port = RefusingAddress.portForLater();
        rig.closing(TestEndpoint.at(
                new InetSocketAddress("127.0.0.2", port),
                (request, in, out) ->
                        TestEndpoint.reply(out, name + " got " + request.target() + " " + request.headers())));
        engine.run(ScriptedEngine.container(
                name,
                "127.0.0.2",
                port,
                Stream.concat(Stream.of(labels), Stream.of("scrimp.listen-port=" + httpsPort))
                        .map(label -> label.replaceFirst("^R\\.", "traefik.http.routers.")
                                .replaceFirst("^M\\.", "traefik.http.middlewares."))
                        .toArray(String[]::new)));
    }

    private static String output(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private String curl(String url, String... options) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("curl", "-sik", "--http1.1", "--noproxy", "*", "--max-time", "5", url));
        command.addAll(List.of("--connect-to", "::127.0.0.1:" + (url.startsWith("https") ? httpsPort : 80)));
        command.addAll(List.of(options));
        command.addAll(0, network);
        return output(command);
    }

    private void await(String url, String words) {
        Waiting.until(url + " answers with " + words, () -> curl(url).contains(words));
    }

    @Test
    void basicAuthHonoursItsOptions() throws Exception {
        run("site", SITE, "R.site.middlewares=a", "M.a" + USERS, "M.a.basicauth.headerField=X-Who");
        run(
                "admin",
                ADMIN,
                "R.admin.middlewares=b",
                "M.b" + USERS,
                "M.b.basicauth.removeHeader=true",
                "M.b.basicauth.realm=Büro \"1\"");
        startBalancer(true);
        await("https://a.test/", "HTTP/1.1 401");

        assertThat(curl("https://a.test/", "-u", "anna:secret", "-H", "X-Who: forged"))
                .contains("site got", "x-who=anna", "authorization=Basic YW5uYTpzZWNyZXQ=")
                .doesNotContain("forged");
        assertThat(curl("https://a.test/admin", "-u", "anna:secret"))
                .contains("admin got")
                .doesNotContain("authorization");
        assertThat(curl("https://a.test/")).contains("realm=\"traefik\"");
        assertThat(curl("https://a.test/admin")).contains("realm=\"Büro \\\"1\\\"\"");
    }

    @Test
    void aProtectedPrefixWithinAnotherContainersSiteIsServedOnceItEndsInASlash() throws Exception {
        run("site", SITE);
        run("admin", ADMIN, "R.admin.middlewares=a", "M.a" + USERS);
        startBalancer(true).awaitLog("write PathPrefix(`/admin/`)");
        await("https://a.test/", "site got");
        assertThat(curl("https://a.test/admin/a")).startsWith("HTTP/1.1 503");

        engine.destroy("admin");
        run("admin", ADMIN.replace("/admin", "/admin/"), "R.admin.middlewares=a", "M.a" + USERS);
        await("https://a.test/admin/a", "HTTP/1.1 401");
        assertThat(curl("https://a.test/admin")).startsWith("HTTP/1.1 401");
    }

    @Test
    void aPathWithAnUnknownMiddlewareDoesNotFallThroughToTheSite() throws Exception {
        run("site", SITE);
        run("admin", ADMIN, "R.admin.middlewares=login@file");
        startBalancer(true);
        await("https://a.test/", "site got");
        assertThat(curl("https://a.test/admin")).startsWith("HTTP/1.1 503");
    }

    @Test
    void aNeighboursNonAsciiPrefixDoesNotCloseASite() throws Exception {
        run("site", SITE);
        run("office", "R.o.rule=Host(`a.test`)&&PathPrefix(`/büro`)", "R.o.middlewares=a", "M.a" + USERS);
        run("shop", "R.s.rule=Host(`a.test`)&&PathPrefix(`/café`,`/shop`)", "R.s.middlewares=a");
        startBalancer(true);

        await("https://a.test/blog", "site got");
        assertThat(curl("https://a.test/b%C3%BCro")).doesNotContain("office got");
        assertThat(curl("https://a.test/shop")).doesNotContain("shop got");
    }

    @Test
    void theRunningContainerWithTheHighestPriorityGetsTheRoute() throws Exception {
        run("site", SITE, "com.docker.compose.service=site");
        startBalancer(true);
        await("https://a.test/", "site got");
        run("notice", "R.notice.rule=Host(`a.test`)", "R.notice.priority=100", "com.docker.compose.service=notice");
        await("https://a.test/", "notice got");
        engine.state("notice", "exited", "die");
        await("https://a.test/", "site got");
    }

    @Test
    void aHigherPriorityDoesNotOpenARouteThatWasProtected() throws Exception {
        run("site", SITE, "com.docker.compose.service=site", "R.site.middlewares=a", "M.a" + USERS);
        Scrimp balancer = startBalancer(true);
        await("https://a.test/", "HTTP/1.1 401");
        run("notice", "R.notice.rule=Host(`a.test`)", "R.notice.priority=100", "com.docker.compose.service=notice");

        balancer.awaitLog("scrimp reopen");
        assertThat(curl("https://a.test/")).doesNotContain("notice got");
    }

    @Test
    void aRedirectIsTemporaryUnlessItIsMarkedAsPermanent() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("public", 1);
        network = fabric.on("public");
        httpsPort = 443;
        run(
                "site",
                SITE,
                "R.site.tls=true",
                "R.all.rule=HostRegexp(`{host:.+}`)",
                "R.all.entrypoints=web",
                "R.all.middlewares=a",
                "M.a.redirectscheme.scheme=https");

        run(
                "admin",
                ADMIN,
                "R.admin.middlewares=b",
                "M.b.redirectscheme.scheme=https",
                "M.b.redirectscheme.permanent=true");
        startBalancer(true);

        await("http://a.test/", "HTTP/1.1 302");
        assertThat(curl("http://a.test/", "-d", "x")).startsWith("HTTP/1.1 307");
        assertThat(curl("http://a.test/admin")).startsWith("HTTP/1.1 301");
    }

    @Test
    void onlyYesAtThePromptPublishesTheRoutes() throws Exception {
        run("site", SITE);
        run("admin", ADMIN);
        startBalancer(false);
        await("https://a.test/", "HTTP/1.1 503");
        for (String answer : List.of("", "no")) {
            assertThat(confirmOnTerminal(answer)).isNotZero();
            assertThat(curl("https://a.test/")).startsWith("HTTP/1.1 503");
        }
        assertThat(confirmOnTerminal("y")).isZero();
        await("https://a.test/", "site got");
    }

    /** Merges the JSON object at the beginning of {@code text} into the section {@code docker}. */
    private void paste(String text) throws IOException {
        new ObjectMapper().readerForUpdating(settings).readValue(text);
    }

    private Scrimp command(String... arguments) throws Exception {
        return rig.scrimp(arguments)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .start();
    }

    private void runAt(String name, String... labels) throws IOException {
        run(
                name,
                Stream.concat(Stream.of("R.a.rule=Host(`" + name + ".test`)"), Stream.of(labels))
                        .toArray(String[]::new));
    }

    @Test
    void privateContainersAndEntryPointsServeOnlyTheirOwnClients() throws Exception {
        paste("""
                {"constraint": {"label": "traefik.external=true", "filters": [{"allow": "127.0.0.9"}]},
                 "entrypoints": {"websecure": [], "homesec": [{"allow": "127.0.0.9"}]}}""");
        runAt("shop", "traefik.external=true", "R.a.entrypoints=websecure");
        runAt("both", "traefik.external=true", "R.a.entrypoints=homesec,websecure");
        runAt("home", "traefik.external=true", "R.a.entrypoints=homesec");
        runAt("vault", "R.a.entrypoints=websecure");
        run("own", "scrimp.domains=own.test");
        startBalancer(true);

        for (String name : List.of("shop", "both", "home", "vault", "own")) {
            String url = "https://" + name + ".test/";
            Waiting.until(
                    name + " serves the LAN",
                    () -> curl(url, "--interface", "127.0.0.9").contains(name + " got"));
            assertThat(curl(url)).startsWith(List.of("shop", "both").contains(name) ? "HTTP/1.1 200" : "HTTP/1.1 403");
        }
    }

    @Test
    void yesDoesNotPublishTheContainersThatLackAnUnknownLabel() throws Exception {
        runAt("shop", "traefik.external=true");
        runAt("vault");
        startBalancer(false).awaitLog("traefik.external=true is not supported");
        await("https://vault.test/", "HTTP/1.1 503");

        Scrimp confirm = command("confirm", "--yes");
        confirm.awaitStdout(
                line -> line.contains("only some containers have the label traefik.external=true"), "the warning");
        assertThat(confirm.awaitExit()).isNotZero();
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");
    }

    @Test
    void everyPastedHintLeavesAnUnrelatedPathUnchanged() throws Exception {
        List<String> cases = """
                M.#.replacepathregex.regex=^/.well-known/ca(l|rd)dav M.#.replacepathregex.replacement=/remote.php/dav/
                M.#.redirectregex.regex=https://(.*)/.well-known/(?:card|cal)dav M.#.redirectregex.replacement=https://${1}/remote.php/dav
                M.#.replacepathregex.regex=^/old M.#.replacepathregex.replacement=/new
                M.#.replacepath.path=/new
                M.#.redirectregex.regex=/old
                M.#.redirectscheme.scheme=http
                M.#.stripprefixregex.regex=/old
                M.#.stripprefix.prefixes=
                M.#.errors.status=500
                M.#.retry.attempts=2
                M.#.circuitbreaker.expression=x
                M.#.contenttype=true
                M.#.compress.minresponsebodybytes=1
                M.#.buffering.maxrequestbodybytes=2000
                M.#.ratelimit.average=100
                M.#.headers.allowedhosts=a.test
                M.#.ipallowlist.ipstrategy.depth=1
                M.#.digestauth.users=x
                R.a.middlewares=secHeaders@file
                R.a.middlewares=secured@file
                R.a.entrypoints=homesec
                traefik.external=true
                M.#.addprefix.prefix=/new
                """.lines().toList();
        for (int i = 0; i < cases.size(); i++) {
            String labels = cases.get(i) + (cases.get(i).startsWith("M.") ? " R.a.middlewares=#" : "");
            runAt("c" + i, labels.replace("#", "m" + i).split(" "));
        }
        Scrimp first = startBalancer(true);
        Map<String, String> blanks = Map.of(
                "PATH",
                "/old",
                "NEW PATH",
                "/new",
                "PREFIX",
                "/new",
                "URL",
                "/new",
                "HEADER NAME",
                "X-A",
                "ADDRESS/BITS",
                "127.0.0.0/8",
                "HASH",
                USERS.split(":")[1],
                "NAME",
                "anna");
        for (int i = 0; i < cases.size(); i++) {
            String hint = hintFor("c" + i);
            for (Map.Entry<String, String> blank : blanks.entrySet()) {
                hint = hint.replace('"' + blank.getKey() + '"', '"' + blank.getValue() + '"');
            }
            paste(hint.split("\"docker\": ", 2)[1]);
        }
        first.term();
        first.awaitExit();
        startBalancer(true);

        for (int i = 0; i < cases.size(); i++) {
            String url = "https://c" + i + ".test/unrelated/a?b";
            String expected = " got " + (cases.get(i).contains("addprefix") ? "/new" : "") + "/unrelated/a?b ";
            Waiting.until(cases.get(i), () -> !curl(url).matches("(?s)(HTTP/1.1 (404|503).*)?"));
            assertThat(curl(url, "-u", "anna:secret")).as(cases.get(i)).contains(expected);
        }
        for (String host : List.of("c0", "c1")) {
            assertThat(curl("https://" + host + ".test/.well-known/caldav"))
                    .startsWith("HTTP/1.1 301")
                    .contains("/remote.php/dav/");
        }
        assertThat(curl("https://c2.test/old")).contains("got /new ");
    }

    /** Returns the message and the hint of a container's problem. */
    private String hintFor(String container) throws IOException {
        String socket = directory.resolve("state/admin-lb/socket").toString();
        List<String> found = new ArrayList<>();
        Waiting.until("the problem of " + container, () -> {
            String status = output(List.of("curl", "-s", "--unix-socket", socket, "http://localhost/api/v1/status"));
            new ObjectMapper()
                    .readTree(status).findParents("hint").stream()
                            .map(problem -> problem.path("message").asText() + " "
                                    + problem.path("hint").asText())
                            .filter(text -> text.contains("container " + container + " "))
                            .forEach(found::add);
            return !found.isEmpty();
        });
        return found.get(0);
    }

    private int confirmOnTerminal(String answer) throws Exception {
        Scrimp command = rig.scrimp("confirm")
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .under(List.of("bash", "-c", "exec script -qec \"${*@Q}\" /dev/null", "bash"))
                .start();
        command.awaitStdout(line -> line.contains("site: a.test/ (open to everybody)"), "the list of routes");
        command.awaitStdout(line -> line.contains("whole segments"), "the note on partial segments");
        command.say(answer);
        command.awaitStdout(line -> line.contains("Publish these routes? [y/N]"), "the question");
        return command.awaitExit();
    }
}
