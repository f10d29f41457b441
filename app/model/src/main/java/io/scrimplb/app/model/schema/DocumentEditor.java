package io.scrimplb.app.model.schema;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Changes individual values in the text of a YAML or JSON document, preserving its comments and layout. Not
 * thread-safe.
 *
 * <p>The YAML and JSON libraries lose the layout when they write a document, so this class edits the text directly. An
 * unusual layout could make such an edit go wrong. Each result is therefore parsed again, and the edit is rejected
 * unless the content is as intended.
 */
public final class DocumentEditor {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final String INDENT = "  ";

    /** Matches strings that need no quotes in YAML, even inside brackets. */
    private static final Pattern PLAIN = Pattern.compile("(?!(?i:null|true|false)$)[\\w/][\\w./-]*");

    private static final Pattern ONLY_COMMENT = Pattern.compile("\\s*((#|//).*)?\\s*");

    /** Thrown if the document cannot be parsed, or cannot be changed without rewriting other parts of it. */
    public static final class UneditableException extends Exception {
        private static final long serialVersionUID = 1;

        private UneditableException(String message) {
            super(message);
        }
    }

    /**
     * A value and its position in the text. Positions are zero-based character offsets, and {@code end} is exclusive.
     *
     * @param key the value's key; null for the root and for list elements
     * @param entryStart the offset of the key, or {@code start} if there is no key
     */
    private record Span(@Nullable String key, int entryStart, int start, int end, JsonNode value, List<Span> children) {
        @Nullable
        Span child(JsonPointer step) {
            if (value.isArray()) {
                int index = step.getMatchingIndex();
                return index >= 0 && index < children.size() ? children.get(index) : null;
            }
            return children.stream()
                    .filter(child -> step.getMatchingProperty().equals(child.key))
                    .findFirst()
                    .orElse(null);
        }
    }

    private final boolean yaml;
    private final String newline;
    private String text;
    private Span root;

    /**
     * Creates an editor for a document.
     *
     * @param text a document that {@link DocumentParser} accepts, which guarantees a limited size and depth
     * @throws UneditableException if the document is neither an object nor a list
     */
    public DocumentEditor(String text, boolean yaml) throws UneditableException {
        this.yaml = yaml;
        this.newline = text.contains("\r\n") ? "\r\n" : "\n";
        this.text = text;
        this.root = parse(text);
    }

    /** Returns the text of a new YAML document with this content. */
    public static String yaml(ObjectNode content) {
        return blockEntries(content, "", "\n") + "\n";
    }

    /** Returns the document with all changes so far. */
    public String text() {
        return text;
    }

    /** Returns a copy of the value at a path, or a missing node. Numbers and booleans are represented as strings. */
    public JsonNode get(JsonPointer path) {
        return root.value.at(path).deepCopy();
    }

    /**
     * Sets the value at a path, creating any missing parent objects. If a list index is out of range, the value is
     * appended to the list.
     *
     * @throws UneditableException if the change cannot be made; the document is then unchanged
     */
    public void set(JsonPointer path, JsonNode value) throws UneditableException {
        JsonNode expected = root.value.deepCopy();
        JsonNode container = expected;
        Span parent = root;
        JsonPointer rest = path;
        Span child = parent.child(rest);
        while (child != null && !rest.tail().matches() && child.value.isContainerNode()) {
            container = child.key == null ? container.get(rest.getMatchingIndex()) : container.get(child.key);
            parent = child;
            rest = rest.tail();
            child = parent.child(rest);
        }
        JsonNode nested = nest(rest.tail(), value);
        if (!asText(nested).equals(child == null ? null : child.value)) {
            String key = container.isObject() ? rest.getMatchingProperty() : null;
            if (container instanceof ObjectNode object) {
                object.set(key, asText(nested));
            } else if (child == null) {
                ((ArrayNode) container).add(asText(nested));
            } else {
                ((ArrayNode) container).set(rest.getMatchingIndex(), asText(nested));
            }
            accept(child == null ? appended(parent, key, nested) : replaced(parent, child, nested), expected);
        }
    }

