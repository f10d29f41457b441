package io.scrimplb.membership.wire;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonErrorText;
import io.scrimplb.io.JsonLimits;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberProblems;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Encodes and decodes messages. Decoding never throws. Stateless and thread-safe. */
public final class WireCodec {
    /** The version of the message format. Messages with any other version are ignored. */
    public static final int VERSION = 1;

    // The names of applications and endpoints are only checked for being short and safe to print.
    private static final Pattern NAME = Pattern.compile("[\\w.-]{1,64}");
    private static final Pattern IDENTITY = Pattern.compile(NAME + "(?:/[\\w.:\\[\\]-]{1,100})?");

    private static final ObjectReader JSON = Json.reader(JsonLimits.tokens(JsonLimits.MESSAGE_TOKENS)
            .maxDocumentLength(WireLimits.MESSAGE_BYTES)
            .maxNestingDepth(WireLimits.DEPTH)
            .maxNameLength(WireLimits.FIELD_NAME_CHARS)
            .maxNumberLength(WireLimits.NUMBER_CHARS));

    /** Encodes a message. Does not check {@link WireLimits#MESSAGE_BYTES}. */
    public byte[] encode(WireMessage message) {
        return Json.bytes(toTree(message));
    }

    /** Returns a message as a tree, to be included in another document. */
    public JsonNode toTree(WireMessage message) {
        ObjectNode json = Json.object();
        json.put("v", VERSION);
        if (message instanceof WireMessage.Announce announce) {
            json.put("type", "announcement").setAll(Json.tree(announce.announcement()));

        } else if (message instanceof WireMessage.RelayedAnnouncement relayed) {
            json.put("type", "knowledge").setAll(Json.tree(relayed.announcement()));
            json.setAll(Json.tree(RelayJson.of(relayed)));
        } else if (message instanceof WireMessage.PeerMessage note) {
            json.put("type", "note").setAll(Json.tree(new Note(note.topic(), note.content())));
        } else if (message instanceof WireMessage.OwnProblems own) {
            json.put("type", "problems").setAll(Json.tree(Problems.of(own.problems())));
        } else {
            json.put("type", KebabCase.of(message.getClass().getSimpleName())).setAll(Json.tree(message));
        }
        return json;
    }

    /**
     * Parses a relayed announcement that is embedded in another JSON document. The same limits apply as for a message.
     * Returns empty if the announcement is invalid.
     */
    public Optional<WireMessage.RelayedAnnouncement> readRelayed(JsonNode json) {
        byte[] encoded = Json.bytes(json);
        return decode(encoded, 0, encoded.length) instanceof DecodedMessage.Understood understood
                        && understood.message() instanceof WireMessage.RelayedAnnouncement relayed
                ? Optional.of(relayed)
                : Optional.empty();
    }

