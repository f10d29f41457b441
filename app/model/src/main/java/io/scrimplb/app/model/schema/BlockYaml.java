package io.scrimplb.app.model.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator.Feature;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes YAML with one value on each line, so that a diff shows just what has changed. Thread-safe. */
public final class BlockYaml {
    /** Matches texts that no YAML parser takes for a number, a date or a null. Jackson itself quotes the booleans. */
    private static final Pattern PLAIN =
            Pattern.compile("[A-Za-z/][\\w./@-]*|\\d+(ms|[smhdkg%])|\\d+(\\.\\d+){3}(/\\d+)?");

    /** Matches lines that an editor leaves as they are, such as a page or a certificate: no tabs, CRs or trailing spaces. */
    private static final Pattern LINES = Pattern.compile("(?s)(?=.*\n)(?!.* \n)(?!.*\n\n\\z)[!-~][ -~\n]*(?<! )");

    private static final YAMLFactory FACTORY = YAMLFactory.builder()
            .disable(Feature.WRITE_DOC_START_MARKER)
            .disable(Feature.SPLIT_LINES)
            .enable(Feature.INDENT_ARRAYS_WITH_INDICATOR)
            .enable(Feature.ALLOW_LONG_KEYS)
            .build();

    private BlockYaml() {}

    /** Returns the text of a document, which ends with a line break. Keys keep their order. */
    public static String of(JsonNode content) {
        var text = new StringWriter();
        try (YAMLGenerator out = FACTORY.createGenerator(text)) {
            write(content, out);
        } catch (IOException impossible) {
            throw new IllegalStateException("writing to memory failed", impossible);
        }
        return text.toString();
    }

    private static void write(JsonNode node, YAMLGenerator out) throws IOException {
        switch (node.getNodeType()) {
            case OBJECT -> {
                out.writeStartObject();
                for (Map.Entry<String, JsonNode> entry : node.properties()) {
                    out.writeFieldName(entry.getKey());
                    write(entry.getValue(), out);
                }
                out.writeEndObject();
            }
            case ARRAY -> {
                out.writeStartArray();
                for (JsonNode element : node) {
                    write(element, out);
                }
                out.writeEndArray();
            }
            case NUMBER -> out.writeNumber(node.asText());
            case BOOLEAN -> out.writeBoolean(node.asBoolean());
            case NULL -> out.writeNull();
            default -> {
                String text = node.asText();
                boolean isUnquoted =
                        PLAIN.matcher(text).matches() || LINES.matcher(text).matches();
                out.configure(Feature.MINIMIZE_QUOTES, isUnquoted).writeString(text);
            }
        }
    }
}
