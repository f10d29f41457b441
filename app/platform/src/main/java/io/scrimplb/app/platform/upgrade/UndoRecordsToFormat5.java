package io.scrimplb.app.platform.upgrade;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Gives the record of an application's last change a list of places, each with the hash of the text that the change left. */
final class UndoRecordsToFormat5 {

    private UndoRecordsToFormat5() {}

    static void convert(StateFiles files) {
        Map<String, String> contents = new HashMap<>();
        files.names("(shared-configuration|database-copy)/(documents|changes)\\.jsonl").stream()
                .flatMap(file -> files.read(file).orElseThrow().lines())
                .flatMap(line -> StateFiles.object(line).stream())
                .forEach(revision -> contents.put(
                        revision.path("id").asText(), revision.path("content").asText("")));
        files.editJson("cluster/last-changes.json", record -> {
            if (record.has("application") && !record.has("places")) {
                convert(record, contents);
            }
        });
    }

    /** @param contents the content of each revision, by its ID */
    private static void convert(ObjectNode record, Map<String, String> contents) {
        ArrayNode places = record.putArray("places");
        if (record.remove("file") instanceof ObjectNode file) {
            file.set("name", file.remove("file-name"));
            places.add(file.path("before").asText().isEmpty() ? file.without("before") : file);
        }
        for (List<String> keyAndKind :
                List.of(List.of("definition", "static-backends"), List.of("override", "applications"))) {
            if (record.remove(keyAndKind.get(0)) instanceof ObjectNode document) {
                // A revision that is gone is no longer the last one, and its ID matches no text.
                String revision = document.path("after").asText();
                byte[] left = contents.getOrDefault(revision, revision).getBytes(StandardCharsets.UTF_8);
                places.add(document.put(
                                "name",
                                keyAndKind.get(1) + "/"
                                        + record.path("application").asText())
                        .put("after", UUID.nameUUIDFromBytes(left).toString()));
            }
        }
        record.put("unfinished", false);
    }
}
