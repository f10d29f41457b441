package io.scrimplb.app.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Asks a load balancer with curl. {@code R.}, {@code M.} and {@code S.} stand for routers, middlewares and a service. */
@Tag(Part.SCENARIOS)
class TraefikLabelsIT {
    private static final String SITE = "R.site.rule=Host(`a.test`)";
    private static final String ADMIN = "R.admin.rule=Host(`a.test`) && PathPrefix(`/admin`)";
    private static final String USERS = ".basicauth.users=anna:$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";
    private static final TestCertificateAuthority AUTHORITY = TestCertificateAuthority.root("own");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int httpsPort = Ports.listen();

    /** The command that runs a program in the load balancer's network. */
    private List<String> network = List.of();

    private final int tcpPort = Ports.listen();
    private final ArrayNode logins = Json.object().arrayNode();
    private ScriptedEngine engine;

    /** Further keys of the section {@code docker}. */
    private final ObjectNode settings = Json.object();

    /** The filters for all applications. */
    private final ArrayNode filters = logins.arrayNode();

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
                .<ObjectNode>set("logins", logins)
                .<ObjectNode>set("filters", filters)
                .put("state-dir", directory.resolve("state").toString())
                .put("tls-chain-location", chain)
                .put("tls-key-location", key)
                .put("https-redirect-port", network.isEmpty() ? "off" : "80")
                .<ObjectNode>set(
                        "allowed-listen-ports",
                        logins.arrayNode().add(httpsPort).add(tcpPort))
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
        start(name, serve(name, false), labels);
    }

    /** @param secure whether the server speaks HTTPS, with a self-signed certificate */
    private int serve(String name, boolean secure) throws IOException {
        int port = RefusingAddress.portForLater();
        ServerSocket server =
                secure ? Trust.showing(selfSigned()).getServerSocketFactory().createServerSocket() : new ServerSocket();
        rig.closing(TestEndpoint.at(
                server,
                new InetSocketAddress("127.0.0.2", port),
                (request, in, out) ->
                        TestEndpoint.reply(out, name + " got " + request.target() + " " + request.headers())));
        return port;
    }

    private TestCertificateAuthority.Issued selfSigned() throws IOException {
        Path file = directory.resolve("self-signed.p12");
        String keytool = Rig.thisJava().resolveSibling("keytool").toString();
        output(List.of(
                (keytool + " -genkeypair -keyalg EC -dname CN=own -storepass secret -keystore " + file).split(" ")));
        char[] password = "secret".toCharArray();
        try {
            KeyStore store = KeyStore.getInstance(file.toFile(), password);
            var certificate = (X509Certificate) store.getCertificate("mykey");
            var pair = new KeyPair(certificate.getPublicKey(), (PrivateKey) store.getKey("mykey", password));
            return new TestCertificateAuthority.Issued(List.of(certificate), pair);
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    private void start(String name, int port, String... labels) {
        engine.run(ScriptedEngine.container(
                name,
                "127.0.0.2",
                port,
                Stream.concat(Stream.of("scrimp.listen-port=" + httpsPort), Stream.of(labels))
                        .map(TraefikLabelsIT::expand)
                        .toArray(String[]::new)));
    }

    private static String expand(String label) {
        return label.replaceFirst("^R\\.", "traefik.http.routers.")
                .replaceFirst("^M\\.", "traefik.http.middlewares.")
                .replaceFirst("^S\\.", "traefik.http.services.a.loadbalancer.");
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
    void theQuestionAboutAnUnknownLabelComesBeforeTheRoutesAndNeedsItsOwnYes() throws Exception {
        runAt("shop", "traefik.external=true");
        runAt("vault");
        startBalancer(false).awaitLog("traefik.external=true is not supported");
        await("https://vault.test/", "HTTP/1.1 503");

        for (String answer : List.of("", "no")) {
            Scrimp confirm = answerAboutTheLabel(answer);
            assertThat(confirm.awaitExit()).isNotZero();
            assertThat(String.join("\n", confirm.stdout()))
                    .contains("public too? [y/N]", "set docker.constraint")
                    .doesNotContain("Publish these routes?");
        }
        Scrimp hesitant = answerAboutTheLabel("y");
        hesitant.awaitStdout(line -> line.contains("scrimp.enable=false"), "the end of the list");
        hesitant.say("no");
        assertThat(hesitant.awaitExit()).isNotZero();
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");

        Scrimp sure = answerAboutTheLabel("y");
        sure.awaitStdout(line -> line.contains("scrimp.enable=false"), "the end of the list");
        sure.say("y");
        assertThat(sure.awaitExit()).isZero();
        await("https://vault.test/", "vault got");
    }

    private Scrimp answerAboutTheLabel(String answer) throws Exception {
        Scrimp command = onTerminal("confirm");
        command.awaitStdout(line -> line.contains("only some containers have the label"), "the warning");
        command.say(answer);
        return command;
    }

    @Test
    void aContainerStaysClosedWhenItsConstraintIsDeletedUntilItIsReopened() throws Exception {
        paste("""
                {"constraint": {"label": "public=true", "filters": [{"allow": "127.0.0.8"}]}}""");
        run("shop", "scrimp.domains=shop.test", "public=true");
        run("own", "scrimp.domains=own.test");
        runAt("vault");
        Scrimp balancer = startBalancer(true);
        await("https://own.test/", "HTTP/1.1 403");
        await("https://vault.test/", "HTTP/1.1 403");

        settings.withObject("/constraint").putArray("filters").addObject().put("allow", "127.0.0.9");
        balancer = restart(balancer);
        Waiting.until(
                "a changed list applies",
                () -> curl("https://own.test/", "--interface", "127.0.0.9").contains("own got"));

        settings.remove("constraint");
        restart(balancer);
        await("https://shop.test/", "shop got");
        assertThat(curl("https://own.test/")).startsWith("HTTP/1.1 503");
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");

        assertThat(command("reopen", "own.test", "--yes").awaitExit()).isZero();
        await("https://own.test/", "own got");
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");
    }

    @Test
    void recreatingAContainerDoesNotWithdrawALostConstraint() throws Exception {
        paste("""
                {"constraint": {"label": "public=true", "filters": [{"allow": "127.0.0.8"}]}}""");
        List<String> names = List.of("updated", "labelled", "protected", "early");
        for (String name : names) {
            runAt(name);
        }
        Scrimp balancer = startBalancer(true);
        for (String name : names) {
            await("https://" + name + ".test/", "HTTP/1.1 403");
        }
        recreate("early", "public=true");
        await("https://early.test/", "early got");

        settings.remove("constraint");
        restart(balancer);
        recreate("updated");
        recreate("labelled", "public=true");
        recreate("protected", "scrimp.allow=127.0.0.1");

        await("https://labelled.test/", "labelled got");
        await("https://protected.test/", "protected got");
        assertThat(curl("https://updated.test/")).startsWith("HTTP/1.1 503");
        assertThat(command("reopen", "updated.test", "--yes").awaitExit()).isZero();
        await("https://updated.test/", "updated got");
    }

    @Test
    void recreatingAContainerDoesNotWithdrawTheFiltersOfALostEntryPoint() throws Exception {
        paste("""
                {"entrypoints": {"websecure": [{"allow": "127.0.0.8"}]}}""");
        runAt("vault");
        Scrimp balancer = startBalancer(true);
        await("https://vault.test/", "HTTP/1.1 403");

        settings.remove("entrypoints");
        balancer = restart(balancer);
        recreate("vault");
        runAt("later");
        await("https://later.test/", "later got");
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");

        settings.putObject("entrypoints").putArray("websecure");
        restart(balancer);
        await("https://later.test/", "later got");
        assertThat(curl("https://vault.test/")).startsWith("HTTP/1.1 503");

        assertThat(command("reopen", "vault.test", "--yes").awaitExit()).isZero();
        await("https://vault.test/", "vault got");
    }

    private void recreate(String name, String... labels) throws IOException {
        engine.destroy(name);
        runAt(name, labels);
    }

    @Test
    void aRestoredConfigurationFileDoesNotWithdrawTheFiltersOfAMiddleware() throws Exception {
        paste("""
                {"middlewares": {"lan@file": [{"allow": "127.0.0.0/8"}]}}""");
        String[] labels = {SITE, "R.site.middlewares=lan@file"};
        run("vault", labels);
        Scrimp balancer = startBalancer(true);
        await("https://a.test/", "vault got");
        Path file = directory.resolve("lb.json");
        String archive = directory.resolve("backup.zip").toString();
        assertThat(command("backup", archive, "-c", file.toString()).awaitExit())
                .isZero();
        balancer.term();
        balancer.awaitExit();
        Files.writeString(file, Files.readString(file).replace("127.0.0.0/8", "127.0.0.8"));
        balancer = rig.scrimp("lb", "-c", file.toString()).start();
        await("https://a.test/", "HTTP/1.1 403");

        balancer.term();
        balancer.awaitExit();
        assertThat(command("restore", archive).awaitExit()).isZero();
        engine.destroy("vault");
        run("vault", labels);
        rig.scrimp("lb", "-c", file.toString()).start().awaitLog("load balancer ready");

        Waiting.until("the container is held back", () -> status().contains("and this definition has"));
        await("https://a.test/", "HTTP/1.1 503");
        assertThat(status()).contains("docker.middlewares");
        assertThat(command("reopen", "a.test", "--yes").awaitExit()).isZero();
        await("https://a.test/", "vault got");
    }

    private Scrimp restart(Scrimp balancer) throws Exception {
        balancer.term();
        balancer.awaitExit();
        return startBalancer(true);
    }

    @Test
    void anotherUserKeepsTheOptionsOfTheLabels() throws Exception {
        run("site", SITE, "R.site.middlewares=a", "M.a" + USERS, "M.a.basicauth.realm=Office");
        startBalancer(true);
        await("https://a.test/", "HTTP/1.1 401");

        Scrimp add = command("add", "site", "--password", "bob");
        add.say("open sesame");

        assertThat(add.awaitExit()).as(add::report).isZero();
        assertThat(curl("https://a.test/")).contains("realm=\"Office\"");
        assertThat(curl("https://a.test/", "-u", "anna:secret")).contains("site got");
        assertThat(curl("https://a.test/", "-u", "bob:open sesame")).contains("site got", "authorization=Basic");
    }

    @Test
    void theConfirmationShowsTheLoginForAllApplications() throws Exception {
        filters.addObject().withObject("/auth/users").put("anna", BLANKS.get("HASH"));
        run("site", SITE);
        startBalancer(false).awaitLog("scrimp confirm");

        Scrimp confirm = command("confirm", "--yes");

        assertThat(confirm.awaitExit()).isZero();
        assertThat(confirm.stdout()).contains("  site: a.test/ (only after a login)");
        assertThat(curl("https://a.test/")).startsWith("HTTP/1.1 401");
    }

    private static String proposedLabel(String hint) {
        return found("label (scrimp\\.filters.*})", hint)
                .get(0)
                .replace("HOST NAME", "inner.test")
                .replace("\"\"", "\"auth\"");
    }

    private String awaitHint(String container, String words) throws IOException {
        Waiting.until(
                "a hint with " + words, () -> hintsFor(container).toString().contains(words));
        return hintsFor(container).stream()
                .filter(hint -> hint.contains(words))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aFollowedHintLeavesTheOtherRoutersOfItsContainerUnchanged() throws Exception {
        int port = serve("site", false);
        String kept =
                "S.server.port=" + port + " traefik.http.services.b.loadbalancer.server.port=" + port + " M.m" + USERS
                        + " R.a.rule=Host(`a.test`) R.a.service=a R.a.middlewares=m"
                        + " R.api.rule=Host(`a.test`)&&PathPrefix(`/api`) R.api.service=b"
                        + " R.b.rule=Host(`b.test`) R.b.service=b R.b.middlewares=m R.hook.service=b ";
        start(
                "site",
                port,
                (kept + "S.passhostheader=false traefik.tcp.routers.ssh.rule=HostSNI(`*`)"
                                + " R.hook.rule=Host(`hook.test`)&&Header(`Key`,`auth`)"
                                + " R.skip.rule=Host(`b.test`)&&Header(`Key`,`auth`) R.skip.service=b")
                        .split(" "));
        Scrimp balancer = startBalancer(true);

        String add = found("'scrimp (add .*?)'", awaitHint("site", "traefik.tcp"))
                .get(0)
                .replace("NAME", "ssh")
                .replace("PUBLIC_PORT", Integer.toString(tcpPort))
                .replace("PORT", Integer.toString(port))
                .replace("ADDRESS/BITS", "127.0.0.9/32");
        String unless =
                found("add (\"unless\".*})", awaitHint("site", "skip.rule")).get(0);
        paste("{\"middlewares\": {\"m\": [{%s, \"auth\": {\"users\": {\"anna\": \"%s\"}}}]}}"
                .formatted(unless.replace("\"\"", "\"auth\""), BLANKS.get("HASH")));
        String hook = awaitHint("site", "hook.rule");
        String labels = kept + proposedLabel(awaitHint("site", "passhostheader")) + " " + proposedLabel(hook)
                + " R.hook.rule=" + found("the rule to (\\S+\\))", hook).get(0);
        engine.destroy("site");
        start("site", port, labels.split(" "));
        restart(balancer);
        Scrimp added = command(add.split(" "));
        assertThat(added.awaitExit()).as(added::report).isZero();

        await("https://a.test/api", "site got");
        assertThat(curl("https://a.test/api")).doesNotContain("inner.test");
        assertThat(curl("https://a.test/", "-u", "anna:secret")).contains("host=inner.test");
        assertThat(curl("https://a.test/", "-H", "Key: auth")).startsWith("HTTP/1.1 401");
        assertThat(curl("https://b.test/", "-H", "Key: auth"))
                .contains("site got")
                .doesNotContain("inner.test");
        assertThat(curl("https://b.test/", "-H", "Key: other")).startsWith("HTTP/1.1 401");
        assertThat(curl("https://hook.test/", "-H", "Key: auth")).contains("site got");
        assertThat(curl("https://hook.test/", "-H", "Key: other")).startsWith("HTTP/1.1 404");
        String raw = "curl -s -m 5 --noproxy * 127.0.0.1:" + tcpPort + " --interface ";
        assertThat(output(List.of((raw + "127.0.0.9").split(" ")))).contains("site got");
        assertThat(output(List.of((raw + "127.0.0.8").split(" ")))).isEmpty();
    }

    /**
     * The labels of a container, those of a neighbour after {@code &}, and after {@code =>} how to follow the hints.
     * {@code #} is a middleware and {@code @@} the host. The steps are {@code paste} for all JSON in the hints, {@code
     * write:WORD} for the list that the sentence with that word proposes, {@code choose:WORD} for the choice with that word,
     * {@code label} for the label in the hint, a label to set, and {@code -PREFIX} to remove labels.
     */
    private static final String HINTS = """
            M.#.replacepathregex.regex=^/.well-known/ca(l|rd)dav M.#.replacepathregex.replacement=/remote.php/dav/ => paste
            M.#.redirectregex.regex=https://(.*)/.well-known/(?:card|cal)dav M.#.redirectregex.replacement=https://${1}/remote.php/dav => paste
            M.#.replacepathregex.regex=^/old M.#.replacepathregex.replacement=/new => paste
            M.#.replacepath.path=/new => paste
            M.#.redirectregex.regex=/old => paste
            M.#.redirectregex.regex=^http: => write:HTTPS
            M.#.redirectscheme.scheme=http => paste
            M.#.stripprefixregex.regex=/old => paste
            M.#.stripprefix.prefixes= => paste
            M.#.addprefix.prefix=/new => paste
            M.#.errors.status=500 => paste
            M.#.retry.attempts=2 => paste
            M.#.circuitbreaker.expression=x => paste
            M.#.contenttype=true => paste
            M.#.compress.minresponsebodybytes=1 => paste
            M.#.buffering.maxrequestbodybytes=2000 => paste
            M.#.ratelimit.average=100 => paste
            M.#.headers.allowedhosts=a.test => paste
            M.#.ipallowlist.ipstrategy.depth=1 => paste
            M.#.ipwhitelist.ipstrategy.depth=1 => paste
            M.#.digestauth.users=x => paste
            M.#.basicauth.usersfile=/users => paste
            M.#.forwardauth.address=http://gate:GATE/verify M.#.forwardauth.authresponseheaders=X-User => paste
            M.#.forwardauth.address=http://gate:GATE/verify M.page.errors.query=/oauth2/sign_in R.a.middlewares=page,# => paste
            M.#.forwardauth.address=http://elsewhere:4181 => paste
            M.#.forwardauth.address=http://user:password@gate/verify => paste
            R.a.middlewares=secHeaders@file => choose:nothing
            R.a.middlewares=authelia@file => choose:logins
            R.a.middlewares=basicauth@file => choose:password
            R.a.middlewares=office@file => choose:list
            R.a.entrypoints=homesec => choose:list
            M.#USERS -R.a.middlewares R.a.middleware=# => -R.a.middleware R.a.middlewares=#
            R.a.rule=Host(`@@`)&&Header(`Key`,`auth`)&&PathPrefix(`/unrelated`) => label R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated`)
            R.a.rule=Host(`@@`)&&Method(`GET`)&&ClientIP(`127.0.0.1`)&&Path(`/unrelated/a`) => label R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated/a`)
            R.b.rule=Host(`@@`)&&Path(`/metrics`) R.b.service=noop@internal => label -R.b
            R.a.rule=Host(`@@`)&&!PathPrefix(`/old`) => scrimp.filters.0.when.paths=/old scrimp.filters.0.respond=404 R.a.rule=Host(`@@`)
            M.#USERS R.b.rule=Host(`@@`)&&Header(`Key`,`auth`) R.b.middlewares=zip M.zip.compress=true => -R.b
            traefik.udp.routers.a.entrypoints=dns => -traefik.udp
            S.responseforwarding.flushinterval=1ms => -S.
            traefik.external=true => paste
            traefik.internal=true => paste -traefik.internal
            traefik.frontend.rule=Host:@@ -R. => -traefik. -R. scrimp.domains=@@
            traefik.tcp.routers.a.rule=HostSNI(`*`) -R. => -traefik. scrimp.protocol=tcp scrimp.listen-port=TCP scrimp.allow=127.0.0.1
            R.a.rule=HostRegexp(`@@`) => -R. scrimp.domains=@@
            R.a.Rule=Host(`other.test`) => -R.a.Rule
            R.a.entrypoints=web M.#.redirectscheme.scheme=https => -R.a.middlewares
            -R.a.rule R.a.tls=true => R.a.rule=Host(`@@`)
            R.a.service=other@file => scrimp.enable=false
            R.a.service=api@internal => scrimp.enable=false
            R.a.tls.options=mutual@file => -R.a.tls scrimp.filters.0.auth.client-ca=PEM
            R.a.middlewares=, => -R.a.middlewares
            S.passhostheader=false => -S. label
            S.server.url=http://other => scrimp.enable=false
            S.server.weight=2 => -S. scrimp.weight=2
            S.strategy=p2c => -S. scrimp.balance=round-robin
            S.healthcheck.method=HEAD => -S. scrimp.health.path=/
            S.server.scheme=https S.serverstransport=insecure@file => scrimp.backend-tls.insecure=true
            M.#.compress=true & R.a.rule=Host(`other.test`) M.#.stripprefix.prefixes=/old => -M.
            R.b.rule=Host(`@@`) R.b.middlewares=# M.#.compress=true -R.a.middlewares => -R.a
            R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated`) R.a.priority=1 & R.a.priority=100 => R.a.priority=200
            R.a.rule=PathPrefix(`/own`) R.a.priority=900 & R.a.tls=false => R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated`)
            R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated`) M.#USERS & R.a.tls=false => R.a.rule=Host(`@@`)&&PathPrefix(`/unrelated/`)
            """;

    /** These hints appear only once {@code docker.entrypoints} is set. */
    private static final String LATER_HINTS = """
            R.a.entrypoints=vpn => choose:list
            R.a.entrypoints=homesec,lan => paste
            R.a.entrypoints=authenticated,lan => paste
            """;

    private static final Map<String, String> BLANKS = Map.of(
            "PATH", "/old",
            "NEW PATH", "/new",
            "PREFIX", "/new",
            "URL", "/new",
            "HEADER NAME", "X-A",
            "ADDRESS/BITS", "127.0.0.1/32",
            "LOGIN NAME", "sso",
            "HASH", USERS.split(":")[1],
            "NAME", "anna",
            "NAME=VALUE", "traefik.external=true");

    /** A line of {@link #HINTS} and its container. */
    private final class Hinted {
        private final String name;
        private final String line;
        private final Map<String, String> labels = new LinkedHashMap<>();
        private final int port;
        private List<String> hints = List.of();

        Hinted(String name, String line) throws IOException {
            this.name = name;
            this.line =
                    line.replace("#", "m" + name).replace("@@", name + ".test").replace("USERS", USERS);
            String rule = "R.a.rule=Host(`" + name + ".test`) ";
            String[] containers = this.line.split(" => ")[0].split(" & ");
            if (containers.length > 1) {
                run(name + "-neighbour", (rule + containers[1]).split(" "));
            }
            port = serve(name, line.contains("server.scheme=https"));
            String middleware = containers[0].contains("M.") ? "R.a.middlewares=m" + name + " " : "";
            Stream.of((rule + middleware + containers[0]).split(" ")).forEach(this::edit);
            create();
        }

        private void edit(String step) {
            if (step.startsWith("-")) {
                labels.keySet().removeIf(label -> expand(label).startsWith(expand(step.substring(1))));
            } else {
                String[] label = step.split("=", 2);
                labels.put(
                        label[0],
                        label[1].replace("PORT", Integer.toString(port))
                                .replace("TCP", Integer.toString(tcpPort))
                                .replace("PEM", TestCertificateAuthority.pem(AUTHORITY.certificate())));
            }
        }

        private void create() {
            start(name, port, labels.entrySet().stream().map(Object::toString).toArray(String[]::new));
        }

        void follow(String loginUrl) throws IOException {
            Map<String, String> before = Map.copyOf(labels);
            for (String step : line.split(" => ")[1].split(" ")) {
                if (step.equals("paste")) {
                    for (String hint : hints) {
                        pasteHint(filledIn(hint), loginUrl);
                    }
                } else if (step.startsWith("write:")) {
                    String list = filledIn(hints.get(0)).split(step.substring(6) + "[a-z ]*, write ", 2)[1];
                    paste("{\"middlewares\": {\"%s\": %s}}"
                            .formatted(labels.get("R.a.middlewares"), new ObjectMapper().readTree(list)));
                } else if (step.startsWith("choose:")) {
                    // The owner knows that the entry point of the other sites is public.
                    String hint = filledIn(hints.get(0)).replace("\"websecure\":\"CHOICE\"", "\"websecure\":[]");
                    String choice = found("(\\[[^;]*]) [a-z ]*" + step.substring(7), hint)
                            .get(0);
                    pasteHint(hint.replace("\"CHOICE\"", choice), loginUrl);
                } else if (step.equals("label")) {
                    edit(proposedLabel(hints.get(0)));
                } else {
                    edit(step);
                }
            }
            for (String named : found("label (scrimp\\.[\\w.-]*\\w)", String.join(" ", hints))) {
                assertThat(labels.keySet()).as(line).anyMatch(label -> label.startsWith(named));
            }
            if (!labels.equals(before)) {
                engine.destroy(name);
                create();
            }
        }

        void check(SoftAssertions softly) throws IOException {
            String url = "https://" + name + ".test/unrelated/a?b";
            if (line.contains("enable=false")) {
                softly.assertThat(curl(url)).as(line).startsWith("HTTP/1.1 404");
                return;
            }
            String[] client = {
                "-H",
                "Key: auth",
                "-u",
                "anna:secret",
                "--cert",
                directory + "/client.pem",
                "--key",
                directory + "/client.key"
            };
            String answer = line.contains("tcp")
                    ? output(List.of(
                            "curl", "-si", "-m", "5", "--noproxy", "*", "127.0.0.1:" + tcpPort + "/unrelated/a?b"))
                    : curl(url, client);
            softly.assertThat(answer)
                    .as(line)
                    .contains(name + " got " + (line.contains("addprefix") ? "/new" : "") + "/unrelated/a?b ");
            if (line.contains("auth")
                    || line.contains("choose:list")
                    || line.contains("ClientIP")
                    || line.contains(",lan")) {
                softly.assertThat(curl(url, "--interface", "127.0.0.9"))
                        .as(line)
                        .startsWith("HTTP/1.1 4");
            }
            if (line.contains("noop@internal")) {
                softly.assertThat(curl("https://" + name + ".test/metrics"))
                        .as(line)
                        .startsWith("HTTP/1.1 404");
            }
            if (line.contains(",lan")) {
                softly.assertThat(curl(url)).as(line).contains(" got ");
            }
            if (line.contains("authenticated")) {
                softly.assertThat(curl(url, "--interface", "127.0.0.9", "-u", "anna:secret"))
                        .as(line)
                        .contains(" got ");
            }
        }
    }

    @Test
    void everyFollowedHintLeavesAnUnrelatedPathUnchanged() throws Exception {
        AUTHORITY.issue("anna").write(directory.resolve("client.pem"), directory.resolve("client.key"));
        int gate = RefusingAddress.portForLater();
        rig.closing(TestEndpoint.at(new InetSocketAddress("127.0.0.2", gate), (request, in, out) -> {
            int status = request.headers().containsKey("authorization") ? 200 : 401;
            out.write(("HTTP/1.1 " + status + " \r\nContent-Length: 0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        }));
        start("gate", gate, "scrimp.domains=gate.test");
        String loginUrl = "http://127.0.0.2:" + gate + "/verify";
        ArrayNode domains = logins.addObject()
                .put("name", "sso")
                .put("url", loginUrl)
                .putArray("domains")
                .add("a.test");
        List<Hinted> all = new ArrayList<>();
        Scrimp balancer = startBalancer(true);

        for (String table : List.of(HINTS, LATER_HINTS)) {
            int first = all.size();
            for (String line :
                    table.replace("GATE", Integer.toString(gate)).lines().toList()) {
                Hinted hinted = new Hinted("c" + all.size(), line);
                all.add(hinted);
                if (line.contains("=auth")) {
                    domains.add(hinted.name + ".test");
                }
            }
            balancer = restart(balancer);
            List<Hinted> added = all.subList(first, all.size());
            for (Hinted hinted : added) {
                Waiting.until(hinted.line, () -> !(hinted.hints = hintsFor(hinted.name)).isEmpty());
            }
            for (Hinted hinted : added) {
                hinted.follow(loginUrl);
            }
            if (first == 0) {
                paste("""
                        {"entrypoints": {"websecure": [], "lan": [{"allow": "127.0.0.0/30"}],
                         "authenticated": [{"auth": {"login": "sso"}}]}}""");
            }
        }
        restart(balancer);

        Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            var softly = new SoftAssertions();
            for (Hinted hinted : all) {
                softly.assertThat(hintsFor(hinted.name)).as(hinted.line).isEmpty();
                hinted.check(softly);
            }
            softly.assertAll();
        });
        for (String host : List.of("c0", "c1")) {
            assertThat(curl("https://" + host + ".test/.well-known/caldav"))
                    .startsWith("HTTP/1.1 301")
                    .contains("/remote.php/dav/");
        }
        assertThat(curl("https://c2.test/old")).contains("got /new ");
        assertNoOtherHintExists(
                all.stream().flatMap(hinted -> hinted.hints.stream()).collect(Collectors.joining("\n")));
    }

    /** Every text of several words in the classes that write hints must have been shown, and every kind of middleware tried. */
    private static void assertNoOtherHintExists(String shown) throws IOException {
        Path sources = Path.of(
                "features/hosting/src/main/java",
                ScriptedEngine.class.getPackageName().split("\\."));
        for (String type :
                List.of("TraefikAdvice", "TraefikLabelAdvice", "TraefikLabels", "TraefikConflicts", "Translation")) {
            String code = Files.readString(sources.resolve(type + ".java")).replaceAll("(?m)^ *(/?\\*|//).*", "");
            List<String> texts = found("\"((?:[^\"\\\\\n]|\\\\.)*)\"", code).stream()
                    .filter(literal -> literal.contains(" "))
                    .flatMap(literal -> Stream.of(
                            literal.replace("\\\"", "'").replace('\'', '"').split("%s")))
                    .toList();
            assertThat(texts)
                    .isNotEmpty()
                    .allSatisfy(text -> assertThat(shown.replace('\'', '"').contains(text))
                            .as("a line of HINTS leads to <%s> of %s", text, type)
                            .isTrue());
            for (String entries : found("(?s)REPLACEMENTS = Map.of\\((.*?)\\);", code)) {
                assertThat(shown)
                        .contains(found("\"([^\"]+)\", \"", entries).stream()
                                .map(key -> key + "=")
                                .toList());
            }
            for (String kinds : found("(?m)^ *case (.*) ->", type.equals("TraefikAdvice") ? code : "")) {
                assertThat(HINTS)
                        .contains(found("\"(\\w+)\"", kinds).stream()
                                .map(kind -> "M.#." + kind)
                                .toList());
            }
        }
    }

    private static List<String> found(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String filledIn(String hint) {
        String text = hint;
        for (Map.Entry<String, String> blank : BLANKS.entrySet()) {
            text = text.replace('"' + blank.getKey() + '"', '"' + blank.getValue() + '"');
        }
        return text;
    }

    private void pasteHint(String hint, String loginUrl) throws IOException {
        paste(hint.split("\"docker\": ", 2)[1]);
        if (hint.contains("\"logins\": ")) {
            var login = (ObjectNode) new ObjectMapper()
                    .readTree(hint.split("\"logins\": ", 2)[1])
                    .get(0);
            logins.add(hint.contains("publish its port and use that address") ? login.put("url", loginUrl) : login);
        }
    }

    private String status() throws IOException {
        String socket = directory.resolve("state/admin-lb/socket").toString();
        return output(List.of("curl", "-s", "--unix-socket", socket, "http://localhost/api/v1/status"));
    }

    /** Returns the message and the hint of each problem of a container. */
    private List<String> hintsFor(String container) throws IOException {
        return new ObjectMapper()
                .readTree(status()).findParents("hint").stream()
                        .map(problem -> problem.path("message").asText() + " "
                                + problem.path("hint").asText())
                        .filter(Pattern.compile("containers? (\\S+, )*" + container + "[ ,]")
                                .asPredicate())
                        .distinct()
                        .toList();
    }

    private Scrimp onTerminal(String command) throws Exception {
        return rig.scrimp(command)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .under(List.of("bash", "-c", "exec script -qec \"${*@Q}\" /dev/null", "bash"))
                .start();
    }

    private int confirmOnTerminal(String answer) throws Exception {
        Scrimp command = onTerminal("confirm");
        command.awaitStdout(line -> line.contains("site: a.test/ (open to everybody)"), "the list of routes");
        command.awaitStdout(line -> line.contains("whole segments"), "the note on partial segments");
        command.say(answer);
        command.awaitStdout(line -> line.contains("Publish these routes? [y/N]"), "the question");
        return command.awaitExit();
    }
}
