package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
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

/** A saved record that the load balancer cannot read is reported, is kept, and lets nobody in. */
@Tag(Part.SLOW)
class UnreadableStateTest {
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

    /** Restarts with a changed state file, and returns its changed text. */
    private String restartWithEdit(String name, String pattern, String replacement) throws Exception {
        balancer.stop();
        String changed = edit(name, pattern, replacement);
        balancer.start();
        return changed;
    }

    private String edit(String name, String pattern, String replacement) throws IOException {
        String text = Files.readString(state(name));
        String changed = text.replaceAll(pattern, replacement);
        assertThat(changed).isNotEqualTo(text);
        Files.writeString(state(name), changed);
        return changed;
    }

    private Path state(String name) {
        return directory.resolve("state").resolve(name);
    }

    private List<String> problems() throws IOException {
        JsonNode status = Json.parse(balancer.send(CommandedBalancer.ADMIN_TOKEN, "GET", "status", "")
                .body());
        return status.path("problems")
                .valueStream()
                .filter(problem -> problem.path("code").asText().startsWith("state-"))
                .map(JsonNode::toString)
                .toList();
    }

    private void awaitProblemAbout(String name) {
        await().untilAsserted(() -> assertThat(problems()).anyMatch(text -> text.contains(state(name) + " ")));
    }

    private void awaitStatus(String path, int status) {
        await().untilAsserted(() -> assertThat(balancer.status(path, "")).isEqualTo(status));
    }

    private void serveSiteWithProtectedAdmin() throws IOException {
        String site = "{domains: a.test, port: " + balancer.originPort();
        Files.writeString(directory.resolve("apps.d/site.yaml"), site + "}");
        Files.writeString(directory.resolve("apps.d/admin.yaml"), site + ", paths: /admin, allow: 192.0.2.0/24}");
        balancer.command("reload");
        awaitStatus("/admin", 403);
    }

    @ParameterizedTest
    @ValueSource(strings = {"definition", "http"})
    void theRouteOfAnUnreadableGuardStaysClosedUntilItIsReopened(String constant) throws Exception {
        serveSiteWithProtectedAdmin();
        Files.delete(directory.resolve("apps.d/admin.yaml"));
        balancer.command("reload");
        awaitStatus("/admin", 503);

        restartWithEdit("cluster/guards.jsonl", '"' + constant + '"', "\"unheard-of\"");

        awaitStatus("/", 200);
        assertThat(balancer.status("/admin", "")).isEqualTo(503);
        awaitProblemAbout("cluster/guards.jsonl.unreadable");
        balancer.command("reopen", "a.test", "--yes");
        awaitStatus("/admin", 200);
    }