    /**
     * Sets a value while changing as little text as possible. In an object or list, only the changed entries are
     * rewritten, so the comments between the other entries survive.
     *
     * @throws UneditableException if the change cannot be made; it may then have been partially applied
     */
    public void update(JsonPointer path, JsonNode value) throws UneditableException {
        JsonNode present = get(path);
        if (present.isEmpty() || value.isEmpty() || present.getNodeType() != value.getNodeType()) {
            set(path, value);
        } else if (value.isObject()) {
            for (Map.Entry<String, JsonNode> entry : value.properties()) {
                update(path.appendProperty(entry.getKey()), entry.getValue());
            }
            for (Map.Entry<String, JsonNode> entry : present.properties()) {
                if (!value.has(entry.getKey())) {
                    remove(path.appendProperty(entry.getKey()));
                }
            }
        } else {
            updateList(path, value);
        }
    }

    /**
     * Edits the list at {@code path} until it equals {@code value}. Elements that occur in both lists are updated in
     * place, so that they keep their comments.
     */
    private void updateList(JsonPointer path, JsonNode value) throws UneditableException {
        JsonNode wanted = asText(value);
        int index = 0;
        while (index < wanted.size()) {
            JsonNode present = root.value.at(path);
            int newIndex = indexOfCounterpart(present.path(index), wanted, index);
            if (newIndex > index) {
                insert(path, index, value.get(index));
                index++;
            } else if (newIndex < 0 && indexOfCounterpart(wanted.get(index), present, index) > index) {
                remove(path.appendIndex(index));
            } else {
                update(path.appendIndex(index), value.get(index));
                index++;
            }
        }
        while (root.value.at(path).size() > wanted.size()) {
            remove(path.appendIndex(wanted.size()));
        }
    }

    /**
     * Returns the first index of {@code element} at or after {@code from}, or -1. JSON objects are compared by their
     * keys only.
     */
    private static int indexOfCounterpart(JsonNode element, JsonNode list, int from) {
        for (int i = from; i < list.size(); i++) {
            if (element.isObject() ? keysOf(element).equals(keysOf(list.get(i))) : element.equals(list.get(i))) {
                return i;
            }
        }
        return -1;
    }

    /**
     * Inserts {@code value} at {@code index} in the list at {@code path}. Comment lines above the existing element stay
     * with that element.
     */
    private void insert(JsonPointer path, int index, JsonNode value) throws UneditableException {
        JsonNode expected = root.value.deepCopy();
        ((ArrayNode) expected.at(path)).insert(index, asText(value));
        Span list = Objects.requireNonNull(find(path));
        Span next = list.children.get(index);
        int start = isBlock(list) ? text.lastIndexOf('-', next.start - 1) : next.start;
        int line = lineStart(start);
        String indent = text.substring(line, start);
        String entry = isBlock(list)
                ? "- " + blockEntry(null, value, indent + INDENT, newline)
                : flowEntry(null, value, yaml) + ",";
        while (line > 0
                && ONLY_COMMENT
                        .matcher(text.substring(lineStart(line - 1), line))
                        .matches()) {
            line = lineStart(line - 1);
        }
        accept(
                indent.isBlank() ? inserted(text, line, indent + entry + newline) : inserted(text, start, entry + " "),
                expected);
    }

    private @Nullable Span find(JsonPointer path) {
        Span found = root;
        for (JsonPointer rest = path; found != null && !rest.matches(); rest = rest.tail()) {
            found = found.child(rest);
        }
        return found;
    }

    private static List<String> keysOf(JsonNode object) {
        return object.propertyStream().map(Map.Entry::getKey).sorted().toList();
    }

    /**
     * Removes the value at a path, if there is one.
     *
     * @throws UneditableException if the change cannot be made; the document is then unchanged
     */
    public void remove(JsonPointer path) throws UneditableException {
        Span parent = find(path.head());
        Span child = parent == null ? null : parent.child(path.last());
        if (parent == null || child == null) {
            return;
        }
        JsonNode expected = root.value.deepCopy();
        JsonNode container = expected.at(path.head());
        if (container instanceof ObjectNode object) {
            object.remove(child.key);
        } else {
            ((ArrayNode) container).remove(path.last().getMatchingIndex());
        }
        if (isBlock(parent) && container.isEmpty() && !path.head().matches()) {
            // The last entry was removed, so write [] or {}. YAML's indented block style cannot express an empty list
            // or object.
            set(path.head(), container);
        } else {
            accept(isBlock(parent) ? withoutBlockEntry(parent, child) : withoutFlowEntry(parent, child), expected);
        }
    }

    private void accept(String changed, JsonNode expected) throws UneditableException {
        try {
            Span parsed = parse(changed);
            if (parsed.value.equals(expected)) {
                text = changed;
                root = parsed;
                return;
            }
        } catch (UneditableException broken) {
            // Our edit produced invalid syntax. The parser's message would wrongly blame the user's document, so throw
            // the general error below instead.
        }
        throw new UneditableException("its layout is too unusual to be changed automatically");
    }

