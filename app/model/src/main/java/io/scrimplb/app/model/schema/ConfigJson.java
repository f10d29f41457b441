package io.scrimplb.app.model.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import java.util.LinkedHashMap;
import java.util.Map;

/** Converts document nodes to and from JSON, so that another process can read them with the same schema. */
public final class ConfigJson {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private ConfigJson() {}

    /** Returns the node as JSON. Numbers become strings, because YAML has number formats that are invalid in JSON. */
    public static JsonNode toJson(ConfigNode node) {
        if (node instanceof Mapping mapping) {
            ObjectNode object = NODES.objectNode();
            mapping.entries().forEach((key, entry) -> object.set(key, toJson(entry.value())));
            return object;
        }
        if (node instanceof Sequence sequence) {
            return NODES.arrayNode()
                    .addAll(sequence.elements().stream().map(ConfigJson::toJson).toList());
        }
        Scalar scalar = (Scalar) node;
        return switch (scalar.kind()) {
            case BOOLEAN -> NODES.booleanNode(Boolean.parseBoolean(scalar.text()));
            case NULL, REPORTED -> NODES.nullNode();
            case TEXT, NUMBER -> NODES.textNode(scalar.text());
        };
    }

    /** Returns the JSON as a node. The caller must have limited its depth. */
    public static ConfigNode toNode(JsonNode json, ValueOrigin origin) {
        if (json.isObject()) {
            Map<String, ConfigNode> entries = new LinkedHashMap<>();
            json.properties().forEach(entry -> entries.put(entry.getKey(), toNode(entry.getValue(), origin)));
            return Mapping.of(origin, entries);
        }
        if (json.isArray()) {
            return new Sequence(
                    origin,
                    json.valueStream().map(element -> toNode(element, origin)).toList());
        }
        ConfigNode.Kind kind = switch (json.getNodeType()) {
            case BOOLEAN -> ConfigNode.Kind.BOOLEAN;
            case NULL -> ConfigNode.Kind.NULL;
            case NUMBER -> ConfigNode.Kind.NUMBER;
            default -> ConfigNode.Kind.TEXT;
        };
        return new Scalar(origin, kind, json.asText());
    }
}