    @Test
    void guardsThatAreDamagedInBothCopiesCloseThePublicSitesUntilABackupIsRestored() throws Exception {
        serveSiteWithProtectedAdmin();
        String archive = directory.resolve("backup.zip").toString();
        await().until(() -> Files.exists(state("cluster/guards.jsonl")));
        balancer.command("backup", archive);

        balancer.stop();
        edit("cluster/guards.jsonl", "(?m).{20}$", "");
        edit("cluster/guards.jsonl.copy", "(?m).{20}$", "");
        balancer.launch();

        awaitStatus("/admin", 403);
        assertThat(balancer.status("/", "")).isEqualTo(503);

        balancer.stop();
        balancer.command("restore", archive);
        balancer.start();
        awaitStatus("/admin", 403);
        awaitStatus("/", 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreadableRecordOfTheFiltersForAllApplicationsOpensNothing(boolean inBothCopies) throws Exception {
        balancer.command("add", "site=" + balancer.originPort() + ",a.test");
        balancer.configure("", "allow: 192.0.2.0/24");
        balancer.command("reload");
        awaitStatus("/", 403);
        balancer.stop();
        balancer.configure("");
        Files.writeString(state("cluster/file-defaults.jsonl"), "{\"unheard-of\": []}\n");
        if (inBothCopies) {
            Files.writeString(state("cluster/file-defaults.jsonl.copy"), "{\"unheard-of\": []}\n");
        }
        String subject = inBothCopies ? "damaged" : "defaults";

        balancer.launch();

        await().untilAsserted(() -> assertThat(balancer.run("status").output()).contains("scrimp reopen " + subject));
        assertThat(balancer.status("/", "")).isEqualTo(503);
        balancer.command("reopen", subject, "--yes");
        awaitStatus("/", 200);
    }

    @Test
    void aRestoreEndsTheProblemsButNeitherOpensARouteNorUndoesARevocation() throws Exception {
        String token = balancer.command("token", "create", "--role", "viewer", "--name", "alice");
        String archive = directory.resolve("backup.zip").toString();
        balancer.command("backup", archive);
        balancer.command("revoke", "alice");
        serveSiteWithProtectedAdmin();
        balancer.stop();
        edit("cluster/guards.jsonl", "\"definition\"", "\"unheard-of\"");
        edit("cluster/credentials.json", "API_TOKEN", "PASSKEY");

        balancer.command("restore", archive);
        Files.writeString(
                directory.resolve("apps.d/site.yaml"), "{domains: a.test, port: " + balancer.originPort() + "}");
        balancer.start();

        awaitStatus("/", 200);
        assertThat(balancer.status("/admin", "")).isEqualTo(503);
        assertThat(balancer.send(token, "GET", "status", "").status()).isEqualTo(401);
        assertThat(problems()).isEmpty();
    }

    @Test
    void aGuardWithoutItsProtectionsHasNotEnded() throws Exception {
        serveSiteWithProtectedAdmin();
        Files.delete(directory.resolve("apps.d/admin.yaml"));

        restartWithEdit("cluster/guards.jsonl", "\"protections\"", "\"renamed\"");

        awaitStatus("/", 200);
        assertThat(balancer.status("/admin", "")).isEqualTo(503);
    }

    @Test
    void aRouteWithProtectionOfItsOwnIsServedDespiteAnUnreadableGuard() throws Exception {
        serveSiteWithProtectedAdmin();

        restartWithEdit("cluster/guards.jsonl", "\"definition\"", "\"unheard-of\"");

        awaitStatus("/admin", 403);
    }

    @Test
    void anUnreadableDocumentIsReportedUntilTheOperatorDeletesItsCopy() throws Exception {
        String site = Json.text(Map.of("domains", "a.test", "address", "127.0.0.1:" + balancer.originPort()));
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config/static-backends/site", site);
        String name = "shared-configuration/documents.jsonl";

        String unreadable = restartWithEdit(name, "\"document\"", "\"renamed\"");

        awaitProblemAbout(name);
        assertThat(Files.readString(state(name))).isEqualTo(unreadable);

        balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config/static-backends/site", site);
        balancer.stop();
        balancer.start();

        awaitProblemAbout(name + ".unreadable");
        assertThat(Files.readString(state(name + ".unreadable"))).isEqualTo(unreadable);
        Files.delete(state(name + ".unreadable"));
        await().untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    @Test
    void anUnknownKindOfCredentialNeitherStopsTheStartNorUndoesARevocation() throws Exception {
        String revoked = balancer.command("token", "create", "--role", "viewer", "--name", "alice");
        balancer.command("revoke", "alice");

        restartWithEdit("cluster/credentials.json", "API_TOKEN", "PASSKEY");

        assertThat(balancer.send(revoked, "GET", "status", "").status()).isEqualTo(401);
        await().untilAsserted(() -> assertThat(problems()).anyMatch(text -> text.contains("credentials.json")));
    }

    @Test
    void everyKindOfFileIsReportedAndKept() throws Exception {
        balancer.stop();
        Map<String, String> unreadable = Map.of(
                "bans", "unheard-of\n",
                "deploys.json", "{\"blog\": {\"unheard-of\": 1}}",
                "enforced.json", "{\"unheard-of\": []}",
                "backends.json", "{\"unheard-of\": []}",
                "history-usage", "H4sIAAAAAAACA0tmAACbKgkPAgAAAA==",
                "last-changes.json", "{}\n",
                "leases.jsonl", "{\"type\": \"unheard-of\"}\n",
                "load-balancers.json", "[]",
                "rollouts.jsonl", "scrimp-0000\n{\"v\": 99}\n");
        for (var file : unreadable.entrySet()) {
            Files.writeString(state("cluster/" + file.getKey()), file.getValue());
        }

        balancer.start();
        balancer.stop();
        balancer.start();

        for (var file : unreadable.entrySet()) {
            String copy = "cluster/" + file.getKey() + ".unreadable";
            await().untilAsserted(() -> {
                String name = Files.exists(state(copy)) ? copy : "cluster/" + file.getKey();
                assertThat(problems()).anyMatch(text -> text.contains(state(name) + " "));
                assertThat(Files.readString(state(name))).isEqualTo(file.getValue());
            });
        }
    }
}