    private String replaced(Span parent, Span child, JsonNode value) {
        String entry = isBlock(parent)
                ? blockEntry(child.key, value, indentOf(child.entryStart), newline)
                : flowEntry(child.key, value, yaml);
        return text.substring(0, child.entryStart) + entry + text.substring(child.end);
    }

    private String appended(Span parent, @Nullable String key, JsonNode value) {
        if (isBlock(parent)) {
            String indent = indentOf(parent.start);
            String entry = key == null
                    ? "- " + blockEntry(null, value, indent + INDENT, newline)
                    : blockEntry(key, value, indent, newline);
            return inserted(text, lineEnd(parent.end), newline + indent + entry);
        }
        String entry = flowEntry(key, value, yaml);
        boolean empty = parent.children.isEmpty();
        Span last = empty ? parent : parent.children.get(parent.children.size() - 1);
        int after = empty ? parent.start + 1 : last.end;
        int lineEnd = lineEnd(after);
        if (!ONLY_COMMENT.matcher(text.substring(after, lineEnd)).matches()) {
            return inserted(text, after, empty ? entry : ", " + entry);
        }
        String line = text.substring(lineStart(last.entryStart));
        String indent = " ".repeat(line.length() - line.stripLeading().length()) + (empty ? INDENT : "");
        return inserted(inserted(text, lineEnd, newline + indent + entry), after, empty ? "" : ",");
    }

    private String withoutBlockEntry(Span parent, Span child) {
        int start = child.key == null ? text.lastIndexOf('-', child.start - 1) : child.entryStart;
        int next = parent.children.indexOf(child) + 1;
        if (!text.substring(lineStart(start), start).isBlank() && next < parent.children.size()) {
            // This is the first key of a list element, on the same line as the element's dash. Keep the dash and move
            // the next key up.
            return text.substring(0, start) + text.substring(parent.children.get(next).entryStart);
        }
        return text.substring(0, lineStart(start))
                + text.substring(Math.min(text.length(), lineEnd(child.end) + newline.length()));
    }

    private String withoutFlowEntry(Span parent, Span child) {
        String before = text.substring(0, child.entryStart);
        String after = text.substring(child.end);
        int index = parent.children.indexOf(child);
        if (after.stripLeading().startsWith(",")) {
            after = after.replaceFirst("^\\s*, *", "");
        } else if (index > 0) {
            int previousEnd = parent.children.get(index - 1).end;
            before = before.substring(0, previousEnd)
                    + before.substring(previousEnd).replaceFirst(",( *$)?", "");
        }
        boolean leavesBlankLine = after.startsWith(newline)
                && before.substring(before.lastIndexOf('\n') + 1).isBlank();
        return (leavesBlankLine ? before.stripTrailing() : before) + after;
    }

    private boolean isBlock(Span container) {
        return "{[".indexOf(text.charAt(container.start)) < 0;
    }

    private int lineStart(int position) {
        return text.lastIndexOf('\n', position - 1) + 1;
    }

    private int lineEnd(int position) {
        int end = text.indexOf(newline, position);
        return end < 0 ? text.length() : end;
    }

    private String indentOf(int position) {
        return " ".repeat(position - lineStart(position));
    }

    private static String inserted(String into, int position, String addition) {
        return into.substring(0, position) + addition + into.substring(position);
    }

    /**
     * Formats an object entry or a list element in YAML's indented block style. Lists of objects are spread over
     * several lines, and other values are written inline.
     */
    private static String blockEntry(@Nullable String key, JsonNode value, String indent, String newline) {
        if (key == null && value instanceof ObjectNode object && !object.isEmpty()) {
            return blockEntries(object, indent, newline);
        }
        if (key == null || !value.isArray() || !value.path(0).isObject()) {
            return flowEntry(key, value, true);
        }
        StringBuilder lines = new StringBuilder(quoted(key, true)).append(':');
        for (JsonNode element : value) {
            lines.append(newline).append(indent).append(INDENT).append("- ");
            lines.append(blockEntry(null, element, indent + INDENT + INDENT, newline));
        }
        return lines.toString();
    }

