package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ALLOW;
import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static io.scrimplb.app.main.cli.OperatedSites.HASH;
import static io.scrimplb.app.main.cli.OperatedSites.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An omission opens nothing, and each way of saying that something is to be public opens it. */
@Tag(Part.SLOW)
class OmittedProtectionTest {
    private static final String PORT = "port: ORIGIN";
    private static final String DOMAIN = "domains: a.test";
    private static final String PUBLIC = "public: true";
    private static final String SITE = "a.test/";
    private static final String DOMAIN_LABEL = "scrimp.domains=a.test";
    private static final String CLOSED = "route-protected";

    @TempDir
    Path directory;

    private OperatedSites sites;
    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory, "", "docker: {socket: 'ENGINE'}");
        balancer = sites.balancer;
    }

    @AfterEach
    void stop() throws IOException {
        sites.close();
    }

    private void serveWithPassword() throws IOException {
        sites.save("site", PORT, DOMAIN, PASSWORD);
        sites.awaitRefusal(SITE, 401);
    }

    private void assertThatItStaysOpen(String address) throws Exception {
        sites.awaitAnswer(address, 200);
        sites.restart();
        sites.awaitAnswer(address, 200);
    }

    @Test
    void aFileThatIsCutShortClosesItsSiteUntilItSaysPublic() throws Exception {
        serveWithPassword();

        sites.save("site", PORT, DOMAIN);

        sites.awaitRefusal(SITE, 503);
        assertThat(CommandedBalancer.get(balancer.port(), "a.test", "/", "")).doesNotContain("anna", HASH, "site.yaml");
        sites.restart();
        assertThat(sites.awaitProblem(CLOSED)).contains(PUBLIC, "scrimp reopen").doesNotContain(HASH);
        sites.awaitRefusal(SITE, 503);

        sites.save("site", PORT, DOMAIN, PUBLIC);
        assertThatItStaysOpen(SITE);
        sites.awaitNoProblem(CLOSED);
    }

    @Test
    void aFileThatIsCutBeforeItsDomainsIsNotServedToEverybody() throws Exception {
        serveWithPassword();

        sites.save("site", PORT);

        sites.awaitRefusal("127.0.0.1/", 503);
        sites.awaitRefusal(SITE, 503);

        serveWithPassword();
        assertThat(sites.anna(SITE)).isEqualTo(200);
        sites.awaitRefusal("127.0.0.1/", 404);
    }

    @Test
    void aContainerWhoseLabelIsForgottenIsClosedUntilALabelSaysPublic() throws Exception {
        sites.up("shop", DOMAIN_LABEL, "scrimp.password=" + ANNA);
        sites.awaitRefusal(SITE, 401);

        sites.up("shop", DOMAIN_LABEL);

        await().until(() -> sites.stranger(SITE) == 200
                || sites.problems().toList().toString().contains("reopen"));
        sites.awaitRefusal(SITE, 503);
        assertThat(sites.awaitProblem(CLOSED)).contains("scrimp.public=true");

        sites.up("shop", DOMAIN_LABEL, "scrimp.public=true");
        assertThatItStaysOpen(SITE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "docker: {socket: '%s', constraint: {label: 'public=yes', filters: [{auth: {users: {anna: '%s'}}}]}}",
                "{docker: {socket: '%s'}, password: 'anna:%s'}"
            })
    void aContainerWithAListOfItsOwnIsClosedIfTheFileWithItsPasswordIsLost(String settings) throws Exception {
        Path file =
                Files.writeString(directory.resolve("scrimp.yaml"), settings.formatted(sites.engineAddress(), HASH));
        Map<String, String> variables = Map.of("SCRIMP_DOCKER_SOCKET", sites.engineAddress());
        balancer.restartWith(List.of(file), variables);
        sites.up("shop", DOMAIN_LABEL, "scrimp.allow=127.0.0.0/8");
        sites.awaitRefusal(SITE, 401);

        Files.delete(file);
        balancer.restartWith(List.of(file), variables);

        await().until(() -> sites.call("GET", "status", "").contains("shop"));
        sites.awaitRefusal(SITE, 503);
        sites.reopenAsAdvised(
                await().until(() -> sites.problems().toList().toString(), text -> text.contains("reopen")));
        sites.awaitAnswer(SITE, 200);
    }

    private void closeAdminAndStop() throws IOException {
        sites.save("site", PORT, DOMAIN);
        sites.save("private", PORT, "domains: b.test", PASSWORD);
        sites.save("admin", PORT, DOMAIN, "paths: /admin", ALLOW);
        sites.awaitAnswer("a.test/admin", 403);
        sites.delete("admin");
        sites.awaitRefusal("a.test/admin", 503);
        balancer.stop();
    }

    private void damage(String name, String pattern, String replacement) throws IOException {
        String text = Files.readString(sites.state(name));
        String damaged = text.replaceAll(pattern, replacement);
        assertThat(damaged).isNotEqualTo(text);
        Files.writeString(sites.state(name), damaged);
    }

    /** The damage may leave the line valid JSON, with another route in it. */
    @ParameterizedTest
    @ValueSource(strings = {"/admin=/adm1n", "a\\.test=a.tesu", "(?m)(/admin.*).{20}$=$1"})
    void oneDamagedLineOfTheGuardsNeitherOpensAClosedPathNorClosesAPublicSite(String damage) throws Exception {
        closeAdminAndStop();
        damage("guards.jsonl", damage.split("=", 2)[0], damage.split("=", 2)[1]);

        balancer.launch();

        sites.awaitAnswer(SITE, 200);
        assertThat(sites.stranger("a.test/admin")).isEqualTo(503);
        balancer.command("reopen", "http://a.test:" + balancer.port() + "/admin", "--yes");
        assertThatItStaysOpen("a.test/admin");
    }

    @Test
    void withBothCopiesOfTheGuardsDamagedOnlyProtectedSitesAreServedUntilTheOperatorGivesThemUp() throws Exception {
        closeAdminAndStop();
        damage("guards.jsonl", "(?m)^.*/admin.*$", "{\"rou");
        damage("guards.jsonl.copy", "(?m)^.*/admin.*$", "{\"rou");

        balancer.launch();
        sites.awaitProblem("guards-damaged");
        sites.restart();

        String problem = sites.awaitProblem("guards-damaged");
        await().until(() -> sites.anna("b.test/") == 200);
        assertThat(sites.stranger("b.test/")).isEqualTo(401);
        assertThat(sites.stranger("a.test/admin")).isEqualTo(503);
        assertThat(sites.stranger(SITE)).isEqualTo(503);
        assertThat(problem).contains("scrimp reopen damaged");

        sites.reopenAsAdvised(problem);
        assertThatItStaysOpen(SITE);
        sites.awaitNoProblem("guards-damaged");
    }

    @Test
    void unsetOpensASiteInOneActAndProtectingItAgainDeletesTheKey() throws Exception {
        serveWithPassword();

        balancer.command("add", "site", "--unset", "password");

        assertThat(sites.stranger(SITE)).isEqualTo(200);
        assertThat(sites.file("site")).content().contains(PUBLIC);
        assertThatItStaysOpen(SITE);

        balancer.command("add", "site", "--allow", "192.0.2.0/24");

        assertThat(sites.stranger(SITE)).isEqualTo(403);
        assertThat(sites.file("site")).content().doesNotContain("public");
    }

    @Test
    void unsetEndsOnlyWhatItRemoves() throws Exception {
        sites.save("site", PORT, DOMAIN, PASSWORD, ALLOW);
        sites.awaitRefusal(SITE, 403);

        balancer.command("add", "site", "--unset", "allow");

        assertThat(sites.stranger(SITE)).isEqualTo(401);
        assertThat(sites.file("site")).content().doesNotContain("public");
        sites.save("site", PORT, DOMAIN);
        sites.awaitRefusal(SITE, 503);
    }

    @Test
    void unsetLeavesAPathWithTheProtectionOfItsSite() throws Exception {
        serveWithPassword();
        sites.save("admin", PORT, DOMAIN, "paths: /admin", ALLOW);
        sites.awaitRefusal("a.test/admin", 403);

        assertThat(balancer.command("add", "admin", "--unset", "allow")).contains("inherit");

        assertThat(sites.stranger("a.test/admin")).isEqualTo(401);
        assertThat(sites.file("admin")).content().doesNotContain("public");
    }

    @Test
    void addPublicOpensAFileThatHasLostItsPassword() throws Exception {
        serveWithPassword();
        sites.save("site", PORT, DOMAIN);
        sites.awaitRefusal(SITE, 503);

        balancer.command("add", "site", "--public");

        assertThat(sites.stranger(SITE)).isEqualTo(200);
        assertThat(sites.file("site")).content().contains(PUBLIC);
        assertThatItStaysOpen(SITE);
    }

    @Test
    void addPublicOpensAContainerThatHasLostItsPassword() throws Exception {
        sites.up("shop", DOMAIN_LABEL, "scrimp.password=" + ANNA);
        sites.awaitRefusal(SITE, 401);
        sites.up("shop", DOMAIN_LABEL);
        sites.awaitProblem(CLOSED);

        balancer.command("add", "shop", "--public");

        assertThatItStaysOpen(SITE);
    }

    @Test
    void theNameOfARemovedProtectedApplicationIsOpenOnlyWithPublic() throws Exception {
        serveWithPassword();
        balancer.command("remove", "site");
        sites.save("site", PORT, DOMAIN);
        sites.awaitRefusal(SITE, 503);

        balancer.command("add", "site=" + balancer.originPort() + ",a.test", "--public");

        assertThat(sites.stranger(SITE)).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"applications/site", "defaults/applications", "static-backends/site"})
    void anExplicitNullEndsProtectionAndAPutThatOmitsTheKeyDoesNot(String document) throws Exception {
        String path = "config/" + document;
        String rest = "'compress': true";
        if (document.startsWith("static")) {
            rest = "'domains': 'a.test', 'address': '127.0.0.1:" + balancer.originPort() + "'";
        } else {
            sites.save("site", PORT, DOMAIN);
        }
        String restricted = "{" + rest + ", 'allow': '192.0.2.0/24'}";
        sites.call("PUT", path, restricted);
        assertThat(sites.stranger(SITE)).isEqualTo(403);

        // The call may be refused, or close the route.
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", path, ("{" + rest + "}").replace('\'', '"'));
        assertThat(sites.stranger(SITE)).isIn(403, 503);

        for (String[] call : new String[][] {
            {"PATCH", "", "{'allow': null}"},
            {"PUT", "", "{" + rest + ", 'allow': null}"},
            {"PUT", "?unprotect=true", "{" + rest + "}"}
        }) {
            sites.call("PUT", path, restricted);
            assertThat(sites.stranger(SITE)).isEqualTo(403);
            sites.call(call[0], path + call[1], call[2]);
            assertThat(sites.stranger(SITE)).as(String.join(" ", call)).isEqualTo(200);
        }
        assertThatItStaysOpen(SITE);
    }

    @Test
    void publicDoesNotEndWhatTheConsoleHasSet() throws Exception {
        sites.save("site", PORT, DOMAIN);
        sites.call("PUT", "config/applications/site", "{'allow': '192.0.2.0/24'}");
        sites.call("DELETE", "config/applications/site", "");
        sites.awaitRefusal(SITE, 503);

        sites.save("site", PORT, DOMAIN, PUBLIC);

        sites.restart();
        String problem = sites.awaitProblem(CLOSED);
        sites.awaitRefusal(SITE, 503);
        assertThat(problem).doesNotContain(PUBLIC);
        sites.reopenAsAdvised(problem);
        assertThatItStaysOpen(SITE);
    }

    @Test
    void aForgottenPublicDoesNotEndAPasswordThatCameLater() throws Exception {
        sites.save("site", PORT, DOMAIN, PUBLIC);
        sites.awaitAnswer(SITE, 200);
        sites.save("site", PORT, DOMAIN, PUBLIC, PASSWORD);
        sites.awaitAnswer(SITE, 401);
        sites.awaitProblem("public-has-no-effect");

        sites.save("site", PORT, DOMAIN, PUBLIC);

        sites.awaitRefusal(SITE, 503);
        sites.reopenAsAdvised(sites.awaitProblem(CLOSED));
        assertThatItStaysOpen(SITE);
    }

    @Test
    void aPasswordIsChangedAtOnceButNarrowedOrSwappedForAListOnlyWithPublic() throws Exception {
        serveWithPassword();
        String bob = "password: 'bob:" + HASH + "'";
        sites.save("site", PORT, DOMAIN, bob);
        await().until(() -> balancer.status("bob:secret") == 200);
        assertThat(sites.anna(SITE)).isEqualTo(401);

        sites.save("site", PORT, DOMAIN, "allow: 127.0.0.0/8");
        sites.awaitRefusal(SITE, 503);
        sites.save("site", PORT, DOMAIN, bob);
        sites.awaitRefusal(SITE, 401);
        sites.save("site", PORT, DOMAIN, bob, "protected-paths: /admin");
        sites.awaitRefusal(SITE, 503);

        sites.save("site", PORT, DOMAIN, bob, "protected-paths: /admin", PUBLIC);
        sites.awaitAnswer(SITE, 200);
        assertThat(sites.stranger("a.test/admin")).isEqualTo(401);
    }

    @Test
    void aLostRuleForSomePathsClosesOnlyThose() throws Exception {
        sites.save("site", PORT, DOMAIN, PASSWORD, "protected-paths: /admin");
        sites.awaitRefusal("a.test/admin", 401);

        sites.save("site", PORT, DOMAIN);

        sites.awaitRefusal("a.test/admin", 503);
        assertThat(sites.stranger("a.test/ADMIN/users")).isEqualTo(503);
        assertThat(sites.stranger(SITE)).isEqualTo(200);
        sites.reopenAsAdvised(sites.awaitProblem("paths-closed"));
        assertThatItStaysOpen("a.test/admin");
    }

    @Test
    void aProtectedSiteMovesToAnotherDomainAndItsOldOneRedirects() throws Exception {
        serveWithPassword();

        balancer.command("add", "site=" + balancer.originPort() + ",b.test");
        balancer.command("add", "old=a.test", "--redirect", "http://b.test");

        assertThat(sites.stranger("b.test/")).isEqualTo(401);
        assertThat(sites.stranger(SITE)).isBetween(301, 308);
        await().untilAsserted(() -> assertThat(sites.problems())
                .noneMatch(problem -> problem.toString().contains("reopen")));

        sites.save("old", PORT, DOMAIN);
        sites.awaitRefusal(SITE, 503);
    }

    @Test
    void maintenanceStaysWithTheRouteUntilTheFormerNameIsRemoved() throws Exception {
        sites.save("site", PORT, DOMAIN);
        sites.awaitAnswer(SITE, 200);
        balancer.command("maintenance", "site", "on");
        sites.awaitAnswer(SITE, 503);

        Files.move(sites.file("site"), sites.file("renamed"));
        balancer.command("reload");

        await().until(() -> sites.call("GET", "status", "").contains("renamed"));
        assertThat(sites.stranger(SITE)).isEqualTo(503);
        sites.restart();
        assertThat(sites.awaitProblem("offline-under-former-name")).contains("scrimp remove site");
        assertThat(sites.stranger(SITE)).isEqualTo(503);

        balancer.command("remove", "site");
        assertThatItStaysOpen(SITE);
    }

    @Test
    void aReloadThatLosesTheListForAllApplicationsIsRefusedUntilTheDefaultsAreReopened() throws Exception {
        String docker = "docker: {socket: '" + sites.engineAddress() + "'}";
        sites.save("site", PORT, DOMAIN);
        balancer.configure("", docker + ", " + ALLOW);
        balancer.command("reload");
        sites.awaitAnswer(SITE, 403);

        balancer.configure("", docker);

        assertThat(balancer.refusal("reload")).contains("scrimp reopen defaults");
        assertThat(sites.stranger(SITE)).isEqualTo(403);
        balancer.command("reopen", "defaults", "--yes");
        balancer.command("reload");
        assertThatItStaysOpen(SITE);
    }
}
