package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static io.scrimplb.app.main.cli.OperatedSites.HASH;
import static io.scrimplb.app.main.cli.OperatedSites.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code scrimp config export} and {@code apply}, with load balancers in this JVM. */
class ConfigExportTest {
    private static final String DOCKER = "docker: {socket: 'ENGINE'}";
    private static final String WARNED = "to accept the warnings, add --yes";

    @TempDir
    Path directory;

    private OperatedSites sites;
    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory.resolve("first"), "", DOCKER);
        balancer = sites.balancer;
    }

    @AfterEach
    void stop() throws IOException {
        sites.close();
    }

    private OperatedSites emptyMachine() throws Exception {
        return new OperatedSites(directory.resolve("second"), "", DOCKER);
    }

    private String export(String... flags) {
        return exportOf(sites, flags);
    }

    private static String exportOf(OperatedSites machine, String... flags) {
        return machine.balancer.command(line(flags, "config", "export")) + "\n";
    }

    private CommandedBalancer.Outcome apply(String text, String... flags) throws IOException {
        return applyTo(sites, text, flags);
    }

    private CommandedBalancer.Outcome applyTo(OperatedSites machine, String text, String... flags) throws IOException {
        Path file = Files.writeString(directory.resolve("sites.yaml"), text);
        return machine.balancer.run(line(flags, "config", "apply", file.toString()));
    }

    private static String[] line(String[] flags, String... command) {
        return Stream.concat(Stream.of(command), Stream.of(flags)).toArray(String[]::new);
    }

    private static String succeeded(CommandedBalancer.Outcome outcome) {
        assertThat(outcome.code()).as(outcome.toString()).isZero();
        return outcome.output();
    }

    private static String file(String sections) {
        return "scrimp-export: 1\n" + sections + "\nend: true\n";
    }

    private static <T> T typing(String text, Supplier<T> command) {
        InputStream keyboard = System.in;
        System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        try {
            return command.get();
        } finally {
            System.setIn(keyboard);
        }
    }

    private String upload(String domain) throws IOException {
        var issued = TestCertificateAuthority.root("root").issue(domain);
        sites.call(
                "POST",
                "uploaded-certificates",
                Json.text(Map.of("certificate", issued.chainPem(), "key", issued.keyPem())));
        return issued.keyPem();
    }

    @Test
    void anEmptyMachineGetsTheSameSitesWithTheSameProtection() throws Exception {
        int origin = balancer.originPort();
        Path pages = Files.createDirectories(directory.resolve("pages"));
        Files.writeString(pages.resolve("index.html"), "<p>hello");
        sites.up("wiki", "scrimp.domains=wiki.test");
        sites.awaitAnswer("wiki.test/", 200);
        var added = typing("secret\n", () -> balancer.run("add", "wiki", "--password", "anna"));
        assertThat(added.errors()).contains("outside your own files", "scrimp config export");
        balancer.command("add", "blog=" + origin + ",blog.test", "--header", "X-Frame-Options: DENY");
        balancer.command("add", "pages=" + pages + ",pages.test");
        sites.save("admin", "port: ORIGIN", "domains: blog.test", "paths: /admin", PASSWORD);
        sites.call(
                "PUT",
                "config/static-backends/nas",
                "{'address': '127.0.0.1:" + origin + "', 'domains': 'nas.test', 'allow': '192.0.2.0/24'}");
        sites.call("PUT", "config/defaults/applications", "{'queue-size': 7}");
        balancer.command("ban", "203.0.113.7");
        String exported = export();
        assertThat(exported)
                .doesNotContain("local-to", directory.resolve("first").toString());

        try (OperatedSites rebuilt = emptyMachine()) {
            assertThat(succeeded(applyTo(rebuilt, exported))).contains("add applications/wiki", "Applied.");
            rebuilt.up("wiki", "scrimp.domains=wiki.test");

            rebuilt.awaitRefusal("wiki.test/", 401);
            for (String address : new String[] {"wiki.test/", "blog.test/", "blog.test/admin", "nas.test/"}) {
                rebuilt.awaitAnswer(address, sites.stranger(address));
                assertThat(rebuilt.anna(address)).as(address).isEqualTo(sites.anna(address));
            }
            assertThat(rebuilt.anna("wiki.test/")).isEqualTo(200);
            rebuilt.awaitAnswer("pages.test/", 200);
            assertThat(rebuilt.call("GET", "bans", "")).contains("203.0.113.7");
            assertThat(exportOf(rebuilt)).isEqualTo(exported);
            assertThat(succeeded(applyTo(rebuilt, exported))).isEqualTo("Nothing to change.");
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aUserWhoWasDeletedFromALabelStaysOutOnTheRebuiltMachine() throws Exception {
        sites.up("wiki", "scrimp.domains=wiki.test", "scrimp.password=" + ANNA);
        sites.awaitRefusal("wiki.test/", 401);
        typing("other\n", () -> balancer.command("add", "wiki", "--password", "bob"));

        try (OperatedSites rebuilt = emptyMachine()) {
            succeeded(applyTo(rebuilt, export()));
            rebuilt.up("wiki", "scrimp.domains=wiki.test", "scrimp.password=carl:" + HASH);

            rebuilt.awaitRefusal("wiki.test/", 401);
            assertThat(rebuilt.anna("wiki.test/")).isEqualTo(401);
            assertThat(CommandedBalancer.status(rebuilt.balancer.port(), "wiki.test", "/", "bob:other"))
                    .isEqualTo(200);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void theSameSettingsGiveTheSameBytesHoweverTheyWereWritten() throws Exception {
        sites.call("PUT", "config/applications/wiki", "{'queue-size': 7, 'cache': '5s', 'compress': true}");
        String exported = export();

        sites.call("PUT", "config/applications/wiki", "{'compress': true, 'queue-size': '7', 'cache': '5s'}");
        sites.call("PUT", "config/applications/gone", "{}");
        balancer.command("ban", "203.0.113.7", "--for", "1h");
        balancer.stop();
        balancer.start();

        assertThat(export()).isEqualTo(exported).contains("""
                applications:
                  wiki:
                    cache: 5s
                    compress: true
                    queue-size: 7
                """);
        assertThat(succeeded(apply(exported))).isEqualTo("Nothing to change.");
        assertThat(sites.call("GET", "bans", "")).contains("203.0.113.7");
    }

    @Test
    @Tag(Part.SLOW)
    void secretsAreLeftOutAndKeptUnlessTheyAreAskedFor() throws Exception {
        sites.save("api", "port: ORIGIN", "filters: [{headers: {request: {set: {X-Upstream: hush-1}}}}]");
        upload("a.example.com");
        sites.call("PUT", "wildcards/*.example.com", "{'provider': 'hetzner', 'token': 'hush-2'}");
        String complete = export("--secrets");
        String exported = export();
        assertThat(complete).contains("hush-1", "hush-2", "PRIVATE KEY");
        assertThat(exported).doesNotContain("hush", "PRIVATE KEY").contains("a.example.com", "hetzner");
        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "GET", "config-export?secrets=true", "")
                        .status())
                .isEqualTo(403);

        succeeded(apply(exported.replace("    port:", "    compress: true\n    port:")));
        assertThat(export("--secrets").replace("    compress: true\n", "")).isEqualTo(complete);

        try (OperatedSites rebuilt = emptyMachine()) {
            assertThat(applyTo(rebuilt, exported, "--yes").errors())
                    .containsPattern("sites.yaml:\\d+:\\d+ .*x-upstream.* was left out of the export");
            var withoutKeys = applyTo(rebuilt, exported.replace("X-Upstream: \"********\"", "X-Upstream: hush-1"));
            assertThat(withoutKeys.output())
                    .contains("certificate a.example.com is skipped", "*.example.com is skipped");
            assertThat(withoutKeys.errors()).contains(WARNED);

            assertThat(succeeded(applyTo(rebuilt, complete))).doesNotContain("hush", "PRIVATE KEY");
            assertThat(exportOf(rebuilt, "--secrets")).isEqualTo(complete);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void protectionIsLostOnlyWithConsent() throws Exception {
        String port = "port: " + balancer.originPort();
        String both = "- {name: a, " + port + ", domains: a.test, PASSWORD}\n- {name: b, " + port
                + ", domains: b.test, PASSWORD}";
        sites.save("two", "# Keep this comment.", both.replace("PASSWORD", PASSWORD));
        sites.call("PUT", "config/applications/absent", "{'password': '" + ANNA + "', 'compress': true}");
        String exported = export();
        String open = exported.replaceAll(" *password: .*\n", "");

        String shown = succeeded(apply(open, "--dry-run", "--yes"));
        assertThat(shown)
                .contains("- password: anna:********", "warning: b loses protection: password")
                .contains("warning: absent loses protection: password")
                .doesNotContain(HASH);
        assertThat(apply(open).errors()).contains(WARNED);
        assertThat(apply(exported.replace("anna:", "bob:")).errors()).contains(WARNED);
        assertThat(export()).isEqualTo(exported);
        assertThat(sites.stranger("a.test/")).isEqualTo(401);

        succeeded(apply(open, "--yes"));
        sites.awaitAnswer("a.test/", 200);
        sites.awaitAnswer("b.test/", 200);
        assertThat(sites.file("two")).content().startsWith("# Keep this comment.");
    }

    @Test
    @Tag(Part.SLOW)
    void anEntryThatTheFileLacksIsRemovedWithConsentAndASectionIsKept() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test");
        Files.writeString(sites.file("notes"), "# Nothing yet.\n");
        balancer.command("ban", "203.0.113.7");
        String withoutFiles = file("application-files: {}");

        var refused = apply(withoutFiles);
        assertThat(refused.output()).contains("warning: application-files/blog.yaml is removed");
        assertThat(refused.errors()).contains(WARNED);
        assertThat(sites.file("blog")).exists();

        succeeded(apply(withoutFiles, "--yes"));
        assertThat(sites.file("blog")).doesNotExist();
        assertThat(sites.file("notes")).exists();
        assertThat(sites.call("GET", "bans", "")).contains("203.0.113.7");
    }

    @Test
    @Tag(Part.SLOW)
    void onlyTheDifferenceThatWasShownIsApplied() throws Exception {
        sites.call("PUT", "config/applications/wiki", "{'compress': true}");
        String text = file("applications: {}");
        String revision = Json.parse(put("?dry-run=true", Map.of("text", text)).body())
                .path("revision")
                .asText();
        assertThat(put("", Map.of("text", text)).status()).isEqualTo(409);
        sites.call("PATCH", "config/applications/wiki", "{'queue-size': 7}");

        assertThat(put("", Map.of("text", text, "revision", revision)).status()).isEqualTo(412);
        assertThat(export()).contains("queue-size: 7");
    }

    private AdminClient.Reply put(String query, Map<String, String> body) throws IOException {
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config-export" + query, Json.text(body));
    }

    @Test
    @Tag(Part.SLOW)
    void aWriteThatFailsTakesBackAllOthers() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test");
        Path target = Files.writeString(sites.file("blog").resolveSibling("target.txt"), "port: 1\ndomains: z.test\n");
        Files.createSymbolicLink(sites.file("zoo"), target.getFileName());
        sites.call("PUT", "wildcards/*.example.com", "{'provider': 'hetzner', 'token': 'hush'}");
        balancer.command("ban", "203.0.113.7", "--for", "1h");
        String before = export("--secrets");

        var failed = apply(file("""
                application-files:
                  blog.yaml: {port: 2, domains: blog.test}
                  new.yaml: {port: 3, domains: new.test}
                  zoo.yaml: {port: 4, domains: z.test}
                applications: {wiki: {compress: true}}
                bans: [203.0.113.7, 203.0.113.8]
                wildcards: {}"""), "--yes");

        assertThat(failed.errors()).contains("zoo.yaml", "symbolic link");
        assertThat(export("--secrets")).isEqualTo(before);
        assertThat(sites.call("GET", "bans", ""))
                .contains("203.0.113.7", "until")
                .doesNotContain("203.0.113.8");
        sites.awaitAnswer("blog.test/", 200);
    }

    @Test
    @Tag(Part.SLOW)
    void aFileAsPeopleSaveItGivesTheSameResultOrAnErrorWithItsLine() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test", PASSWORD, "error-pages: {502: \"<p>a\\nb\\n\"}");
        String exported = export();
        assertThat(succeeded(apply("\ufeff" + exported.replace("\n", "\r\n").strip())))
                .isEqualTo("Nothing to change.");

        assertInvalid("", "sites.yaml:1:1: the file is empty");
        assertInvalid("port: 3000\n", "sites.yaml:1:1: this file was not written by");
        assertInvalid(exported.substring(0, exported.indexOf("    password")), "cut off");
        assertInvalid(exported.substring(0, exported.indexOf("$2y")), "cut off");
        int line = (int)
                exported.substring(0, exported.indexOf("password:")).lines().count();
        assertInvalid(exported.replace("password:", "pasword:"), "sites.yaml:" + line + ":5 ", "\"password\"");
        assertInvalid(file("aplications: {}"), "sites.yaml:2:1 ", "did you mean \"applications\"");
        assertInvalid(file("application-files:"), "sites.yaml:2:1 ", "to remove them all");
        assertInvalid(file("application-files:\n  ../x.yaml: {port: 1}"), "sites.yaml:3:3 ", "must be a file name");
        assertInvalid(file("applications:\n  wiki: {allow: 10.0.0.300/8}"), "sites.yaml:3:17 ");
        assertInvalid(file("bans:\n  - 203.0.113"), "sites.yaml:3:5 ");
        String guard =
                "protected-routes:\n  %s: {application: a, protection: [{kind: %s, summary: a password, hash: a}]}";
        assertInvalid(file(guard.formatted("a.test", "identity")), "sites.yaml:3:3 ", "is not a route");
        assertInvalid(file(guard.formatted("A_/x", "identity")), "sites.yaml:3:3 ", "is not a route");
        assertInvalid(file(guard.formatted("a.test/", "pasword")), "sites.yaml:3:3 ", "kind");
        assertInvalid(
                file("application-files:\n  a.yaml: {port: 1}\n  b.yaml: {name: a, port: 2, paths: /b}"),
                "sites.yaml:4:3 ",
                "defines a too");
        assertThat(export()).isEqualTo(exported);
    }

    private void assertInvalid(String text, String... message) throws IOException {
        var outcome = apply(text, "--yes");
        assertThat(outcome.code()).as(outcome.toString()).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(outcome.errors())
                .contains(message)
                .endsWith("nothing was changed")
                .hasLineCount(2);
    }

    @Test
    @Tag(Part.SLOW)
    void aDirectoryMayArriveLaterButMustNotContainTheState() throws Exception {
        String site = "application-files: {site.yaml: {domains: site.test, files: '%s'}}";

        assertThat(apply(file(site.formatted(directory.resolve("first")))).errors())
                .contains("would expose the state directory");
        String later = file(site.formatted(directory.resolve("later")));
        assertThat(put("", Map.of("text", later)).body()).contains("only on the machine itself");
        succeeded(apply(later));

        Files.writeString(Files.createDirectory(directory.resolve("later")).resolve("index.html"), "<p>hello");
        sites.awaitAnswer("site.test/", 200);
    }

    @Test
    @Tag(Part.SLOW)
    void anInvalidApplicationFileIsNotSilentlyLeftOut() throws Exception {
        Files.writeString(sites.file("admin"), "port: 3000\npasword: x\n");

        assertThat(balancer.refusal("config", "export")).contains("admin.yaml:2:1", "nothing was exported");

        Files.writeString(sites.file("admin"), "port: 3000\n");
        assertThat(export()).contains("admin.yaml");
    }

    @Test
    @Tag(Part.SLOW)
    void aRouteThatIsClosedStaysClosedOnAnotherMachineUntilItIsReopenedThere() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test", PASSWORD);
        sites.save("shop", "port: ORIGIN", "domains: shop.test", PASSWORD, "protected-paths: /admin");
        sites.save("moved", "port: ORIGIN", "domains: old.test", PASSWORD);
        sites.save("stood", "port: ORIGIN", "domains: stood.test", PASSWORD, "public: true");
        String wide = "allow: 127.0.0.0/8";
        sites.save(
                "lan",
                "port: ORIGIN",
                "domains: lan.test",
                wide,
                "filters: [{when: {paths: /admin}, allow: 192.0.2.0/24}]");
        sites.awaitRefusal("stood.test/", 401);
        sites.awaitRefusal("lan.test/admin", 403);
        sites.save("lan", "port: ORIGIN", "domains: lan.test", wide);
        sites.save("blog", "port: ORIGIN", "domains: blog.test");
        sites.save("shop", "port: ORIGIN", "domains: shop.test");
        sites.save("moved", "port: ORIGIN", "domains: new.test");
        sites.save("stood", "port: ORIGIN", "domains: stood.test", "public: true");
        List<String> closed = List.of("blog.test/", "shop.test/admin", "new.test/", "stood.test/", "lan.test/admin");
        for (String address : closed) {
            sites.awaitRefusal(address, 503);
        }
        String exported = export();

        try (OperatedSites rebuilt = emptyMachine()) {
            assertThat(applyTo(rebuilt, exported, "--yes").toString()).containsPattern("answer 503.*blog.test");

            for (String address : closed) {
                assertThat(rebuilt.stranger(address)).as(address).isEqualTo(503);
            }
            assertThat(rebuilt.stranger("shop.test/")).isEqualTo(200);
            assertThat(rebuilt.stranger("lan.test/")).isEqualTo(200);
            assertThat(exportOf(rebuilt)).isEqualTo(exported);

            rebuilt.save("moved", "port: ORIGIN", "domains: newer.test");
            rebuilt.awaitRefusal("newer.test/", 503);

            rebuilt.balancer.command("reopen", "blog.test", "--yes");
            rebuilt.save("moved", "port: " + balancer.originPort(), "domains: new.test", "public: true");
            rebuilt.awaitAnswer("new.test/", 200);
            String opened = exported.replace("domains: new.test", "domains: new.test\n    public: true");
            assertThat(succeeded(applyTo(rebuilt, opened))).isEqualTo("Nothing to change.");
            assertThat(rebuilt.stranger("blog.test/")).isEqualTo(200);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void whatAContainerProtectsIsClosedUntilItArrives() throws Exception {
        String[] top = {"scrimp.domains=top.test", "scrimp.password=" + ANNA};
        sites.up("top", top);
        sites.awaitRefusal("top.test/", 401);
        sites.save("kid", "port: ORIGIN", "domains: top.test", "paths: /kid");
        sites.awaitRefusal("top.test/kid", 401);

        try (OperatedSites rebuilt = emptyMachine()) {
            succeeded(applyTo(rebuilt, export(), "--yes"));
            assertThat(rebuilt.stranger("top.test/kid")).isEqualTo(503);

            rebuilt.up("top", top);
            rebuilt.awaitRefusal("top.test/kid", 401);
            assertThat(rebuilt.anna("top.test/kid")).isEqualTo(200);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aFileThatWasEditedAfterTheExportCanChangeOrEndProtectionOnAnEmptyMachine() throws Exception {
        sites.save("one", "port: ORIGIN", "domains: one.test", PASSWORD);
        sites.save("123", "port: ORIGIN", "domains: two.test", OperatedSites.ALLOW);
        sites.save("gone", "port: ORIGIN", "domains: old.test", PASSWORD);
        sites.awaitRefusal("old.test/", 401);
        sites.save("gone", "port: ORIGIN", "domains: free.test", "public: true");
        sites.awaitAnswer("free.test/", 200);
        String edited = export().replace("anna:", "bob:").replace("allow: 192.0.2.0/24", "public: true");

        try (OperatedSites rebuilt = emptyMachine()) {
            succeeded(applyTo(rebuilt, edited, "--yes"));

            assertThat(rebuilt.anna("one.test/")).isEqualTo(401);
            assertThat(rebuilt.stranger("two.test/")).isEqualTo(200);
            assertThat(rebuilt.stranger("free.test/")).isEqualTo(200);
            assertThat(succeeded(applyTo(rebuilt, edited))).isEqualTo("Nothing to change.");
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aFailedApplyClosesNoRouteAndTheNextAttemptDoes() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test");
        Path target = Files.writeString(sites.file("blog").resolveSibling("target.txt"), "port: 1\ndomains: z.test\n");
        Files.createSymbolicLink(sites.file("zoo"), target.getFileName());
        sites.awaitAnswer("blog.test/", 200);
        String routes = """
                protected-routes:
                  blog.test/admin: {application: admin, protection: [{kind: identity, summary: a password, hash: a}]}
                  ":5432 tcp": {application: db, protection: [{kind: network, summary: an allow list, hash: b}]}
                """;
        String files =
                "application-files: {blog.yaml: {port: %d, domains: blog.test}, zoo.yaml: {port: 4, domains: z.test}}"
                        .formatted(balancer.originPort());
        String before = export();

        assertThat(apply(file(routes + files)).errors()).contains("symbolic link");
        assertThat(sites.stranger("blog.test/admin")).isEqualTo(200);
        assertThat(export()).isEqualTo(before);

        succeeded(apply(file(routes)));
        balancer.stop();
        balancer.start();
        sites.awaitRefusal("blog.test/admin", 503);
        assertThat(export()).contains(":5432 tcp");
    }

    @Test
    @Tag(Part.SLOW)
    void aFileThatOnlyNamesInheritedProtectionIsAppliedWithConsent() throws Exception {
        String site = "\napplication-files: {kid.yaml: {port: 1}}";
        assertAsks(file("closed-routes: ['http://blog.test/']" + site), "closed-routes cannot be restored");
        String inherited =
                file("inherited-protection: {kid: [{from: top, kind: identity, filter: a password}]}" + site);
        assertAsks(inherited, "inherited-protection cannot be restored");
        succeeded(apply(inherited, "--yes"));
    }

    @Test
    @Tag(Part.SLOW)
    void theLoopbackAddressOfAnotherLoadBalancerDoesNotComeToMeanThisOne() throws Exception {
        String address = "127.0.0.1:" + balancer.originPort();
        sites.call(
                "PUT",
                "config/static-backends/far",
                "{'address': '%s', 'domains': 'far.test', 'local-to': {'%1$s': '0123456789abcdef'}}"
                        .formatted(address));
        String exported = export();
        assertThat(exported).contains(": elsewhere").doesNotContain("0123456789abcdef");

        succeeded(apply(exported.replace("far.test", "other.test")));
        assertThat(sites.call("GET", "config/static-backends/far", "")).contains("other.test", "0123456789abcdef");

        try (OperatedSites rebuilt = emptyMachine()) {
            succeeded(applyTo(rebuilt, exported, "--yes"));
            rebuilt.awaitRefusal("far.test/", 503);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aProtectedPathIsNeverOpenWhileTheSiteAroundItArrives() throws Exception {
        String port = "port: " + balancer.originPort();
        var sections = new StringBuilder("application-files:\n  a.yaml: {" + port + ", domains: a.test}\n");
        sections.append("  z.yaml: {" + port + ", domains: a.test, paths: /one, " + PASSWORD + "}\n");
        sections.append("static-backends:\n");
        for (int i = 0; i < 60; i++) {
            sections.append("  b-%d: {address: '127.0.0.1:1', domains: b-%1$d.test}\n".formatted(i));
        }
        sections.append("  two: {address: '127.0.0.1:1', domains: a.test, paths: /two, " + PASSWORD + "}");
        var applying = new FutureTask<>(() -> apply(file(sections.toString())));

        new Thread(applying).start();
        while (!applying.isDone()) {
            assertThat(sites.stranger("a.test/one")).isNotEqualTo(200);
            assertThat(sites.stranger("a.test/two")).isNotEqualTo(200);
        }

        succeeded(applying.get());
        sites.awaitAnswer("a.test/", 200);
    }

    @Test
    @Tag(Part.SLOW)
    void anInvalidFileIsShownAndReplacedOnlyAtTheSocket() throws Exception {
        Files.writeString(sites.file("admin"), "port: 3000\ntoken: hush\n");
        String text = file("application-files: {admin.yaml: {port: 3000}}");

        var refused = put("?dry-run=true", Map.of("text", text));

        assertThat(refused.body()).doesNotContain("hush").contains("admin.yaml", "on the machine itself");
        assertThat(refused.status()).isEqualTo(422);
        assertThat(succeeded(apply(text))).contains("Applied.");
    }

    @Test
    @Tag(Part.SLOW)
    void inheritedProtectionHoldsOnAnotherMachine() throws Exception {
        sites.save("main", "port: ORIGIN", "domains: m.test");
        sites.save("adm", "port: ORIGIN", "domains: m.test", "paths: /admin", OperatedSites.ALLOW);
        sites.save("top", "port: 1", "domains: top.test", PASSWORD);
        sites.save("kid", "port: 2", "domains: top.test", "paths: /admin");
        sites.save("stays", "port: 3", "domains: top.test", "paths: /stays");
        sites.awaitRefusal("top.test/stays", 401);
        sites.save("main", "port: ORIGIN", "domains: m2.test");
        balancer.command("add", "kid", "--unset", "domains");
        sites.awaitRefusal("m2.test/admin/", 403);
        sites.awaitRefusal("other.test/admin/", 401);
        String exported = export();
        assertThat(succeeded(apply(exported))).isEqualTo("Nothing to change.");

        try (OperatedSites rebuilt = emptyMachine()) {
            succeeded(applyTo(rebuilt, exported, "--yes"));

            assertThat(rebuilt.stranger("m2.test/admin/")).isEqualTo(403);
            assertThat(rebuilt.stranger("m2.test/")).isEqualTo(200);
            assertThat(rebuilt.stranger("other.test/admin/")).isEqualTo(401);
            assertThat(rebuilt.stranger("top.test/stays")).isEqualTo(401);
            assertThat(exportOf(rebuilt)).isEqualTo(exported);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aNewPublicRouteAndARenamedApplicationNeedConsent() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test", OperatedSites.ALLOW);
        sites.save("open", "port: 1", "domains: open.test", "public: true");
        String exported = export();
        String below = "domains: blog.test, paths: /admin, public: true";

        assertAsks(
                exported.replace("  blog.yaml:", "  hole.yaml: {port: 1, " + below + "}\n  blog.yaml:"),
                "hole says 'public: true'");
        assertAsks(file("static-backends: {far: {address: '127.0.0.1:1', " + below + "}}"), "far says 'public: true'");
        assertAsks(file("applications: {later: {public: true}}"), "applications/later gets 'public'");
        assertAsks(
                exported.replace("domains: open.test", "domains: blog.test\n    paths: /admin"),
                "open says 'public: true'");
        assertAsks(exported.replace("allow: 192.0.2.0/24", "allow: 127.0.0.0/8\n    name: journal"), "blog is removed");
        succeeded(apply(exported.replace(" port: 1\n", " port: 2\n")));
    }

    @Test
    @Tag(Part.SLOW)
    void aListFileThatIsMissingNeedsConsent() throws Exception {
        String site = "application-files: {a.yaml: {port: 1, allow: 'file:%s'}}";

        assertAsks(file(site.formatted(directory.resolve("list"))), "a answers 503 until the address list");
        succeeded(apply(file(site.formatted(Files.writeString(directory.resolve("list"), "192.0.2.1\n")))));
    }

    private void assertAsks(String text, String warning) throws IOException {
        var refused = apply(text);
        assertThat(refused.output()).contains("warning: " + warning);
        assertThat(refused.errors()).contains(WARNED);
    }

    @Test
    @Tag(Part.SLOW)
    void anApplicationLeavesAListOnlyWithConsent() throws Exception {
        sites.save("two", "- {name: a, port: 1, domains: a.test}", "- {name: b, port: 1, domains: b.test}");
        String text = file("application-files: {two.yaml: [{name: b, port: 1, domains: b.test}]}");

        assertAsks(text, "a is removed from application-files/two.yaml");
        assertThat(apply(text).output()).contains("- a.domains: a.test").doesNotContain("b.test");
    }

    @Test
    @Tag(Part.SLOW)
    void aSiteThatInheritsIsClosedOnlyWithConsent() throws Exception {
        sites.save("blog", "port: ORIGIN", "domains: blog.test", PASSWORD);
        sites.save("sub", "port: 1", "domains: blog.test", "paths: /sub");
        sites.awaitRefusal("blog.test/sub", 401);
        String exported = export();

        assertAsks(exported.replaceFirst("domains: blog.test", "domains: new.test"), "sub would answer 503");
        succeeded(apply(exported.replace("domains: blog.test", "domains: new.test")));
    }

    @Test
    @Tag(Part.SLOW)
    void eachApplicationHasAnEventAndNoneUndoesTheWholeFile() throws Exception {
        succeeded(apply(file("""
                application-files: {shop.yaml: {port: 1, domains: shop.test}}
                applications: {blog: {compress: true}}
                static-backends: {nas: {address: '127.0.0.1:1', domains: nas.test}}""")));

        await().untilAsserted(() -> assertThat(sites.call("GET", "events", ""))
                .doesNotContain("undo", "revision")
                .contains("applications/blog changed")
                .contains("\"shop\",\"message\":\"added")
                .contains("\"nas\",\"message\":\"added"));
    }

    @Test
    @Tag(Part.SLOW)
    void theFilesAreInForceWhenTheCommandEnds() throws Exception {
        String site = "application-files: {blog.yaml: {port: " + balancer.originPort() + ", domains: %s.test, %s}}";
        for (String host : new String[] {"a", "b", "c", "d", "e"}) {
            String text = file(site.formatted(host, PASSWORD));
            assertThat(put("", Map.of("text", text)).status()).isEqualTo(200);
            assertThat(sites.stranger(host + ".test/")).isEqualTo(401);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aThousandApplicationsAreApplied() throws Exception {
        var sections = new StringBuilder("application-files:\n");
        for (int i = 0; i < 1000; i++) {
            sections.append("  site-%d.yaml:\n    port: %d\n    domains: site-%1$d.test\n    password:\n"
                    .formatted(i, balancer.originPort()));
            Stream.of("anna", "bob", "carl").forEach(user -> sections.append("      - " + user + ":" + HASH + "\n"));
        }
        assertThat(sections.length()).isGreaterThan(256 * 1024);

        succeeded(apply(file(sections.toString())));

        sites.awaitRefusal("site-999.test/", 401);
        assertThat(succeeded(apply(export()))).isEqualTo("Nothing to change.");
    }
}
