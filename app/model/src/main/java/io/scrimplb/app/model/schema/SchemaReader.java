package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode.Kind;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.Lookalikes;
import io.scrimplb.io.UntrustedText;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Converts a document to values: applies defaults, collects all problems, and lists the effective values in the order
 * of the schema. Not thread-safe.
 */
public final class SchemaReader {
    /** The key that text editors use to find a JSON file's schema. This class ignores the key. */
    public static final String SCHEMA_KEY = "$schema";

    /** Longer values, such as error pages, are truncated for display. */
    private static final int MAX_SHOWN_CHARS = 4096;

    /** An error message lists no more valid keys than this. */
    private static final int MAX_LISTED_KEYS = 25;

    private final ProblemList problems;
    private final TypeChoice types;
    private final List<EffectiveValue> effective = new ArrayList<>();

    /** Chooses how to parse a key's value. The choice may depend on the values of other keys. */
    @FunctionalInterface
    public interface TypeChoice {
        /**
         * Returns the type with which to parse the key's value.
         *
         * @param siblings the values of the preceding keys in the same object
         */
        ValueType<?> typeOf(Key<?> key, Values siblings);
    }

    public SchemaReader(ProblemList problems, TypeChoice types) {
        this.problems = problems;
        this.types = types;
    }

    /** Returns the values that have been read so far. */
    public List<EffectiveValue> effective() {
        return effective;
    }

    /**
     * Reads an object. Reports a problem if the node is not an object.
     *
     * @param path the full name of the object; empty for the whole document
     * @return the values, or empty if the node is not an object
     */
    public Optional<Values> read(ObjectType type, ConfigNode node, String path) {
        if (node instanceof Mapping mapping) {
            return Optional.of(object(type, mapping, path));
        }
        if (node instanceof Scalar && !isReported(node) && type.shorthand().isPresent()) {
            String key = type.shorthand().get().name();
            return Optional.of(object(type, Mapping.of(node.origin(), Map.of(key, node)), path));
        }
        if (!isReported(node)) {
            problems.add(node.origin(), path, "expected an object { … }, not " + labelWithoutSecret(node));
        }
        return Optional.empty();
    }

    private Values object(ObjectType type, Mapping mapping, String path) {
        reportUnknownKeys(type, mapping, path);
        Values values = new Values(type.keys(), path, mapping.origin());
        for (Key<?> key : type.keys()) {
            Optional<ConfigNode> written = find(key, mapping, path);
            written.ifPresent(node -> values.recordSource(key, node));
            readMember(key, types.typeOf(key, values), written, values);
        }
        type.rule().apply(values).ifPresent(fault -> problems.add(mapping.origin(), path, fault));
        return values;
    }

    private void readMember(Key<?> key, ValueType<?> type, Optional<ConfigNode> written, Values values) {
        String path = values.path(key);
        if (written.filter(SchemaReader::isNull).isPresent()) {
            // A security setting was left blank, perhaps by a template. Treating it as absent could give everyone
            // access, so it counts as written and invalid.
            problems.add(written.get().origin(), path, ScalarTypes.EMPTY);
        } else if (written.isPresent()) {
            convert(type, key.secret(), written.get(), path).ifPresent(value -> values.put(key, value));
        } else if (type instanceof ObjectType object && key.defaultText().isEmpty()) {
            if (object.implied()) {
                values.put(key, object(object, Mapping.empty(values.origin()), path));
            }
        } else if (key.required()) {
            problems.add(values.origin(), path, "is required");
        } else if (key.defaultText().isPresent()) {
            convert(type, key.secret(), defaultNode(type, key.defaultText().get()), path)
                    .ifPresent(value -> values.put(key, value));
        } else if (!ScalarTypes.IGNORED.equals(type)) {
            effective.add(new EffectiveValue(path, EffectiveValue.NOT_SET, ValueOrigin.DEFAULT));
            if (type instanceof ListType<?>) {
                values.put(key, List.of());
            } else if (type instanceof MapType<?>) {
                values.put(key, Map.of());
            }
        }
    }

    /** Describes a node of the wrong shape. A text such as {@code NAME: VALUE} may be a header or a password. */
    private static String labelWithoutSecret(ConfigNode node) {
        boolean pair = node instanceof Scalar scalar && scalar.text().matches("(?s)\\s*[^\\s:=]+\\s*[:=].*");
        String advice = node instanceof Scalar scalar ? Lookalikes.advice(scalar.text()) : "";
        return (pair ? "a single value" : node.label()) + advice;
    }

    private static ConfigNode defaultNode(ValueType<?> type, String text) {
        return type instanceof ListType<?>
                ? Sequence.ofCommaSeparated(text, ValueOrigin.DEFAULT)
                : new Scalar(ValueOrigin.DEFAULT, Kind.TEXT, text);
    }

