package io.scrimplb.app.core.store.embedded;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.seed.io.JsonTrees;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Writes and reads histories, for files and for other load balancers. Each revision is a line, so that damage costs only that
 * line. The first line has the ids of forgotten revisions:
 *
 * <pre>{@code
 * {"replaced":["5e1f…"]}
 * {"id":"9c0d…","document":"applications/blog","number":2,"parents":["5e1f…"],"content":"{…}","author":"…","time":"…","comment":""}
 * }</pre>
 *
 * Thread-safe.
 */
final class RevisionCodec {
    private static final String REPLACED = "replaced";
    private static final JsonTrees MAPPER = new JsonTrees();

    private RevisionCodec() {}

    /** @param damaged number of lines that cannot be used */
    record Read(Optional<DocumentHistory> history, int damaged) {}

    static String write(DocumentHistory history) {
        List<Revision> revisions = history.revisions();
        StringBuilder text = new StringBuilder();
        ObjectNode first = MAPPER.createObjectNode();
        ArrayNode replaced = first.putArray(REPLACED);
        // Parents are in the lines of their successors.
        Set<String> parents = new HashSet<>();
        revisions.forEach(revision -> parents.addAll(revision.parents()));
        history.replaced().stream().filter(id -> !parents.contains(id)).forEach(replaced::add);
        text.append(first).append('\n');
        revisions.forEach(revision -> text.append(write(revision)).append('\n'));
        return text.toString();
    }

    static Read read(DocumentKey key, String text) {
        List<Revision> revisions = new ArrayList<>();
        List<String> replaced = new ArrayList<>();
        int damaged = 0;
        for (String line : text.lines().toList()) {
            Optional<Revision> revision =
                    readRevision(line).filter(read -> read.key().equals(key));
            if (revision.isPresent()) {
                revisions.add(revision.get());
            } else if (!readReplaced(line, replaced)) {
                damaged++;
            }
        }
        Optional<DocumentHistory> history = DocumentHistory.of(key, revisions, replaced);
        if (history.isEmpty()) {
            // The current revision is lost. The newest one that is left takes its place.
            history = DocumentHistory.of(key, revisions, List.of());
        }
        return new Read(history, damaged);
    }

    private static boolean readReplaced(String line, List<String> replaced) {
        try {
            JsonNode json = MAPPER.readTree(line);
            if (json == null || !json.path(REPLACED).isArray()) {
                return false;
            }
            json.path(REPLACED).forEach(id -> replaced.add(id.asText()));
            return true;
        } catch (JsonProcessingException e) {
            return false;
        }
    }

    private static String write(Revision revision) {
        return MAPPER.text(json(revision));
    }

    static ObjectNode json(Revision revision) {
        ObjectNode json = MAPPER.createObjectNode();
        json.put("id", revision.id());
        json.put("document", revision.key().toString());
        json.put("number", revision.number());
        ArrayNode parents = json.putArray("parents");
        revision.parents().forEach(parents::add);
        revision.content().ifPresent(content -> json.put("content", content));
        json.put("author", revision.author());
        json.put("time", revision.time().toString());
        json.put("comment", revision.comment());
        if (!revision.provenance().equals(Provenance.EDIT)) {
            json.put("kind", revision.provenance().kind().name());
            revision.provenance().keys().forEach(json.putArray("keys")::add);
        }
        return json;
    }

    private static Optional<Revision> readRevision(String text) {
        try {
            return readRevision(MAPPER.readTree(text));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    /** Empty if it is damaged, or if it breaks a rule that every load balancer checks. */
    static Optional<Revision> readRevision(JsonNode json) {
        try {
            if (!json.has("id")) {
                return Optional.empty();
            }
            List<String> parents = new ArrayList<>();
            json.path("parents").forEach(id -> parents.add(id.asText()));
            List<String> keys = new ArrayList<>();
            json.path("keys")
                    .forEach(key -> keys.add(JsonPointer.compile(key.asText()).toString()));
            Optional<String> content = Optional.ofNullable(json.get("content")).map(JsonNode::asText);
            if (content.isPresent() && !DocumentContent.compact(content.get()).equals(content.get())) {
                return Optional.empty();
            }
            return Optional.of(new Revision(
                            json.path("id").asText(),
                            DocumentKey.parse(json.path("document").asText()),
                            json.path("number").asLong(),
                            parents,
                            content,
                            json.path("author").asText(),
                            Instant.parse(json.path("time").asText()),
                            json.path("comment").asText(),
                            new Provenance(
                                    Provenance.Kind.valueOf(json.path("kind").asText("EDIT")), keys)))
                    .filter(Revision::intact);
        } catch (IllegalArgumentException | DateTimeException e) {
            return Optional.empty();
        }
    }
}
