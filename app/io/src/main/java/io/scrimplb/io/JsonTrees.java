package io.scrimplb.io;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Iterator;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Reads and writes JSON trees without Jackson's {@code ObjectMapper}, whose 300 classes would cost 2 MB and a tenth of
 * a second at startup. Duplicate field names and trailing text are rejected. Thread-safe.
 */
public final class JsonTrees {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /**
     * Maximum nesting depth. Jackson's default of 1,000 would overflow the small thread stacks of a packaged process.
     */
    private static final int MAX_DEPTH = 100;

    private final JsonFactory factory;
    private final UnaryOperator<String> textFilter;

    /** Creates an instance with Jackson's default limits and a lower nesting depth. */
    public JsonTrees() {
        this(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build());
    }

    /**
     * Creates an instance with custom limits.
     *
     * @param limits the limits for parsed documents
     */
    public JsonTrees(StreamReadConstraints limits) {
        this(
                JsonFactory.builder()
                        .streamReadConstraints(limits)
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
                        .build(),
                UnaryOperator.identity());
    }

    private JsonTrees(JsonFactory factory, UnaryOperator<String> textFilter) {
        this.factory = factory;
        this.textFilter = textFilter;
    }

    /** Returns a copy that applies a filter to every string value that it parses. Field names are not filtered. */
    public JsonTrees withTextFilter(UnaryOperator<String> filter) {
        return new JsonTrees(factory, filter);
    }

    public ObjectNode createObjectNode() {
        return NODES.objectNode();
    }

    public ArrayNode createArrayNode() {
        return NODES.arrayNode();
    }

    /** Parses a document. Returns a missing node if it is empty. */
    public JsonNode readTree(String json) throws JsonProcessingException {
        try (JsonParser parser = factory.createParser(json)) {
            return document(parser);
        } catch (JsonProcessingException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error while reading from a string", e);
        }
    }

    /** Parses a document. Returns a missing node if it is empty. */
    public JsonNode readTree(byte[] json) throws IOException {
        return readTree(json, 0, json.length);
    }

    /** Parses JSON from a range of a byte array. Empty input yields a {@code MissingNode}. */
    public JsonNode readTree(byte[] json, int offset, int length) throws IOException {
        try (JsonParser parser = factory.createParser(json, offset, length)) {
            return document(parser);
        }
    }

    private JsonNode document(JsonParser parser) throws IOException {
        JsonToken first = parser.nextToken();
        if (first == null) {
            return NODES.missingNode();
        }
        JsonNode root = value(parser, first);
        if (parser.nextToken() != null) {
            throw new JsonParseException(parser, "Trailing token after the end of the document");
        }
        return root;
    }

    /** Reads a value recursively. The parser limits the nesting depth. */
    private JsonNode value(JsonParser parser, JsonToken token) throws IOException {
        return switch (token) {
            case START_OBJECT -> object(parser);
            case START_ARRAY -> array(parser);
            case VALUE_STRING -> NODES.textNode(textFilter.apply(parser.getText()));
            case VALUE_NUMBER_INT ->
                switch (parser.getNumberType()) {
                    case INT -> NODES.numberNode(parser.getIntValue());
                    case LONG -> NODES.numberNode(parser.getLongValue());
                    default -> NODES.numberNode(parser.getBigIntegerValue());
                };
            case VALUE_NUMBER_FLOAT -> NODES.numberNode(parser.getDoubleValue());
            case VALUE_TRUE -> NODES.booleanNode(true);
            case VALUE_FALSE -> NODES.booleanNode(false);
            case VALUE_NULL -> NODES.nullNode();
            default -> throw new JsonParseException(parser, "Unexpected token " + token);
        };
    }

    private JsonNode object(JsonParser parser) throws IOException {
        ObjectNode object = NODES.objectNode();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            object.set(name, value(parser, parser.nextToken()));
        }
        return object;
    }

    private JsonNode array(JsonParser parser) throws IOException {
        ArrayNode array = NODES.arrayNode();
        for (JsonToken next = parser.nextToken(); next != JsonToken.END_ARRAY; next = parser.nextToken()) {
            array.add(value(parser, next));
        }
        return array;
    }

    public String writeValueAsString(JsonNode tree) throws JsonProcessingException {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = factory.createGenerator(text)) {
            write(tree, generator);
        } catch (JsonProcessingException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error while writing to a string", e);
        }
        return text.toString();
    }

    /**
     * Like {@link #writeValueAsString}, but throws no checked exception. Use it for trees that this program has built,
     * because those are always serializable.
     */
    public String text(JsonNode tree) {
        try {
            return writeValueAsString(tree);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot serialize the JSON tree", e);
        }
    }

    /** Serializes a tree as UTF-8. */
    public byte[] writeValueAsBytes(JsonNode tree) throws JsonProcessingException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator generator = factory.createGenerator(bytes)) {
            write(tree, generator);
        } catch (JsonProcessingException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error while writing to a byte array", e);
        }
        return bytes.toByteArray();
    }

    /** Writes a tree as the next value of a document that is being streamed. */
    public static void write(JsonNode node, JsonGenerator to) throws IOException {
        switch (node.getNodeType()) {
            case OBJECT -> {
                to.writeStartObject();
                for (Iterator<Map.Entry<String, JsonNode>> fields = node.fields(); fields.hasNext(); ) {
                    Map.Entry<String, JsonNode> field = fields.next();
                    to.writeFieldName(field.getKey());
                    write(field.getValue(), to);
                }
                to.writeEndObject();
            }
            case ARRAY -> {
                to.writeStartArray();
                for (JsonNode element : node) {
                    write(element, to);
                }
                to.writeEndArray();
            }
            case STRING -> to.writeString(node.textValue());
            case NUMBER -> writeNumber(node, to);
            case BOOLEAN -> to.writeBoolean(node.booleanValue());
            case NULL, MISSING -> to.writeNull();
            case BINARY -> to.writeBinary(node.binaryValue());
            case POJO -> throw new IllegalArgumentException("the JSON tree contains a Java object");
        }
    }

    private static void writeNumber(JsonNode node, JsonGenerator to) throws IOException {
        switch (node.numberType()) {
            case INT -> to.writeNumber(node.intValue());
            case LONG -> to.writeNumber(node.longValue());
            case BIG_INTEGER -> to.writeNumber(node.bigIntegerValue());
            case FLOAT -> to.writeNumber(node.floatValue());
            case DOUBLE -> to.writeNumber(node.doubleValue());
            case BIG_DECIMAL -> to.writeNumber(node.decimalValue());
        }
    }
}
