package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A source that is missing, damaged or restored ends no protection, and a source that is present can change it. */
@Tag(Part.SLOW)
class LostProtectionTest {
    private static final String ALLOW = "{\"allow\": \"192.0.2.1\"}";
    private static final String SHARED = "defaults/applications";

    @TempDir
    Path directory;

    private CommandedBalancer balancer;
    private Path file;
    private Path otherFile;

    @BeforeEach
    void start() throws Exception {
        file = directory.resolve("scrimp.json");
        otherFile = directory.resolve("scrimp.yaml");
        balancer = new CommandedBalancer(directory);
        balancer.command("add", "site=" + balancer.originPort() + ",a.test");
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private int status() throws Exception {
        return balancer.status("");
    }

    private int restart() throws Exception {
        return restart(Map.of());
    }

    private int restart(Map<String, String> variables) throws Exception {
        balancer.restartWith(List.of(file, otherFile), variables);
        return status();
    }

    private String get(String path) throws Exception {
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "GET", path, "").body();
    }

    private void save(String document, String json) throws Exception {
        var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config/" + document, json);
        assertThat(reply.ok()).as(reply.body()).isTrue();
    }

    private void protectInFile() throws Exception {
        Files.writeString(file, ALLOW);
        assertThat(restart()).isEqualTo(403);
    }

    private void assertThatTheHintOpens() throws Exception {
        Pattern command = Pattern.compile("'scrimp reopen ([^' ]+)'");
        Matcher hint = await().until(() -> command.matcher(get("status")), Matcher::find);
        balancer.command("reopen", hint.group(1), "--yes");
        assertThat(status()).isEqualTo(200);
        await().until(balancer::isReady);
        assertThat(restart()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "another"})
    void aLostConfigurationFileClosesTheApplications(String loss) throws Exception {
        protectInFile();
        Files.delete(file);
        if (loss.equals("another")) {
            Files.writeString(otherFile, "filters: [{deny: 192.0.2.9}]");
        }

        assertThat(restart()).isEqualTo(503);
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", "reopenings?dry-run=true", "{\"route\": \"defaults\"}");
        assertThat(restart()).isEqualTo(503);
        assertThat(balancer.isReady()).isFalse();
        assertThat(get("status")).contains("default-filters-lost", "an allow list (192.0.2.1", file.toString());
        assertThatTheHintOpens();
    }

    @Test
    void aConfigurationFileCanReturnAndBeRenamedButEndsNothingByOmission() throws Exception {
        protectInFile();
        Path away = Files.move(file, directory.resolve("away"));
        assertThatThrownBy(() -> balancer.command("reload")).hasMessageContaining("scrimp reopen defaults");
        assertThat(status()).isEqualTo(403);
        assertThat(restart()).isEqualTo(503);

        Files.move(away, otherFile);
        balancer.command("reload");
        assertThat(status()).isEqualTo(403);

        balancer.stop();
        Files.writeString(otherFile, "{}");
        assertThat(restart()).isEqualTo(503);
        assertThatTheHintOpens();
        Files.delete(otherFile);
        assertThat(restart()).isEqualTo(200);
    }

    private static void write(Path target, String text, Instant modified) throws IOException {
        Path fresh = Files.writeString(target.resolveSibling(".fresh"), text);
        Files.setLastModifiedTime(fresh, FileTime.from(modified));
        Files.move(fresh, target, StandardCopyOption.ATOMIC_MOVE);
    }

    private Path applicationFile() {
        return directory.resolve("apps.d/site.yaml");
    }

