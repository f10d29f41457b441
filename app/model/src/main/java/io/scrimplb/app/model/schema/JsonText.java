package io.scrimplb.app.model.schema;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Map;

/** Serializes a document node as ASCII-only JSON, so that another process can read it with the same schema. */
public final class JsonText {
    private static final JsonFactory FACTORY =
            new JsonFactoryBuilder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private JsonText() {}

    /** Returns the node as a single line of JSON without comments. */
    public static String of(ConfigNode node) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            write(node, json);
        } catch (IOException impossible) {
            throw new IllegalStateException("writing to memory failed", impossible);
        }
        return text.toString();
    }

    private static void write(ConfigNode node, JsonGenerator json) throws IOException {
        if (node instanceof Mapping mapping) {
            json.writeStartObject();
            for (Map.Entry<String, ConfigNode.Entry> entry : mapping.entries().entrySet()) {
                json.writeFieldName(entry.getKey());
                write(entry.getValue().value(), json);
            }
            json.writeEndObject();
        } else if (node instanceof Sequence sequence) {
            json.writeStartArray();
            for (ConfigNode element : sequence.elements()) {
                write(element, json);
            }
            json.writeEndArray();
        } else {
            write((Scalar) node, json);
        }
    }

    /** Writes a scalar. Numbers are written as strings, because YAML allows number formats that are invalid in JSON. */
    private static void write(Scalar scalar, JsonGenerator json) throws IOException {
        switch (scalar.kind()) {
            case BOOLEAN -> json.writeBoolean(Boolean.parseBoolean(scalar.text()));
            case NULL, REPORTED -> json.writeNull();
            case TEXT, NUMBER -> json.writeString(scalar.text());
        }
    }
}
