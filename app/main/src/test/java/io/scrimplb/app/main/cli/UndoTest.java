package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each change to an application leaves an event, from which it can be undone, wherever the application is saved. */
@Tag(Part.SLOW)
class UndoTest {
    private static final String ALLOW = "{\"allow\": \"192.0.2.1\"}";

    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String PASSWORD = "{\"password\": \"anna:" + HASH + "\"}";

    enum Place {
        FILE,
        DOCUMENT
    }

    @TempDir
    Path directory;

    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        balancer = new CommandedBalancer(directory);
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private AdminClient.Reply send(String method, String path, String json) throws IOException {
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, method, path, json);
    }

    private JsonNode succeed(String method, String path, String json) throws IOException {
        AdminClient.Reply reply = send(method, path, json);
        assertThat(reply.ok()).as(reply.body()).isTrue();
        return Json.parse(reply.body());
    }

    private void define(Place place) throws IOException {
        if (place == Place.FILE) {
            balancer.command("add", "site=" + balancer.originPort() + ",a.test");
        } else {
            String json = "{\"address\": \"127.0.0.1:%d\", \"domains\": \"a.test\"}";
            succeed("PUT", "config/static-backends/site", json.formatted(balancer.originPort()));
        }
    }

    private void set(String settings) throws IOException {
        succeed("POST", "local-applications", "{\"application\": \"site\", \"settings\": " + settings + "}");
    }

    /** Returns the events of the changes, the oldest first. */
    private List<JsonNode> changes() throws IOException {
        return succeed("GET", "events", "")
                .path("events")
                .valueStream()
                .filter(event -> event.path("kind").asText().equals("configuration-changed"))
                .toList();
    }

    private JsonNode lastChange() throws IOException {
        List<JsonNode> all = changes();
        assertThat(all).isNotEmpty();
        return all.get(all.size() - 1);
    }

    private String lastMessage() throws IOException {
        return lastChange().path("message").asText();
    }

    private String undoPath() throws IOException {
        JsonNode path = lastChange().path("undo");
        assertThat(path.asText()).startsWith("/api/v1/");
        return path.asText().substring("/api/v1/".length());
    }

    private void undo() throws IOException {
        succeed("POST", undoPath(), "");
    }

    private JsonNode lossOfUndo() throws IOException {
        return succeed("POST", undoPath() + "?dry-run=true", "").path("lost-protection");
    }

    private Path file() {
        return directory.resolve("apps.d/site.yaml");
    }

    @ParameterizedTest
    @EnumSource
    void eachChangeLeavesOneEventThatNamesItsAuthorAndNoSecret(Place place) throws Exception {
        define(place);
        assertThat(lastMessage()).startsWith("added by ");

        set("{\"domains\": [\"a.test\", \"b.test\"]}");
        assertThat(lastMessage()).isEqualTo("changed by admin: domains set to a.test, b.test");
        set(PASSWORD);
        assertThat(lastMessage()).isEqualTo("changed by admin: password added");
        set("{\"password\": null, \"header\": \"X-Key: secret\"}");
        assertThat(lastMessage())
                .isEqualTo("changed by admin: headers added; password removed"
                        + (place == Place.FILE ? "; public added" : ""));
        balancer.command("remove", "site");
        assertThat(lastMessage()).isEqualTo("removed by a command on the load balancer");

        assertThat(changes())
                .hasSize(5)
                .allSatisfy(
                        event -> assertThat(event.path("application").asText()).isEqualTo("site"));
        assertThat(changes().toString()).doesNotContain("secret", "$2", "anna");
    }

    @Test
    void aRequestThatChangesNothingLeavesNoEventAndKeepsTheUndo() throws Exception {
        define(Place.FILE);
        set(ALLOW);
        String path = undoPath();

        set(ALLOW);
        succeed("POST", "local-applications?dry-run=true", "{\"application\": \"site=1\"}");
        assertThat(send("POST", "local-applications", "{\"application\": \"site=3ooo\"}")
                        .ok())
                .isFalse();
        lossOfUndo();

        assertThat(changes()).hasSize(2);
        assertThat(undoPath()).isEqualTo(path);
    }

    @ParameterizedTest
    @EnumSource
    void aRemovedPasswordComesBackEvenAfterARestart(Place place) throws Exception {
        define(place);
        set(PASSWORD);
        set("{\"password\": null}");
        assertThat(balancer.status("")).isEqualTo(200);
        balancer.stop();
        balancer.start();

        assertThat(lossOfUndo()).isEmpty();
        undo();

        assertThat(balancer.status("")).isEqualTo(401);
        assertThat(balancer.status("anna:secret")).isEqualTo(200);
        assertThat(lastMessage()).contains("password added");
    }

    @ParameterizedTest
    @EnumSource
    void aDryRunTellsWhichProtectionTheUndoWouldRemove(Place place) throws Exception {
        define(place);
        set(ALLOW);

        assertThat(lossOfUndo().toString())
                .isEqualTo("[{\"application\":\"site\",\"protection\":[\"allow\"],\"widened\":false}]");
        assertThat(balancer.status("")).isEqualTo(403);
        undo();

        assertThat(balancer.status("")).isEqualTo(200);
        assertThat(succeed("GET", "problems", "").toString()).doesNotContain("protection-lost");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            []                                 | [{"deny": "192.0.2.0/24"}]                               | deny
            [{"deny": "192.0.2.1"}]            | [{"deny": ["192.0.2.1", "192.0.2.2"]}]                   | deny
            [{"deny": ["10.0.0.1", "10.0.0.2"]}] | [{"deny": "10.0.0.1"}]                                 |
            []                                 | [{"when": {"paths": "/a"}, "respond": {"status": 403}}]  | refusal
            []                                 | [{"when": {"paths": "/a"}, "respond": {"status": 204}}]  |
            """)
    void denyListsAndFixedRefusalsAreProtectionToo(String before, String after, String lost) throws Exception {
        define(Place.FILE);
        set("{\"filters\": " + before + "}");
        set("{\"filters\": " + after + "}");

        assertThat(lossOfUndo().at("/0/protection/0").textValue()).isEqualTo(lost);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "allow": ["192.0.2.1", "192.0.2.2"]     | "allow": "192.0.2.1"                    | true
            "allow": "192.0.2.1"                    | "allow": ["192.0.2.1", "192.0.2.2"]     | false
            "password": ["anna:HASH", "bob:HASH"]   | "password": "anna:HASH"                 | true
            "password": "anna:HASH"                 | "password": ["anna:HASH", "bob:HASH"]   | false
            "password": "anna:HASH", "allow": "::1" | "allow": null                           | false
            """)
    void aDryRunTellsIfTheUndoAdmitsSomebodyAgain(String before, String after, boolean widened) throws Exception {
        define(Place.FILE);
        set("{" + before.replace("HASH", HASH) + "}");
        set("{" + after.replace("HASH", HASH) + "}");

        assertThat(lossOfUndo().at("/0/widened").asBoolean()).isEqualTo(widened);
    }

    @ParameterizedTest
    @ValueSource(strings = {"applications/site", "defaults/applications"})
    void soDoesTheDryRunForAnyOtherDocument(String document) throws Exception {
        define(Place.FILE);
        succeed("PUT", "config/" + document, ALLOW);

        assertThat(lossOfUndo().toString()).contains("site", "allow");
    }

    @ParameterizedTest
    @EnumSource
    void aRemovedSiteComesBackAsItWas(Place place) throws Exception {
        define(place);
        set(ALLOW);
        balancer.command("maintenance", "site", "on");
        String override = send("GET", "config/applications/site", "").body();
        String definition =
                succeed("GET", "local-applications/site", "").path("text").asText();
        balancer.command("remove", "site");

        assertThat(lossOfUndo()).isEmpty();
        undo();

        assertThat(succeed("GET", "local-applications/site", "").path("text").asText())
                .isEqualTo(definition);
        assertThat(send("GET", "config/applications/site", "").body()).isEqualTo(override);
        balancer.command("maintenance", "site", "off");
        assertThat(balancer.status("")).isEqualTo(403);
    }

    @Test
    void aRemovalThatStateFormat4RecordedIsStillUndoneInBothItsPlaces() throws Exception {
        define(Place.FILE);
        balancer.command("maintenance", "site", "on");
        ObjectNode record =
                Json.object().put("id", "former").put("application", "site").put("removed", true);
        record.putObject("file")
                .put("file-name", "site.yaml")
                .put("before", Files.readString(file()))
                .put("after", UUID.nameUUIDFromBytes(new byte[0]).toString());
        record.putObject("override")
                .put(
                        "before",
                        send("GET", "config/applications/site", "").body().strip());
        balancer.command("remove", "site");
        record.withObjectProperty("override")
                .set(
                        "after",
                        succeed("GET", "config/applications/site/revisions", "").at("/revisions/0/revision"));
        balancer.stop();
        Files.writeString(directory.resolve("state/cluster/last-changes.json"), record.toString());
        Files.writeString(directory.resolve("state/format"), "4\n");
        new StateUpgrade(directory.resolve("state"), Role.LOAD_BALANCER).run();
        balancer.start();

        succeed("POST", "local-changes/former/undo", "");

        assertThat(balancer.status("")).isEqualTo(503);
        balancer.command("maintenance", "site", "off");
        assertThat(balancer.status("")).isEqualTo(200);
    }

    @Test
    void anAdditionIsUndoneAndSoIsItsUndo() throws Exception {
        balancer.command("add", "site=" + balancer.originPort() + ",a.test", "--allow", "192.0.2.1");

        assertThat(lossOfUndo()).isEmpty();
        undo();
        assertThat(file()).doesNotExist();
        assertThat(lastMessage()).startsWith("removed by admin");

        undo();
        assertThat(balancer.status("")).isEqualTo(403);
    }

    @Test
    void aDocumentThatBecameAFileBecomesADocumentAgain() throws Exception {
        define(Place.DOCUMENT);
        set(ALLOW);
        balancer.command("add", "site=" + balancer.originPort());
        assertThat(file()).exists();

        undo();
        assertThat(file()).doesNotExist();
        assertThat(send("GET", "config/static-backends/site", "").body()).contains("192.0.2.1");
        assertThat(balancer.status("")).isEqualTo(403);

        undo();
        assertThat(file()).exists();
        assertThat(send("GET", "config/static-backends/site", "").ok()).isFalse();
        assertThat(balancer.status("")).isEqualTo(403);
    }

    @Test
    void theCommentsAndTheOtherApplicationsOfAFileAreKept() throws Exception {
        String text = """
                # Both sites.
                - {name: site, port: %1$d, domains: a.test}
                - {name: other, port: %1$d, domains: b.test} # not this one
                """.formatted(balancer.originPort());
        Files.writeString(file(), text);
        balancer.command("reload");
        balancer.command("remove", "site");

        undo();

        assertThat(file()).hasContent(text);
        assertThat(balancer.status("")).isEqualTo(200);
    }

    @Test
    void undoIsRefusedWhileTheFileDiffersFromWhatTheChangeLeft() throws Exception {
        define(Place.FILE);
        set(ALLOW);
        String path = undoPath();
        String left = Files.readString(file());
        Files.writeString(file(), "compress: true\n", StandardOpenOption.APPEND);

        for (String query : List.of("?dry-run=true", "")) {
            assertThat(send("POST", path + query, "").body()).contains("site.yaml has been edited since");
        }
        assertThat(file()).content().contains("compress", "192.0.2.1");

        Files.writeString(file(), left);
        succeed("POST", path, "");
        assertThat(balancer.status("")).isEqualTo(200);
    }

    @Test
    void undoOfARemovalOverwritesNoNewFileAndTakesNoRouteAway() throws Exception {
        define(Place.FILE);
        balancer.command("remove", "site");
        String path = undoPath();

        Files.writeString(file(), "port: [");
        assertThat(send("POST", path, "").body()).contains("has been edited since");
        Files.delete(file());

        balancer.command("add", "other=" + balancer.originPort() + ",a.test");
        assertThat(send("POST", path, "").body()).contains("other");
        assertThat(file()).doesNotExist();

        balancer.command("remove", "other");
        succeed("POST", path, "");
        assertThat(balancer.status("")).isEqualTo(200);
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheLastChangeCanBeUndone(Place place) throws Exception {
        define(place);
        set("{\"compress\": true}");
        String earlier = undoPath();
        set(ALLOW);

        assertThat(changes()).filteredOn(event -> event.has("undo")).containsExactly(lastChange());
        assertThat(send("POST", earlier, "").body()).contains("no longer");
        assertThat(balancer.status("")).isEqualTo(403);
    }

    /** Undoing only the target would expose the former one, which was never meant to be public. */
    @ParameterizedTest
    @EnumSource
    void aChangeOfTheOverrideIsLaterThanOneOfTheDefinition(Place place) throws Exception {
        define(place);
        succeed("PUT", "config/applications/site", ALLOW);
        set("{\"compress\": true}");
        succeed("PUT", "config/applications/site", "{}");

        assertThat(changes()).filteredOn(event -> event.has("undo")).containsExactly(lastChange());
    }

    /** After a move, the undo would silently split the visitors between two copies of the application. */
    @Test
    void aRemovalIsNotUndoneWhileTheApplicationIsDefinedElsewhere() throws Exception {
        define(Place.FILE);
        balancer.command("remove", "site");
        String path = undoPath();
        define(Place.DOCUMENT);

        assertThat(send("POST", path + "?dry-run=true", "").body()).contains("defined elsewhere");
        assertThat(send("POST", path, "").body()).contains("defined elsewhere");

        succeed("DELETE", "config/static-backends/site", "");
        succeed("POST", path, "");
    }

    @Test
    void theUndoOfADocumentTakesNoDomainFromAnotherSite() throws Exception {
        define(Place.DOCUMENT);
        succeed("PATCH", "config/static-backends/site", "{\"domains\": \"old.test\"}");
        String path = undoPath();
        balancer.command("add", "other=" + balancer.originPort() + ",a.test");

        assertThat(send("POST", path, "").body()).contains("other already serves");

        balancer.command("remove", "other");
        succeed("POST", path, "");
    }

    @Test
    void theUndoOfAnAdditionSaysHowToOpenTheRouteThatItLeavesClosed() throws Exception {
        define(Place.FILE);
        balancer.command("add", "admin=" + balancer.originPort() + ",a.test/admin", "--allow", "192.0.2.1");

        assertThat(succeed("POST", undoPath(), "").path("notes").toString()).contains("scrimp reopen");
    }

    @Test
    void theProtectionOfAnApplicationThatHasYetToAppearCountsToo() throws Exception {
        succeed("PUT", "config/applications/site", ALLOW);

        assertThat(lossOfUndo().toString()).contains("site", "allow");
    }

    @ParameterizedTest
    @EnumSource
    void aCommentTakesThePlaceOfTheChangedKeys(Place place) throws Exception {
        define(place);

        succeed(
                "POST",
                "local-applications?comment=faster",
                "{\"application\": \"site\", \"settings\": {\"compress\": true}}");
        assertThat(lastMessage()).isEqualTo("changed by admin: faster");
        succeed("DELETE", "local-applications/site?comment=moved", "");
        assertThat(lastMessage()).isEqualTo("removed by admin: moved");
    }

    @Test
    void anApiTokenCannotUndoAChangeToAFile() throws Exception {
        define(Place.FILE);
        String path = undoPath();
        String token = balancer.command("token", "create", "--role", "operator", "--name", "ci");

        assertThat(balancer.send(token, "GET", "events", "").body())
                .contains("added by")
                .doesNotContain("\"undo\"");
        assertThat(balancer.send(token, "POST", path, "").status()).isEqualTo(403);
        assertThat(file()).exists();
    }
}