    private Optional<?> convert(ValueType<?> type, boolean secret, ConfigNode node, String path) {
        if (isReported(node)) {
            return Optional.empty();
        }
        if (type instanceof ObjectType object) {
            if (secret && node instanceof Scalar) {
                // The usual message would quote the value.
                problems.add(node.origin(), path, "expected an object { … }, not a single value");
                return Optional.empty();
            }
            return read(object, node, path);
        }
        if (type instanceof ListType<?> list) {
            return list(list, secret, node, path);
        }
        if (type instanceof MapType<?> map) {
            return map(map, secret, node, path);
        }
        ScalarType<?> scalarType = (ScalarType<?>) type;
        Optional<?> value = scalar(scalarType, node, path);
        value.ifPresent(valid -> effective.add(new EffectiveValue(
                path,
                secret ? QuotedText.MASK : shown(scalarType, ((Scalar) node).text()),
                node.origin(),
                secret ? ((Scalar) node).text().hashCode() : 0)));
        return value;
    }

    private static String shown(ScalarType<?> type, String text) {
        if (text.length() > MAX_SHOWN_CHARS) {
            // Truncate the value and append a hash of the full text, so that a change in the omitted part is still
            // visible.
            return "%s… (%d characters, hash %08x)"
                    .formatted(UntrustedText.printable(text.substring(0, 60)), text.length(), text.hashCode());
        }
        return UntrustedText.printable(type.equals(ScalarTypes.URL) ? ScalarTypes.withoutQuery(text) : text);
    }

    private static String shown(List<Object> list) {
        List<Object> elements = new ArrayList<>();
        for (Object element : Values.expandPresets(list)) {
            if (element instanceof InetSocketAddress address) {
                elements.add(new HostPort(address.getHostString(), address.getPort()));
            } else {
                elements.add(element instanceof Enum<?> constant ? KebabCase.of(constant) : element);
            }
        }
        return elements.toString();
    }

    private Optional<?> list(ListType<?> type, boolean secret, ConfigNode node, String path) {
        boolean scalars = type.element() instanceof ScalarType<?>;
        List<ConfigNode> elements;
        if (node instanceof Sequence sequence) {
            elements = sequence.elements();
        } else if (type.single() && (scalars ? node instanceof Scalar : node instanceof Mapping)) {
            elements = List.of(node);
        } else {
            problems.add(
                    node.origin(),
                    path,
                    "expected a list of " + type.label() + " [ … ], not " + labelWithoutSecret(node));
            return Optional.empty();
        }
        if (!elements.isEmpty() && elements.stream().allMatch(SchemaReader::isBlank)) {
            problems.add(node.origin(), path, ScalarTypes.EMPTY);
            return Optional.empty();
        }
        if (elements.isEmpty() && type.defaultsToAll()) {
            problems.add(node.origin(), path, "is empty; add an entry, or remove the key to mean all " + type.label());
            return Optional.empty();
        }
        List<Object> converted = new ArrayList<>();
        for (int i = 0; i < elements.size(); i++) {
            ConfigNode element = elements.get(i);
            String elementPath = path + "[" + i + "]";
            Optional<?> value = isReported(element)
                    ? Optional.empty()
                    : type.element() instanceof ScalarType<?> scalarType
                            ? scalar(scalarType, element, elementPath)
                            : convert(type.element(), secret, element, elementPath);
            value.ifPresent(converted::add);
        }
        if (converted.size() != elements.size()) {
            return Optional.empty();
        }
        if (scalars || elements.isEmpty()) {
            effective.add(new EffectiveValue(
                    path,
                    secret ? QuotedText.MASK : shown(converted),
                    node.origin(),
                    secret ? converted.toString().hashCode() : 0));
        }
        return Optional.of(List.copyOf(converted));
    }

    private Optional<?> map(MapType<?> type, boolean secret, ConfigNode node, String path) {
        if (type.listed() && !(node instanceof Mapping)) {
            return list(new ListType<>("names", type.name()), secret, node, path)
                    .map(names -> {
                        Map<Object, Object> empty = new LinkedHashMap<>();
                        ((List<?>) names).forEach(name -> empty.put(name, List.of()));
                        return Collections.unmodifiableMap(empty);
                    });
        }
        if (!(node instanceof Mapping mapping)) {
            problems.add(node.origin(), path, "expected an object { … }, not " + labelWithoutSecret(node));
            return Optional.empty();
        }
        Map<String, Object> converted = new LinkedHashMap<>();
        mapping.entries().forEach((written, entry) -> {
            String name = Values.join(path, QuotedText.line(written));
            Optional<?> key = scalar(type.name(), Scalar.of(entry.keyOrigin(), written), name);
            Optional<?> read = type.value() instanceof ScalarType<?> scalarType && !isReported(entry.value())
                    ? scalar(scalarType, entry.value(), name)
                    : convert(type.value(), secret, entry.value(), name);
            if (key.filter(converted::containsKey).isPresent()) {
                problems.add(entry.keyOrigin(), name, "is set twice in different spellings; remove one");
            }
            read.ifPresent(value -> key.ifPresent(valid -> converted.put((String) valid, value)));
            if (secret || type.value() instanceof ScalarType<?>) {
                boolean readable = type.readable() && !secret && read.isPresent();
                effective.add(new EffectiveValue(
                        name,
                        readable
                                ? shown((ScalarType<?>) type.value(), onOneLine((Scalar) entry.value()))
                                : QuotedText.MASK,
                        entry.value().origin(),
                        read.toString().hashCode()));
            }
        });
        return converted.size() == mapping.entries().size()
                ? Optional.of(Collections.unmodifiableMap(converted))
                : Optional.empty();
    }

