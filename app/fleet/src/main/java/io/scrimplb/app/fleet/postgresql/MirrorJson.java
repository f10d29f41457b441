package io.scrimplb.app.fleet.postgresql;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.seed.io.JsonTrees;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a {@link Mirror} as JSON, for the copy on disk and for other load balancers. Reading throws {@link
 * IllegalArgumentException} if a text is damaged. Thread-safe.
 */
final class MirrorJson {
    private static final JsonTrees JSON = new JsonTrees();

    private MirrorJson() {}

    static ObjectNode object() {
        return JSON.createObjectNode();
    }

    static String text(JsonNode json) {
        return JSON.text(json);
    }

    static JsonNode parse(String text) {
        try {
            if (JSON.readTree(text) instanceof ObjectNode object) {
                return object;
            }
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("not JSON", e);
        }
        throw new IllegalArgumentException("not a JSON object");
    }

    static ObjectNode write(Mirror.Position position) {
        return object().put("serial", position.serial()).put("revision", position.revision());
    }

    static Mirror.Position readPosition(JsonNode json) {
        return new Mirror.Position(
                json.path("serial").asLong(), json.path("revision").asText());
    }

    static ObjectNode write(Mirror.Entry entry) {
        ObjectNode json = object().put("document", entry.key().toString()).put("serial", entry.serial());
        entry.refusal().ifPresent(refusal -> json.put("refusal", refusal));
        entry.inForce().ifPresent(revision -> {
            json.put("id", revision.id()).put("number", revision.number());
            ArrayNode parents = json.putArray("parents");
            revision.parents().forEach(parents::add);
            revision.content().ifPresent(content -> json.put("content", content));
            json.put("author", revision.author())
                    .put("time", revision.time().toEpochMilli())
                    .put("comment", revision.comment());
        });
        return json;
    }

    static Mirror.Entry readEntry(JsonNode json) {
        DocumentKey key = DocumentKey.parse(json.path("document").asText());
        Optional<Revision> revision = Optional.empty();
        if (json.has("id")) {
            List<String> parents = new ArrayList<>();
            json.path("parents").forEach(id -> parents.add(id.asText()));
            revision = Optional.of(new Revision(
                    json.path("id").asText(),
                    key,
                    json.path("number").asLong(),
                    parents,
                    Optional.ofNullable(json.get("content")).map(content -> DocumentContent.compact(content.asText())),
                    json.path("author").asText(),
                    Instant.ofEpochMilli(json.path("time").asLong()),
                    json.path("comment").asText()));
        }
        return new Mirror.Entry(
                key,
                json.path("serial").asLong(),
                revision,
                Optional.ofNullable(json.get("refusal")).map(JsonNode::asText));
    }
}