    private static String blockEntries(ObjectNode object, String indent, String newline) {
        StringJoiner lines = new StringJoiner(newline + indent);
        for (Map.Entry<String, JsonNode> entry : object.properties()) {
            lines.add(blockEntry(entry.getKey(), entry.getValue(), indent, newline));
        }
        return lines.toString();
    }

    /** Writes a value on one line, after its key if it has one. */
    private static String flowEntry(@Nullable String key, JsonNode value, boolean yaml) {
        String prefix = key == null ? "" : quoted(key, yaml) + ": ";
        if (!value.isContainerNode()) {
            return prefix + (value.isTextual() ? quoted(value.asText(), yaml) : value.asText());
        }
        StringJoiner parts = value.isObject() ? new StringJoiner(", ", "{", "}") : new StringJoiner(", ", "[", "]");
        if (value.isObject()) {
            value.properties().forEach(entry -> parts.add(flowEntry(entry.getKey(), entry.getValue(), yaml)));
        } else {
            value.forEach(element -> parts.add(flowEntry(null, element, yaml)));
        }
        return prefix + parts;
    }

    private static String quoted(String string, boolean yaml) {
        return yaml && PLAIN.matcher(string).matches()
                ? string
                : '"' + new String(JsonStringEncoder.getInstance().quoteAsString(string)) + '"';
    }

    private static JsonNode nest(JsonPointer path, JsonNode value) {
        return path.matches() ? value : NODES.objectNode().set(path.getMatchingProperty(), nest(path.tail(), value));
    }

    /** Converts all non-null scalars to strings, to match the output of {@link #parse}. */
    private static JsonNode asText(JsonNode value) {
        if (value.isObject()) {
            ObjectNode object = NODES.objectNode();
            value.properties().forEach(entry -> object.set(entry.getKey(), asText(entry.getValue())));
            return object;
        }
        if (value.isArray()) {
            ArrayNode array = NODES.arrayNode();
            value.forEach(element -> array.add(asText(element)));
            return array;
        }
        return value.isNull() ? value : NODES.textNode(value.asText());
    }

    private Span parse(String source) throws UneditableException {
        try (JsonParser parser = DocumentParser.open(source, yaml, StreamReadConstraints.defaults())) {
            JsonToken first = parser.nextToken();
            if (first == null || !first.isStructStart()) {
                throw new UneditableException("it contains neither an object nor a list");
            }
            Span parsed = span(source, parser, null, 0);
            if (parser.nextToken() == null) {
                return parsed;
            }
        } catch (IOException invalid) {
            // The parser's message may quote a secret from the document, so throw the generic error below instead.
        }
        throw new UneditableException("it has a syntax error");
    }

    private Span span(String source, JsonParser parser, @Nullable String key, int keyStart) throws IOException {
        int start = position(source, parser.currentTokenLocation().getCharOffset());
        int entryStart = key == null ? start : keyStart;
        if (!parser.currentToken().isStructStart()) {
            JsonNode value =
                    parser.currentToken() == JsonToken.VALUE_NULL ? NODES.nullNode() : NODES.textNode(parser.getText());
            int end = position(source, parser.currentLocation().getCharOffset());
            // The parser's end position for a multi-line scalar includes trailing line breaks. Trim them.
            while (end > start && Character.isWhitespace(source.charAt(end - 1))) {
                end--;
            }
            return new Span(key, entryStart, start, end, value, List.of());
        }
        JsonNode container = parser.isExpectedStartObjectToken() ? NODES.objectNode() : NODES.arrayNode();
        List<Span> children = new ArrayList<>();
        while (!parser.nextToken().isStructEnd()) {
            if (container instanceof ObjectNode object) {
                String name = parser.currentName();
                int nameStart = position(source, parser.currentTokenLocation().getCharOffset());
                parser.nextToken();
                Span child = span(source, parser, name, nameStart);
                object.set(name, child.value);
                children.add(child);
            } else {
                Span child = span(source, parser, null, 0);
                ((ArrayNode) container).add(child.value);
                children.add(child);
            }
        }
        boolean bracketed = "{[".indexOf(source.charAt(start)) >= 0 || children.isEmpty();
        int end = bracketed
                ? position(source, parser.currentLocation().getCharOffset())
                : children.get(children.size() - 1).end;
        return new Span(key, entryStart, start, end, container, children);
    }

    /**
     * Converts a parser offset to a string index. The YAML parser counts code points, whereas the JSON parser counts
     * characters.
     */
    private int position(String source, long offset) {
        return yaml ? source.offsetByCodePoints(0, (int) offset) : (int) offset;
    }
}
