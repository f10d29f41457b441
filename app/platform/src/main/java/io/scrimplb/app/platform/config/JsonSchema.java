package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Generates a JSON Schema of the configuration, so that editors can complete keys and flag unknown ones. Draft 7 is
 * used because it has the best editor support. The schema does not validate values, so it accepts some invalid files.
 * Not thread-safe.
 */
public final class JsonSchema {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

    private final ObjectNode definitions = JSON.objectNode();

    /** The name of each object in {@link #definitions}. */
    private final Map<ObjectType, String> names = new IdentityHashMap<>();

    private JsonSchema() {}

    /** Returns the schema of the configuration file. */
    public static ObjectNode ofConfiguration(ConfigSchema keys) {
        JsonSchema schema = new JsonSchema();
        return schema.document("Scrimp LB", schema.of(keys.root(), "configuration"));
    }

    /**
     * Returns the schema of a file in {@code application-config-dir}, which contains one application or a list of
     * applications.
     */
    public static ObjectNode ofApplications() {
        JsonSchema schema = new JsonSchema();
        ObjectNode application = schema.of(ApplicationSchema.inFile(), "application");
        return schema.document(
                "Applications of Scrimp LB", application, typed("array").set("items", application));
    }

    private ObjectNode document(String title, JsonNode... forms) {
        ObjectNode document = JSON.objectNode()
                .put(SchemaReader.SCHEMA_KEY, "http://json-schema.org/draft-07/schema#")
                .put("title", title);
        document.putArray("anyOf").addAll(List.of(forms));
        return document.set("definitions", definitions);
    }

    private ObjectNode of(ValueType<?> type, String name) {
        if (type instanceof ObjectType object) {
            ObjectNode reference = JSON.objectNode().put("$ref", "#/definitions/" + define(object, name));
            return object.shorthand()
                    .map(key -> anyOf(reference, scalar(key.type())))
                    .orElse(reference);
        }
        if (type instanceof ListType<?> list) {
            ObjectNode element = of(list.element(), name);
            ObjectNode array = typed("array").set("items", element);
            return list.single() ? anyOf(array, element) : array;
        }
        if (type instanceof MapType<?> map) {
            ObjectNode object = typed("object").set("additionalProperties", of(map.value(), name));
            return map.listed() ? anyOf(object, of(new ListType<>("names", map.name()), name)) : object;
        }
        return scalar(type);
    }

    private String define(ObjectType type, String name) {
        String known = names.putIfAbsent(type, name);
        if (known != null) {
            return known;
        }
        ObjectNode object = typed("object").put("additionalProperties", false);
        definitions.set(name, object);
        ObjectNode properties = object.putObject("properties");
        if (!name.contains(".")) {
            properties.set(SchemaReader.SCHEMA_KEY, typed("string"));
        }
        for (Key<?> key : type.keys()) {
            ObjectNode value = of(key.type(), name + "." + key.name());
            ObjectNode property = key.protects() ? anyOf(value) : anyOf(value, typed("null"));
            property.put(
                    "description",
                    key.doc()
                            + key.defaultText()
                                    .map(text -> " Default: " + text + ".")
                                    .orElse(""));
            properties.set(key.name(), property);
            key.aliases().forEach(alias -> properties.set(alias, property));
        }
        return name;
    }

    /**
     * Returns the JSON Schema of a scalar. Any scalar may be a string, so that variables such as {@code "${PORT}"} are
     * valid. Fixed choices are listed as {@code examples}, because {@code enum} would make them case-sensitive.
     */
    private static ObjectNode scalar(ValueType<?> type) {
        if (type instanceof ListType<?> list) {
            return scalar(list.element());
        }
        ObjectNode scalar = JSON.objectNode().put("title", type.label());
        if (!type.equals(ScalarTypes.IGNORED)) {
            scalar.putArray("type")
                    .add(ScalarTypes.acceptsBoolean(type) ? "boolean" : "number")
                    .add("string");
        }
        if (type instanceof ValueType.ScalarType<?> words && !words.choices().isEmpty()) {
            words.choices().forEach(scalar.putArray("examples")::add);
        }
        return scalar;
    }

    private static ObjectNode typed(String type) {
        return JSON.objectNode().put("type", type);
    }

    private static ObjectNode anyOf(JsonNode... forms) {
        ObjectNode any = JSON.objectNode();
        any.putArray("anyOf").addAll(List.of(forms));
        return any;
    }
}
