package io.scrimplb.app.core.store.embedded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.seed.io.JsonTrees;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Writes and reads {@link StoreMessage messages} as JSON:
 *
 * <pre>{@code
 * {"v":2,"t":"hello","digest":"90ab…","answer":true}
 * {"v":2,"t":"change","revision":{"id":"9c0d…",…}}
 * }</pre>
 *
 * A reader ignores unknown fields, and drops unknown types and versions. A change that older readers would misunderstand
 * needs a new version. Thread-safe.
 */
final class StoreCodec {
    static final int VERSION = 2;

    private static final JsonTrees MAPPER = new JsonTrees();

    static final Codec<StoreMessage> CODEC = Codec.json(StoreCodec::write, StoreCodec::read);

    private StoreCodec() {}

    private static JsonNode write(StoreMessage message) {
        ObjectNode json = MAPPER.createObjectNode().put("v", VERSION);
        if (message instanceof StoreMessage.Hello hello) {
            json.put("t", "hello").put("digest", hello.digest()).put("answer", hello.answer());
        } else if (message instanceof StoreMessage.Digests digests) {
            json.put("t", "digests");
            digests.after().ifPresent(key -> json.put("after", key.toString()));
            digests.upTo().ifPresent(key -> json.put("up-to", key.toString()));
            ObjectNode all = json.putObject("digests");
            digests.digests().forEach((key, digest) -> all.put(key.toString(), digest));
        } else if (message instanceof StoreMessage.HistoryPart part) {
            json.put("t", "history").put("document", part.key().toString()).put("number", part.number());
            json.put("last", part.last()).put("answer", part.answer()).put("text", part.text());
        } else if (message instanceof StoreMessage.Proposal proposal) {
            json.put("t", "proposal").set("revision", RevisionCodec.json(proposal.revision()));
        } else if (message instanceof StoreMessage.Accepted accepted) {
            json.put("t", "accepted").put("revision", accepted.revision());
            ArrayNode on = json.putArray("on");
            accepted.replication().on().forEach(on::add);
            ObjectNode missing = json.putObject("missing");
            accepted.replication().missing().forEach(missing::put);
        } else if (message instanceof StoreMessage.Refused refused) {
            json.put("t", "refused").put("revision", refused.revision());
            json.put("kind", refused.kind().name()).put("message", refused.message());
        } else if (message instanceof StoreMessage.Change change) {
            json.put("t", "change").set("revision", RevisionCodec.json(change.revision()));
        } else if (message instanceof StoreMessage.Stored stored) {
            json.put("t", "stored").put("revision", stored.revision()).put("problem", stored.problem());
        }
        return json;
    }

    private static StoreMessage read(JsonNode json) {
        if (json.path("v").asInt() != VERSION) {
            throw new IllegalArgumentException("unknown version");
        }
        return message(json).orElseThrow();
    }

    private static Optional<StoreMessage> message(JsonNode json) {
        String revision = json.path("revision").asText();
        return switch (json.path("t").asText()) {
            case "hello" ->
                Optional.of(new StoreMessage.Hello(
                        json.path("digest").asText(), json.path("answer").asBoolean()));
            case "digests" -> Optional.of(readDigests(json));
            case "history" ->
                Optional.of(new StoreMessage.HistoryPart(
                        DocumentKey.parse(json.path("document").asText()),
                        json.path("number").asInt(),
                        json.path("last").asBoolean(),
                        json.path("answer").asBoolean(),
                        json.path("text").asText()));
            case "proposal" -> RevisionCodec.readRevision(json.path("revision")).map(StoreMessage.Proposal::new);
            case "accepted" -> {
                Set<String> on = new LinkedHashSet<>();
                json.path("on").forEach(name -> on.add(name.asText()));
                Map<String, String> missing = new HashMap<>();
                json.path("missing")
                        .fields()
                        .forEachRemaining(entry ->
                                missing.put(entry.getKey(), entry.getValue().asText()));
                yield Optional.of(new StoreMessage.Accepted(revision, new Replication(on, missing)));
            }
            case "refused" ->
                Optional.of(new StoreMessage.Refused(
                        revision,
                        StoreException.Kind.valueOf(json.path("kind").asText()),
                        json.path("message").asText()));
            case "change" -> RevisionCodec.readRevision(json.path("revision")).map(StoreMessage.Change::new);
            case "stored" ->
                Optional.of(
                        new StoreMessage.Stored(revision, json.path("problem").asText()));
            default -> Optional.empty();
        };
    }

    private static StoreMessage readDigests(JsonNode json) {
        Map<DocumentKey, String> digests = new LinkedHashMap<>();
        json.path("digests")
                .fields()
                .forEachRemaining(entry -> digests.put(
                        DocumentKey.parse(entry.getKey()), entry.getValue().asText()));
        return new StoreMessage.Digests(key(json, "after"), key(json, "up-to"), digests);
    }

    private static Optional<DocumentKey> key(JsonNode json, String field) {
        return json.has(field) ? Optional.of(DocumentKey.parse(json.path(field).asText())) : Optional.empty();
    }
}
