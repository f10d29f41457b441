package io.scrimplb.app.platform.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the migration from format 1 to format 2 makes of each kind of file. */
class Format2Test {
    @TempDir
    Path directory;

    private Path state;

    @BeforeEach
    void upgrade() throws Exception {
        state = Format1.write(directory.resolve("state"));
        new StateUpgrade(state, Role.LOAD_BALANCER, StateUpgrade.MIGRATIONS.subList(0, 1), () -> {}).run();
    }

    private String text(String name) throws IOException {
        return Files.readString(state.resolve(name));
    }

    private List<Revision> history(String key) throws IOException {
        String table = "shared-configuration/documents.jsonl";
        Files.writeString(state.resolve(table), text(table).replace("unreadable\n", ""));
        try (var files = new EmbeddedFiles(new StateDirectory(state))) {
            return files.revisions(DocumentKey.parse(key));
        }
    }

    private String content(String key) throws IOException {
        return history(key).get(0).content().orElse("deleted").replace('"', '\'');
    }

    @Test
    void aStaticBackendGetsARevisionWithTheKeyAddressThatOverrulesNoLaterEdit() throws Exception {
        List<Revision> history = history("static-backends/site");

        assertThat(history).hasSize(2).endsWith(Format1.SITE);
        assertThat(history.get(0).parents()).containsExactly(Format1.SITE.id());
        assertThat(history.get(0).time()).isEqualTo(Format1.SITE.time().plusMillis(1));
        assertThat(content("static-backends/site")).isEqualTo("{'address':['127.0.0.1:1'],'domains':'a.test'}");
        assertThat(SharedConfigReader.read(Map.of(
                                "static-backends",
                                Map.of("site", history.get(0).content().orElseThrow())))
                        .problems())
                .isEmpty();
    }

    @Test
    void filtersUnderANameWithADomainProtectTheApplication() throws Exception {
        assertThat(content("applications/blog"))
                .isEqualTo("{'filters':[{'allow':'10.0.0.0/8'},{'deny':'192.0.2.1'}],'weight':5}");
        assertThat(content("applications/blog@a.test:443")).isEqualTo("deleted");
        assertThat(content("applications/wiki")).isEqualTo("{'filters':[{'allow':'10.1.0.0/16'}]}");
        assertThat(content("applications/wiki@b.test")).isEqualTo("{'weight':7}");
    }

    @Test
    void documentsInFilesOfTheirOwnJoinTheTable() throws Exception {
        assertThat(history("applications/single")).containsExactly(Format1.SINGLE);
        assertThat(history("applications/replaced")).isEmpty();
        assertThat(state.resolve("shared-configuration")).isDirectoryNotContaining("glob:**.json");
    }

    @Test
    void anUnreadableLineStays() throws Exception {
        assertThat(text("shared-configuration/documents.jsonl").lines()).contains("unreadable");
    }

    @Test
    void anApplicationFileChangesOnlyInItsKeyAndKeepsItsTime() throws Exception {
        assertThat(text("cluster/apps.d/two.yaml")).isEqualTo("""
                # Both addresses matter.
                - {name: one, domains: addresses.test, address: "127.0.0.1:1"}
                - name: two
                  "address": [127.0.0.1:2]
                """);
        assertThat(Files.getLastModifiedTime(state.resolve("cluster/apps.d/two.yaml")))
                .isEqualTo(Format1.MODIFIED);
        assertThat(Json.parse(text("cluster/application-files.json")).findValuesAsText("text"))
                .containsExactly("{\"address\": \"127.0.0.1:1\"}");
    }

    @Test
    void exemptedDirectoriesAreAllowedByName() throws Exception {
        assertThat(text("cluster/allowed-dirs")).isEqualTo(directory + "\n");
        assertThat(state.resolve("cluster/added-files.json")).doesNotExist();
    }

    @Test
    void recordsGetTheirPresentForm() throws Exception {
        assertThat(Json.parse(text("cluster/file-defaults.jsonl"))).isEqualTo(Json.parse("""
                {"id": "1", "machine": "lb", "hashes": ["abc"], "stamp-millis": 9, "updated-millis": 9, "places": [
                  {"origin": {"kind": "file", "id": "", "time-millis": 9}, "summary": "access filters", "hashes": ["abc"]}]}
                """));
        assertThat(text("cluster/backends.json")).isEqualTo("{\"backends\":[{\"name\":\"web\"}]}\n");
        assertThat(text("cluster/incidents.jsonl")).contains("\"kind\":\"application-down\",\"id\":\"SHOP\"");
        assertThat(text("cluster/credentials.json")).contains("API_TOKEN");
        assertThat(state.resolve("cluster/history-heartbeat")).doesNotExist();
    }
}
