package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static io.scrimplb.app.main.cli.OperatedSites.HASH;
import static io.scrimplb.app.main.cli.OperatedSites.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The load balancer chooses where the wanted settings are saved, and an edit is one event with one Undo. */
@Tag(Part.SLOW)
class EditingTest {

    private static final String BOB = "bob:" + HASH;

    @TempDir
    Path directory;

    private OperatedSites sites;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory);
    }

    @AfterEach
    void stop() throws IOException {
        sites.close();
    }

    private AdminClient.Reply send(String token, String method, String path, String json) throws IOException {
        return sites.balancer.send(
                token, method, path, json.replace('\'', '"').replace("ORIGIN", "" + sites.balancer.originPort()));
    }

    private AdminClient.Reply send(String method, String path, String json) throws IOException {
        return send(CommandedBalancer.ADMIN_TOKEN, method, path, json);
    }

    private JsonNode edit(String name, String request) throws IOException {
        AdminClient.Reply reply = send("PATCH", "application-settings/" + name + "?unprotect=true", request);
        assertThat(reply.ok()).as(reply.body()).isTrue();
        return reply.json();
    }

    private void set(String settings) throws IOException {
        edit("site", "{'settings': " + settings + "}");
    }

    private JsonNode shown() throws IOException {
        return Json.parse(sites.call("GET", "application-settings/site", ""));
    }

    private String override() throws IOException {
        AdminClient.Reply reply = send("GET", "config/applications/site", "");
        return reply.ok()
                ? ((ObjectNode) Json.parse(reply.body()))
                        .without("replaced-hashes")
                        .toString()
                        .replace('"', '\'')
                : "{}";
    }

    /** Defines the site in the configuration file, which cannot be edited, just like labels. */
    private void defineElsewhere(String keys) throws IOException {
        sites.balancer.configure("{name: site, domains: a.test, port: " + sites.balancer.originPort() + keys + "}");
        sites.balancer.command("reload");
    }

    private List<JsonNode> events() throws IOException {
        return Json.parse(sites.call("GET", "events", ""))
                .path("events")
                .valueStream()
                .filter(event -> event.path("kind").asText().equals("configuration-changed"))
                .toList();
    }

    private String lastMessage() throws IOException {
        return events().get(events().size() - 1).path("message").asText();
    }

    private String lastUndo() throws IOException {
        return events().get(events().size() - 1).path("undo").asText().replace("/api/v1/", "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'target': 'ORIGIN', 'settings': {'domains': 'a.test'}                    | site.yaml
            'settings': {'domains': 'a.test', 'address': ['127.0.0.1:ORIGIN']}       | site.yaml
            'settings': {'domains': 'a.test', 'redirect': 'https://b.test'}          | static-backends/site
            'settings': {'allow': '::1'}, 'other-machine': true                      | applications/site
            """)
    void aNewApplicationIsSavedWhereItsTargetHasAMeaning(String request, String place) throws Exception {
        assertThat(edit("site", "{'revision': 'none', " + request + "}")
                        .path("defined-in")
                        .asText())
                .endsWith(place);
        assertThat(events()).hasSize(1);
    }

    @Test
    void aNewApplicationNeverOverwritesOneAndAnEditNeverOneThatItHasNotSeen() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test");
        String seen = shown().path("revision").asText();

        assertThat(send("PATCH", "application-settings/site", "{'revision': 'none', 'target': '1'}")
                        .body())
                .contains("already exists");
        sites.call("PATCH", "config/applications/site", "{'allow': '::1'}");
        assertThat(send("PATCH", "application-settings/site", "{'revision': '" + seen + "', 'target': '1'}")
                        .status())
                .isEqualTo(412);

        seen = shown().path("revision").asText();
        sites.balancer.command("maintenance", "site", "on");
        edit("site", "{'revision': '" + seen + "', 'settings': {'compress': true}}");
    }

    @Test
    void aNewApplicationEndsNoProtectionThatItsNameStillHasAndIsNotLimitedByIt() throws Exception {
        sites.call("PUT", "config/applications/site", "{'allow': '::1', 'protected-paths': '/a'}");

        sites.call(
                "PATCH",
                "application-settings/site",
                "{'revision': 'none', 'other-machine': true, 'settings': {'password': '" + ANNA + "'}}");

        assertThat(override()).contains("::1", "anna").doesNotContain("protected-paths");
    }

    @Test
    void aTokenOfTheClusterChangesNoFileAndSeesNone() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test", "# a private remark");
        String token = sites.balancer.command("token", "create", "--role", "operator", "--name", "ci");

        assertThat(send(token, "GET", "application-settings/site", "").body()).doesNotContain("private");
        assertThat(send(token, "PATCH", "application-settings/site", "{'target': '22'}")
                        .ok())
                .isFalse();
        assertThat(send(token, "PATCH", "application-settings/new", "{'target': '22,b.test'}")
                        .ok())
                .isFalse();
        assertThat(send(
                                token,
                                "PATCH",
                                "application-settings/new",
                                "{'settings': {'container': 'db', 'port': 22, 'domains': 'b.test'}}")
                        .ok())
                .isFalse();
        assertThat(send(token, "DELETE", "application-settings/site", "").status())
                .isEqualTo(403);
        assertThat(send(token, "PATCH", "application-settings/site", "{'settings': {'allow': '::1'}}")
                        .ok())
                .isTrue();

        assertThat(directory.resolve("apps.d")).isDirectoryNotContaining("glob:**/new.yaml");
        assertThat(sites.file("site")).content().doesNotContain("::1");
        assertThat(sites.stranger("a.test/")).isEqualTo(403);
    }

    @Test
    void theProtectionOfADefinitionElsewhereGoesIntoTheOverrideWhichSaysWhatItReplaces() throws Exception {
        defineElsewhere(", allow: 127.0.0.0/8, " + PASSWORD);

        set("{'password': ['" + BOB + "']}");
        assertThat(override()).isEqualTo("{'password':['" + BOB + "'],'replace':['password']}");
        assertThat(sites.anna("a.test/")).isEqualTo(401);

        set("{'password': null}");
        assertThat(override()).isEqualTo("{'replace':['password']}");

        set("{'password': '" + ANNA + "'}");
        assertThat(override()).isEqualTo("{}");
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
    }

    @Test
    void theKeyPublicOfADefinitionElsewhereCanBeOverruled() throws Exception {
        defineElsewhere(", public: true");
        assertThat(shown().at("/settings/public").asBoolean()).isTrue();

        set("{'public': null}");

        assertThat(override()).isEqualTo("{'public':false}");
    }

    @Test
    void aPasswordThatAFilterOfTheFileSetsIsReplacedInTheOverride() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test", "filters: [{auth: {users: {anna: '" + HASH + "'}}}]");

        set("{'password': '" + BOB + "'}");

        assertThat(override()).contains("bob", "replace");
        assertThat(sites.anna("a.test/")).isEqualTo(401);
    }

    @Test
    void anOverrideForOnePathCapturesNoChangeOfTheWholeSitesProtection() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test");
        sites.call("PUT", "config/applications/site", "{'allow': '10.0.0.0/8', 'protected-paths': '/admin'}");
        String override = override();

        sites.balancer.command("add", "site", "--settings", "{\"password\": \"" + ANNA + "\"}");
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
        set("{'password': '" + BOB + "'}");
        assertThat(sites.anna("a.test/")).isEqualTo(401);
        sites.balancer.command("add", "site", "--unset", "password");

        assertThat(sites.stranger("a.test/")).isEqualTo(200);
        assertThat(sites.stranger("a.test/admin")).isEqualTo(403);
        assertThat(override()).isEqualTo(override);
    }

    @Test
    void aTextIsRefusedBesideSettingsAndForAnUnknownApplication() throws Exception {
        assertThat(send("PATCH", "application-settings/site", "{'text': 'compress: true'}")
                        .body())
                .contains("no application");
        sites.save("site", "port: ORIGIN", "domains: a.test");

        assertThat(send("PATCH", "application-settings/site", "{'text': 'port: 1', 'settings': {'allow': '::1'}}")
                        .status())
                .isEqualTo(422);
    }

    @Test
    void aNewPasswordInTheOverrideAndANewTargetAreSavedTogether() throws Exception {
        sites.save("site", "port: 1", "domains: a.test");
        sites.call("PUT", "config/applications/site", "{'password': '" + BOB + "'}");

        edit("site", "{'target': 'ORIGIN', 'settings': {'password': '" + ANNA + "'}}");

        assertThat(sites.anna("a.test/")).isEqualTo(200);
    }

    @Test
    void aNewDomainWithANewPasswordIsUndone() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test", PASSWORD);
        set("{'domains': 'b.test', 'password': '" + BOB + "'}");

        sites.call("POST", lastUndo(), "");

        assertThat(sites.anna("a.test/")).isEqualTo(200);
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
    }

    @Test
    void anEditOfTwoPlacesIsOneEventWhoseUndoTakesBackBoth() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test");
        sites.call("PUT", "config/applications/site", "{'password': '" + ANNA + "'}");
        int before = events().size();

        set("{'domains': 'b.test', 'password': ['" + ANNA + "', '" + BOB + "']}");
        assertThat(events()).hasSize(before + 1);
        assertThat(lastMessage()).isEqualTo("changed by admin: domains set to b.test; password changed");
        assertThat(sites.file("site")).content().contains("b.test").doesNotContain("password");

        sites.call("POST", lastUndo(), "");
        assertThat(events()).hasSize(before + 2);
        assertThat(lastMessage()).contains("undo");
        assertThat(override()).doesNotContain("bob");
        assertThat(sites.anna("a.test/")).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'target': 'ORIGIN', 'settings': {", "'settings': {'redirect': 'https://b.test', "})
    void theUndoOfARemovalIsOneEventSoNoUndoBesideMaintenanceDeletesTheSite(String request) throws Exception {
        edit("site", "{" + request + "'domains': 'a.test'}}");
        sites.balancer.command("maintenance", "site", "on");
        sites.call("DELETE", "application-settings/site", "");
        sites.call("POST", lastUndo(), "");

        assertThat(events())
                .extracting(event -> event.path("message")
                        .asText()
                        .replaceFirst(" .*?(: (undo|maintenance added).*)?$", " $2")
                        .strip())
                .containsExactly("added", "changed maintenance added", "removed", "added undo");
        assertThat(events()).filteredOn(event -> event.has("undo")).hasSize(1);
        assertThat(sites.stranger("a.test/")).isEqualTo(503);
    }

    @Test
    void theUndoOfASingleDocumentIsLoggedAsOneAndNoCommentHidesAnEvent() throws Exception {
        sites.call("PUT", "config/applications/site?comment=" + Revision.PART.replace(' ', '+'), "{'allow': '::1'}");

        sites.call("POST", lastUndo(), "");

        assertThat(events()).hasSize(2);
        assertThat(lastMessage()).isEqualTo("changed by admin: undo (allow list removed)");
    }

    @Test
    void aRedirectTakesTheDomainOfARunningSiteOnlyIfItIsToldTo() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test");
        String redirect = "'settings': {'domains': 'a.test', 'redirect': 'https://b.test'}}";

        assertThat(send("PATCH", "application-settings/moved", "{" + redirect).body())
                .contains("site already serves");
        assertThat(sites.call("PATCH", "application-settings/moved?dry-run=true", "{'take-over': true, " + redirect))
                .contains("takeovers", "site already serves");
        assertThat(sites.stranger("a.test/")).isEqualTo(200);

        edit("moved", "{'take-over': true, " + redirect);
        assertThat(sites.stranger("a.test/")).isBetween(301, 308);
    }

    @Test
    void everyCallAnswersThatADocumentWhichTheStoreRefusesIsInvalid() throws Exception {
        edit("site", "{'settings': {'domains': 'a.test', 'redirect': 'https://b.test'}}");
        sites.call("PUT", "config/applications/site", "{'password': '" + ANNA + "'}");
        String keys = "{'domains': 'a.test', 'redirect': 'https://b.test', 'password': '" + BOB + "'}";

        assertThat(List.of(
                        send("PUT", "config/static-backends/site", keys),
                        send("POST", "local-applications", "{'application': 'site', 'settings': " + keys + "}")))
                .allSatisfy(reply -> {
                    assertThat(reply.body()).contains("two passwords");
                    assertThat(reply.status()).isEqualTo(422);
                });
    }

    @Test
    void aRedirectInADocumentBecomesASiteOfThisMachineAndKeepsItsPassword() throws Exception {
        edit("site", "{'settings': {'domains': 'a.test', 'redirect': 'https://b.test', 'password': '" + ANNA + "'}}");

        edit("site", "{'target': 'ORIGIN', 'settings': {'redirect': null}}");

        assertThat(sites.anna("a.test/")).isEqualTo(200);
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
        assertThat(send("GET", "config/static-backends/site", "").status()).isEqualTo(404);
    }

    @Test
    void aDryRunNamesThePathsThatWouldLoseWhatTheyInherit() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test", PASSWORD);
        sites.save("api", "port: ORIGIN", "domains: a.test", "paths: /api");

        String preview =
                sites.call("PATCH", "application-settings/site?dry-run=true", "{'settings': {'password': null}}");

        assertThat(Json.parse(preview).path("lost-protection").findValuesAsText("application"))
                .containsExactly("api", "site");
        assertThat(sites.stranger("a.test/api")).isEqualTo(401);
    }

    @Test
    void sharingMovesThePasswordIntoTheOverrideUnlessItWouldActDifferentlyThere() throws Exception {
        sites.save("site", "port: ORIGIN", "domains: a.test", PASSWORD, "strip-prefix: true");
        sites.call("POST", "application-settings/site/share", "");
        assertThat(override()).isEqualTo("{}");

        set("{'strip-prefix': null}");
        sites.call("POST", "application-settings/site/share?comment=moving", "");

        assertThat(override()).isEqualTo("{'password':'" + ANNA + "'}");
        assertThat(sites.file("site")).content().doesNotContain("password", "public");
        assertThat(lastMessage()).endsWith("moving");
        assertThat(sites.stranger("a.test/")).isEqualTo(401);
    }
}
