package io.scrimplb.app.platform.upgrade;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.zip.GZIPInputStream;

/** Converts the records that format 1 allowed in more than one form. */
final class RecordsToFormat2 {
    /** The files in which a constant may be spelled {@code LIKE_THIS} instead of {@code like-this}. */
    private static final String WITH_CONSTANTS =
            "cluster/(file-defaults|guards|incidents|local-ca)\\.jsonl|orchestrator\\.json";

    private static final List<String> CONSTANT_FIELDS = List.of("kind", "layer", "severity", "state", "store");

    private RecordsToFormat2() {}

    static void convert(StateFiles files) {
        files.names(WITH_CONSTANTS).forEach(name -> files.editJson(name, RecordsToFormat2::respellConstants));
        files.editJson("cluster/file-defaults.jsonl", RecordsToFormat2::completeDefaults);
        files.editJson("cluster/backends.json", RecordsToFormat2::removeUnusedBackends);
        files.names("cluster/history-(charts|events|heartbeat|usage)").stream()
                .filter(name -> hasFirstHistoryLayout(files.read(name).orElseThrow()))
                .forEach(files::delete);
    }

    private static void respellConstants(JsonNode json) {
        json.forEach(RecordsToFormat2::respellConstants);
        for (String field : CONSTANT_FIELDS) {
            String value = json.path(field).asText();
            if (json instanceof ObjectNode object && value.matches("[A-Z_]+")) {
                object.put(field, value.toLowerCase(Locale.ROOT).replace('_', '-'));
            }
        }
    }

    /** An entry may have only hashes and a stamp. Its filters then come from a file whose name is unknown. */
    private static void completeDefaults(ObjectNode entry) {
        long stamp = entry.path("stamp-millis").asLong();
        if (entry.path("updated-millis").asLong() < stamp) {
            entry.put("updated-millis", stamp);
        }
        if (entry.path("places").isEmpty() && !entry.path("hashes").isEmpty()) {
            ObjectNode place = entry.putArray("places").addObject();
            place.putObject("origin").put("kind", "file").put("id", "").put("time-millis", stamp);
            place.put("summary", "access filters").set("hashes", entry.get("hashes"));
        }
    }

    /**
     * The load balancer's own applications come from its files, and must not return as those of a backend. No release has
     * read an announcement that lists its applications directly. That backend announces them again.
     */
    private static void removeUnusedBackends(ObjectNode saved) {
        if (saved.path("backends") instanceof ArrayNode backends) {
            backends.removeIf(backend ->
                    backend.path("own").asBoolean() || backend.path("told").has("applications"));
        }
    }

    /** No release has read this layout. Such a file remains only in the copy from before the upgrade. */
    private static boolean hasFirstHistoryLayout(String text) {
        try (InputStream in =
                new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            return in.read() == 1;
        } catch (IOException | IllegalArgumentException unreadable) {
            return false;
        }
    }
}
