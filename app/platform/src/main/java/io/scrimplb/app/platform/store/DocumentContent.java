package io.scrimplb.app.platform.store;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonErrorText;
import io.scrimplb.io.JsonLimits;
import java.nio.charset.StandardCharsets;

/** Reads and writes the JSON of documents, preserving numbers exactly. Thread-safe. */
public final class DocumentContent {
    /**
     * Maximum length of a document as compact JSON. Escaping can double the length, and the result must still fit in a
     * cluster message (65,536 characters).
     */
    public static final int MAX_CHARS = 24 * 1024;

    /** Maximum nesting depth of a document, so that recursive code cannot overflow the stack. */
    private static final int MAX_DEPTH = 50;

    private static final ObjectReader JSON = Json.reader()
            .with(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    // Disable Jackson's field name cache. It would retain the keys of all parsed documents, including
                    // rejected documents.
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .streamReadConstraints(JsonLimits.tokens(JsonLimits.SETTINGS_TOKENS)
                            .maxNestingDepth(MAX_DEPTH)
                            .build())
                    .build())
            .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

    private DocumentContent() {}

    /**
     * Parses a JSON object.
     *
     * @throws IllegalArgumentException with a one-line message for the user if the text is not a JSON object
     */
    public static ObjectNode read(String text) {
        try {
            JsonNode json = JSON.readTree(text);
            if (json instanceof ObjectNode object) {
                return object;
            }
            throw new IllegalArgumentException("a document must be a JSON object");
        } catch (StreamConstraintsException e) {
            throw new IllegalArgumentException("the document is too large: " + JsonErrorText.text(e), e);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("this is not valid JSON: " + place(e) + JsonErrorText.text(e), e);
        }
    }

    private static String place(JsonProcessingException fault) {
        return fault.getLocation() == null
                ? ""
                : fault.getLocation().getLineNr() + ":" + fault.getLocation().getColumnNr() + ": ";
    }

    /**
     * Returns a JSON object with insignificant white space removed.
     *
     * @throws IllegalArgumentException with a one-line message for the user if the text is not a JSON object or is too
     *     long
     */
    public static String compact(String text) {
        String compact = read(text).toString();
        if (compact.length() > MAX_CHARS) {
            throw new IllegalArgumentException("the document has " + compact.length()
                    + " characters excluding white space; the limit is " + MAX_CHARS);
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(compact)) {
            // JSON allows unpaired surrogates, but they cannot be encoded in files or messages.
            throw new IllegalArgumentException(
                    "a string in the document contains an unpaired surrogate, such as \\ud83d");
        }
        return compact;
    }
}