    /** Decodes a message from another member. */
    public DecodedMessage decode(byte[] bytes, int offset, int length) {
        if (length > WireLimits.MESSAGE_BYTES) {
            return new DecodedMessage.Malformed("it has " + length + " bytes, more than " + WireLimits.MESSAGE_BYTES);
        }
        JsonNode json;
        try {
            json = JSON.readTree(bytes, offset, length);
        } catch (JsonProcessingException e) {
            return new DecodedMessage.Malformed(UntrustedText.excerpt("it is not JSON: " + JsonErrorText.text(e), 65));
        } catch (IOException e) {
            return new DecodedMessage.Malformed("it is not JSON");
        }
        if (json == null || !json.isObject()) {
            return new DecodedMessage.Malformed("it is not a JSON object");
        }
        JsonNode version = json.get("v");
        JsonNode type = json.get("type");
        if (version == null || !version.isIntegralNumber() || type == null || !type.isTextual()) {
            return new DecodedMessage.Malformed("it has no version or no type");
        }
        if (!version.canConvertToInt() || version.intValue() != VERSION) {
            return new DecodedMessage.Unknown();
        }
        try {
            return decode(type.textValue(), json);
        } catch (IllegalArgumentException e) {
            return new DecodedMessage.Malformed(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Decodes a message of the given type. The types are listed explicitly, so that a sender cannot choose a record
     * type that lacks size checks.
     */
    private DecodedMessage decode(String type, JsonNode json) {
        return switch (type) {
            case "announcement" -> DecodedMessage.of(new WireMessage.Announce(Json.read(json, MemberDocument.class)));
            case "knowledge" ->
                DecodedMessage.of(RelayJson.read(json).toMessage(Json.read(json, MemberDocument.class)));
            case "query" -> DecodedMessage.of(Json.read(json, WireMessage.Query.class));
            case "unchanged" -> DecodedMessage.of(Json.read(json, WireMessage.Unchanged.class));
            case "note" -> DecodedMessage.of(Json.read(json, Note.class).toMessage());
            case "report" ->
                DecodedMessage.of(WireMessage.Report.of(
                        Json.read(json, WireMessage.Report.class).problems()));
            case "problems" -> DecodedMessage.of(Json.read(json, Problems.class).toMessage());
            case "condition" -> readCondition(json);
            case "progress" -> readProgress(json);
            case "ask" -> DecodedMessage.of(Json.read(json, WireMessage.Ask.class));
            case "answer" -> DecodedMessage.of(Json.read(json, WireMessage.Answer.class));
            default -> new DecodedMessage.Unknown();
        };
    }

    private static DecodedMessage readCondition(JsonNode json) {
        checkSizes(json, "not-ready");
        checkSizes(json.path("drain"), "applications", "holds");
        WireMessage.Condition message = Json.read(json, WireMessage.Condition.class);
        WireLimits.require(message.sequence() > 0, "sequence is not positive");
        checkIdentities("not-ready", message.condition().notReady());
        DrainRequest drain = message.condition().drain().orElse(null);
        if (drain != null) {
            WireLimits.require(drain.number() > 0, "drain.number is not positive");
            checkIdentities("drain.applications", drain.applications());
            checkNames("drain.holds", drain.holds().keySet());
        }
        return DecodedMessage.of(message);
    }

    private static DecodedMessage readProgress(JsonNode json) {
        checkSizes(json, "needed", "in-flight", "usage");
        for (JsonNode usage : json.path("usage")) {
            checkSizes(usage, "versions");
        }
        WireMessage.Progress message = Json.read(json, WireMessage.Progress.class);
        DrainProgress progress = message.progress();
        WireLimits.require(progress.number() > 0, "number is not positive");
        checkIdentities("needed", progress.needed());
        checkIdentities("in-flight", progress.inFlight().keySet());
        for (int count : progress.inFlight().values()) {
            WireLimits.require(count > 0, "the counts in 'in-flight' must be positive");
        }
        checkNames("usage", progress.usage().keySet());
        return DecodedMessage.of(message);
    }

    /**
     * Rejects sets and maps that are too large. Call this before converting the JSON to records. The records call
     * {@code Set.copyOf} and {@code Map.copyOf}, which take quadratic time if the sender chooses names with similar
     * hash codes.
     */
    private static void checkSizes(JsonNode json, String... fields) {
        for (String field : fields) {
            WireLimits.require(json.path(field).size() <= WireLimits.APPLICATIONS, field + " has too many entries");
        }
    }

    private static void checkNames(String field, Set<String> names) {
        WireLimits.require(names.stream().allMatch(NAME.asMatchPredicate()), field + " is not a list of applications");
    }

    private static void checkIdentities(String field, Set<String> names) {
        WireLimits.require(
                names.stream().allMatch(IDENTITY.asMatchPredicate()),
                field + " is not a list of applications and endpoints");
    }

    /** The JSON form of a {@link WireMessage.PeerMessage}. */
    private record Note(String topic, String content) {
        WireMessage toMessage() {
            WireLimits.require(WireLimits.TOPIC.matcher(topic).matches(), "topic is malformed");
            WireLimits.require(
                    content.length() <= WireLimits.MESSAGE_CHARS,
                    "'content' must be a string of at most " + WireLimits.MESSAGE_CHARS + " characters");
            return new WireMessage.PeerMessage(topic, content);
        }
    }

    /** The wire form of {@link MemberProblems}. It rejects overlong lists instead of truncating them. */
    private record Problems(
            @JsonProperty(required = true) List<MemberProblems.Entry> problems,
            @JsonProperty(required = true) List<Target> targets,
            boolean engineOutage) {
        record Target(int port, String target) {}

        Problems {
            WireLimits.require(
                    problems.size() <= MemberProblems.MAX_PROBLEMS && targets.size() <= MemberProblems.MAX_TARGETS,
                    "the list of problems or targets is too long");
        }

        static Problems of(MemberProblems report) {
            List<Target> targets = new ArrayList<>();
            for (Map.Entry<Integer, String> target : report.targets().entrySet()) {
                targets.add(new Target(target.getKey(), target.getValue()));
            }
            return new Problems(report.problems(), targets, report.engineOutage());
        }

        WireMessage toMessage() {
            Map<Integer, String> byPort = new HashMap<>();
            for (Target target : targets) {
                byPort.put(target.port(), target.target());
            }
            return new WireMessage.OwnProblems(new MemberProblems(problems, byPort, engineOutage));
        }
    }
}