    private static String onOneLine(Scalar scalar) {
        return scalar.text().strip().replaceAll("\\s+", " ");
    }

    private Optional<?> scalar(ScalarType<?> type, ConfigNode node, String path) {
        String expected = "expected " + type.label() + ", not ";
        if (!(node instanceof Scalar scalar) || scalar.kind() == Kind.NULL) {
            problems.add(node.origin(), path, expected + node.label());
            return Optional.empty();
        }
        boolean booleanAllowed = ScalarTypes.acceptsBoolean(type) || type.equals(ScalarTypes.IGNORED);
        if (scalar.kind() == Kind.BOOLEAN && !booleanAllowed) {
            problems.add(node.origin(), path, expected + scalar.text() + "; put it in quotes if it is a string");
            return Optional.empty();
        }
        try {
            return Optional.of(type.parse(scalar.text()));
        } catch (BadValueException bad) {
            problems.add(node.origin(), path, bad.reason() + Lookalikes.advice(scalar.text()));
            return Optional.empty();
        }
    }

    private void reportUnknownKeys(ObjectType type, Mapping mapping, String path) {
        List<String> known = new ArrayList<>();
        type.keys().forEach(key -> known.add(key.name()));
        mapping.entries().forEach((written, entry) -> {
            boolean forEditors = path.isEmpty() && written.equals(SCHEMA_KEY);
            if (!forEditors && type.keys().stream().noneMatch(key -> key.matches(written))) {
                if (problems.isFull()) {
                    // Skip the spelling suggestion once the problem list is full. Suggestions are slow to compute, and
                    // an admin API request may contain thousands of unknown keys.
                    problems.add(entry.keyOrigin(), path, "unknown key");
                    return;
                }
                Suggestion.Syntax syntax = entry.keyOrigin() instanceof ValueOrigin.Container
                        ? (key, value) -> Values.join(path, key) + "=" + value
                        : (key, value) -> "'" + key + ": " + value + "'";
                String hint = Suggestion.adviceAmong(written, known, syntax)
                        .map(advice -> "; " + advice)
                        .orElseGet(() -> Suggestion.hint(written, known));

                problems.add(
                        entry.keyOrigin(),
                        Values.join(path, QuotedText.line(written)),
                        "unknown key" + (hint.isEmpty() ? listed(known) : hint) + Lookalikes.advice(written));
            }
        });
    }

    private static String listed(List<String> keys) {
        if (keys.size() > MAX_LISTED_KEYS) {
            return "; the configuration reference lists all keys";
        }
        return keys.isEmpty() ? "; this object has no keys" : "; use one of " + String.join(", ", keys);
    }

    /** Finds a key by its name or an alias. A null value is treated as absent, unless the key protects. */
    private Optional<ConfigNode> find(Key<?> key, Mapping mapping, String path) {
        Optional<ConfigNode> found = Optional.empty();
        for (Map.Entry<String, ConfigNode.Entry> entry : mapping.entries().entrySet()) {
            if (!key.matches(entry.getKey())) {
                continue;
            }
            String writtenPath = Values.join(path, entry.getKey());
            if (found.isPresent()) {
                problems.add(
                        entry.getValue().keyOrigin(),
                        writtenPath,
                        "is an alias of another key that is also set; keep only \"" + key.name() + "\"");
            }
            ConfigNode value = entry.getValue().value();
            if (!isNull(value) || key.protects()) {
                found = Optional.of(value);
            }
        }
        return found;
    }

    private static boolean isReported(ConfigNode node) {
        return node instanceof Scalar scalar && scalar.kind() == Kind.REPORTED;
    }

    private static boolean isBlank(ConfigNode node) {
        return isNull(node)
                || (node instanceof Scalar scalar
                        && scalar.kind() != Kind.REPORTED
                        && scalar.text().isBlank());
    }

    private static boolean isNull(ConfigNode node) {
        return node instanceof Scalar scalar && scalar.kind() == Kind.NULL;
    }
}