    /** Returns the text of the configuration file or of the application's file, whose allow list may admit this machine. */
    private String textOf(Path target, boolean restricted) {
        String admitted = restricted ? "192.0.2.1" : "127.0.0.1";
        if (target.equals(file)) {
            return "{\"allow\": \"" + admitted + "\"}";
        }
        return "port: " + balancer.originPort() + "\ndomains: a.test\nallow: " + admitted + "\n";
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aFileThatIsPutBackIsAnEditWhateverItsModificationTime(boolean configuration, boolean whileRunning)
            throws Exception {
        Path target = configuration ? file : applicationFile();
        write(target, textOf(target, true), Instant.now().plus(Duration.ofDays(365)));
        assertThat(restart()).isEqualTo(403);

        for (int daysAgo : new int[] {0, 10, 20, 15, 12}) {
            boolean restricted = status() == 200;
            if (!whileRunning) {
                balancer.stop();
            }
            write(target, textOf(target, restricted), Instant.now().minus(Duration.ofDays(daysAgo)));
            if (whileRunning) {
                balancer.command("reload");
                await().until(this::status, answer -> answer == (restricted ? 403 : 200));
            }
            assertThat(restart()).as("%d days old", daysAgo).isEqualTo(restricted ? 403 : 200);
        }
    }

    @Test
    void aFileThatIsPutBackAfterAnAbsenceIsAnEdit() throws Exception {
        balancer.command("add", "site", "--allow", "192.0.2.1");
        Files.delete(applicationFile());
        assertThat(restart()).isEqualTo(503);

        write(applicationFile(), textOf(applicationFile(), false), Instant.EPOCH.plusSeconds(1));

        assertThat(restart()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestoredFileStaysClosedThroughAChangeOfItsPermissionsUntilItIsTouched(boolean configuration)
            throws Exception {
        Path target = configuration ? file : applicationFile();
        Files.writeString(file, "{}");
        restart();
        // The load balancer has not read this state of the configuration file when the backup is made.
        Files.writeString(target, textOf(target, false) + "\n");
        String archive = directory.resolve("backup.zip").toString();
        Path settings = configuration ? file : directory.resolve("lb.yaml");
        balancer.command("backup", archive, "-c", settings.toString());
        Files.writeString(target, textOf(target, true));
        assertThat(restart()).isEqualTo(403);
        balancer.stop();

        balancer.command("restore", archive);
        assertThat(restart()).isEqualTo(503);
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rw-------"));
        assertThat(restart()).isEqualTo(503);
        assertThat(get("status")).contains("'touch " + target + "'");

        Files.setLastModifiedTime(target, FileTime.from(Instant.now()));
        assertThat(restart()).isEqualTo(200);
    }

    @Test
    void aReloadRefusesAnotherFileThatLacksTheFilters() throws Exception {
        protectInFile();
        Files.delete(file);
        Files.writeString(otherFile, "{}");

        assertThatThrownBy(() -> balancer.command("reload")).hasMessageContaining("scrimp reopen defaults");
        assertThat(status()).isEqualTo(403);
        assertThat(get("status")).contains("configuration-refused");

        Files.move(otherFile, file);
        assertThat(balancer.refusal("reload")).contains("scrimp reopen defaults");
        assertThat(status()).isEqualTo(403);

        balancer.command("reopen", "defaults", "--yes");
        balancer.command("reload");
        assertThat(status()).isEqualTo(200);
        assertThat(get("status")).doesNotContain("configuration-refused");
    }

    private void trustThisMachineAsAProxy() throws Exception {
        Files.writeString(file, "{\"trusted-proxies\": [\"127.0.0.1\"]}");
        assertThat(restart()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"allow\": \"private\"}",
                "{\"filters\": [{\"allow\": \"192.0.2.1\", \"unless\": {\"clients\": \"127.0.0.0/8\"}}]}"
            })
    void losingATrustedProxyClosesAnApplicationThatWouldAdmitAllItsClients(String settings) throws Exception {
        save("applications/site", settings);
        trustThisMachineAsAProxy();
        Path away = Files.move(file, directory.resolve("away"));

        assertThat(restart()).isEqualTo(503);
        assertThat(get("status")).contains("trusted-proxies-lost", "127.0.0.1", file.toString());
        Files.move(away, otherFile);
        assertThat(restart()).isEqualTo(200);

        Files.delete(otherFile);
        assertThat(restart()).isEqualTo(503);
        assertThatTheHintOpens();
    }

    @Test
    void losingATrustedProxyLeavesTheOtherApplicationsAlone() throws Exception {
        trustThisMachineAsAProxy();
        Files.delete(file);
        assertThat(restart()).isEqualTo(200);
        assertThat(get("status")).doesNotContain("trusted-proxies-lost");

        save("applications/site", ALLOW);

        assertThat(status()).isEqualTo(403);
    }

    @Test
    void aTrustedProxyIsRemovedInTheFile() throws Exception {
        save("applications/site", "{\"allow\": \"private\"}");
        trustThisMachineAsAProxy();

        Files.writeString(file, "{}");

        assertThat(restart()).isEqualTo(200);
    }

    @Test
    void anApplicationThatHasTheLostFiltersItselfIsServed() throws Exception {
        protectInFile();
        save("applications/site", ALLOW);
        Files.delete(file);

        assertThat(restart()).isEqualTo(403);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRIMP_ALLOW=192.0.2.1", "SCRIMP_FILTERS=[{\"allow\": \"192.0.2.1\"}]"})
    void aVariableCanChangeButNotDisappear(String assignment) throws Exception {
        String[] variable = assignment.split("=", 2);
        Files.writeString(file, "{}");
        assertThat(restart(Map.of(variable[0], variable[1]))).isEqualTo(403);
        assertThat(restart(Map.of(variable[0], variable[1].replace("192.0.2", "127.0.0"))))
                .isEqualTo(200);

        assertThat(restart()).isEqualTo(503);
        assertThat(get("status")).contains(variable[0]);
        assertThatTheHintOpens();
    }

    @Test
    void aPasswordThatTheFileTakesFromAVariableDoesNotEndByOmission() throws Exception {
        Files.writeString(file, "{\"password\": \"${USERS}\"}");
        assertThat(restart(Map.of("USERS", "anna:$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.")))
                .isEqualTo(401);

        Files.writeString(file, "{}");

        assertThat(restart()).isEqualTo(503);
        assertThatTheHintOpens();
    }

    @ParameterizedTest
    @ValueSource(strings = {SHARED, "applications/site"})
    void aDamagedDocumentWithdrawsNothing(String document) throws Exception {
        save(document, ALLOW);
        assertThat(status()).isEqualTo(403);
        balancer.stop();
        Path documents = directory.resolve("state/shared-configuration/documents.jsonl");
        Files.writeString(documents, Files.readString(documents).substring(9));

        assertThat(restart()).isEqualTo(503);
        save(document, "{\"compress\": false}");
        assertThat(status()).as("after an unrelated edit").isEqualTo(503);
        assertThatTheHintOpens();
    }

    @Test
    void sharedFiltersAreRemovedByAnEditOrADeletionThatSaysSo() throws Exception {
        save(SHARED, ALLOW);
        save(SHARED + "?unprotect=true", "{}");
        assertThat(status()).isEqualTo(200);

        save(SHARED, ALLOW);
        assertThat(restart()).isEqualTo(403);
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "DELETE", "config/" + SHARED + "?unprotect=true", "");
        assertThat(status()).isEqualTo(200);
        assertThat(restart()).isEqualTo(200);

        save(SHARED, ALLOW);
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "DELETE", "config/" + SHARED, "");
        assertThat(restart()).isEqualTo(503);
        assertThatTheHintOpens();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "applications/site", SHARED})
    void aRestoreKeepsTheGuardsOfItsDisk(String place) throws Exception {
        String archive = directory.resolve("backup.zip").toString();
        balancer.command("backup", archive);
        if (place.equals("file")) {
            balancer.command("add", "site", "--allow", "192.0.2.1");
        } else {
            save(place, ALLOW);
        }
        assertThat(status()).isEqualTo(403);
        balancer.stop();

        balancer.command("restore", archive);

        assertThat(restart()).isEqualTo(503);
        assertThatTheHintOpens();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDefinitionLosesTheFiltersOfTheEntryThatItReplacesOnlyIfItIsReopened(boolean document) throws Exception {
        balancer.command("remove", "site");
        String keys =
                "\"name\": \"b\", \"domains\": \"a.test\", \"address\": \"127.0.0.1:" + balancer.originPort() + '"';
        Files.writeString(file, "{\"static-backends\": [{" + keys + ", \"allow\": \"192.0.2.1\"}]}");
        Map<String, String> variables = document ? Map.of() : Map.of("SCRIMP_STATIC_BACKENDS", "[{" + keys + "}]");
        if (document) {
            save("static-backends/b", "{" + keys + "}");
        }
        assertThat(restart(variables)).isEqualTo(403);

        Files.delete(file);
        assertThat(restart(variables)).isEqualTo(503);

        Files.setLastModifiedTime(Files.writeString(file, "{}"), FileTime.fromMillis(1_000));
        assertThat(restart(variables)).isEqualTo(503);

        balancer.command("reopen", "a.test", "--yes");
        assertThat(restart(variables)).isEqualTo(200);
    }

    @Test
    void aRefusedChangeNeitherClosesNorOpensARoute() throws Exception {
        restart();
        int port = RefusingAddress.portForLater();
        assertThat(addProtected(port, "old.test")).isEqualTo(200);
        balancer.command("remove", "new");
        restart();

        try (var taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            String many =
                    IntStream.range(0, 28).mapToObj(i -> ",n" + i + ".new.test").collect(Collectors.joining());
            assertThat(addProtected(taken.getLocalPort(), "old.test,new.test,*.new.test" + many))
                    .isEqualTo(409);
        }

        String closed = await().until(() -> get("closed-routes"), routes -> routes.contains("old.test"));
        assertThat(closed).doesNotContain("new.test");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anEditOfARestoredDefinitionNeedsProtection(boolean document) throws Exception {
        if (document) {
            defineInDocument();
        }
        String archive = directory.resolve("backup.zip").toString();
        assertThat(edit("site", "{'allow': '127.0.0.1'}")).isEqualTo(200);
        balancer.command("backup", archive);
        assertThat(edit("site", ALLOW)).isEqualTo(200);
        balancer.stop();
        balancer.command("restore", archive);
        assertThat(restart()).isEqualTo(503);

        refuseForATakenPort("site");
        refuseForATakenPort("site=" + balancer.originPort());
        assertThat(status()).as("after refused edits").isEqualTo(503);
        assertThat(edit("site", "{'compress': false}")).isEqualTo(409);
        if (document) {
            var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config/static-backends/site", document());
            assertThat(reply.body()).contains("scrimp reopen");
        }
        assertThat(status()).isEqualTo(503);

        assertThat(edit("site", ALLOW)).isEqualTo(200);
        assertThat(status()).isEqualTo(403);
    }

    @Test
    void aChangeToItsNeighbourInTheFileDoesNotOpenARestoredDefinition() throws Exception {
        balancer.command("remove", "site");
        Path both = directory.resolve("apps.d/both.yaml");
        String open = "- name: other\n  port: %1$d\n  domains: b.test\n- name: site\n  port: %1$d\n  domains: a.test\n"
                .formatted(balancer.originPort());
        Files.writeString(both, open + "  allow: 127.0.0.1\n");
        String archive = directory.resolve("backup.zip").toString();
        balancer.command("backup", archive);
        Files.writeString(both, open + "  allow: 192.0.2.1\n");
        assertThat(restart()).isEqualTo(403);
        balancer.stop();
        balancer.command("restore", archive);
        assertThat(restart()).isEqualTo(503);

        assertThat(edit("other", "{'compress': false}")).isEqualTo(409);
        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "DELETE", "local-applications/other", "")
                        .body())
                .contains("scrimp reopen");

        assertThat(status()).isEqualTo(503);
        assertThatTheHintOpens();
        assertThat(edit("other", "{'compress': false}")).isEqualTo(200);
    }

    @Test
    void aRefusedMoveToAFileLeavesNoClosedRoute() throws Exception {
        defineInDocument();
        restart();

        refuseForATakenPort("site=" + balancer.originPort());

        assertThat(restart()).isEqualTo(200);
        assertThat(get("closed-routes")).doesNotContain("a.test");
    }

    private void defineInDocument() throws Exception {
        balancer.command("remove", "site");
        save("static-backends/site", document());
    }

    private String document() {
        return "{\"domains\": \"a.test\", \"address\": \"127.0.0.1:" + balancer.originPort() + "\"}";
    }

    private void refuseForATakenPort(String application) throws Exception {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(edit(application, "{'allow': '192.0.2.1', 'listen-port': " + taken.getLocalPort() + "}"))
                    .isEqualTo(409);
        }
    }

    private int edit(String application, String settings) throws Exception {
        String body = "{'application': '%s', 'settings': %s}"
                .formatted(application, settings)
                .replace('\'', '"');
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", "local-applications", body)
                .status();
    }

    private int addProtected(int listenPort, String domains) throws Exception {
        String body = """
                {"application": "new=%d,%s", "settings": {"allow": "192.0.2.1", "listen-port": %d}}
                """.formatted(balancer.originPort(), domains, listenPort);
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", "local-applications", body)
                .status();
    }
}
