package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A node of a parsed document that has not yet been validated against a schema. Each node records its source location.
 */
public sealed interface ConfigNode {
    ValueOrigin origin();

    /** Returns a description of this node for messages, such as {@code a list}. */
    String label();

    /** Returns a copy in which this node and all its descendants have the given origin. */
    ConfigNode from(ValueOrigin place);

    /** The syntactic type of a scalar. */
    enum Kind {
        TEXT,
        NUMBER,
        BOOLEAN,
        NULL,
        /** An invalid value whose error has already been reported. */
        REPORTED
    }

    /**
     * A string, number, boolean or null.
     *
     * @param text the value as written, without quotes
     */
    record Scalar(ValueOrigin origin, Kind kind, String text) implements ConfigNode {
        public static Scalar of(ValueOrigin origin, String text) {
            return new Scalar(origin, Kind.TEXT, text);
        }

        @Override
        public Scalar from(ValueOrigin place) {
            return new Scalar(place, kind, text);
        }

        @Override
        public String label() {
            return kind == Kind.TEXT ? QuotedText.quote(text) : QuotedText.line(text);
        }
    }

    /** A list. */
    record Sequence(ValueOrigin origin, List<ConfigNode> elements) implements ConfigNode {
        public Sequence {
            elements = List.copyOf(elements);
        }

        /** Parses a comma-separated list without brackets, as used in environment variables. */
        public static Sequence ofCommaSeparated(String text, ValueOrigin origin) {
            List<ConfigNode> elements = new ArrayList<>();
            if (!text.isBlank()) {
                for (String element : text.split(",", -1)) {
                    elements.add(new Scalar(origin, Kind.TEXT, element.strip()));
                }
            }
            return new Sequence(origin, elements);
        }

        @Override
        public Sequence from(ValueOrigin place) {
            return new Sequence(
                    place, elements.stream().map(element -> element.from(place)).toList());
        }

        @Override
        public String label() {
            return "a list";
        }
    }

    /**
     * An object.
     *
     * @param entries the entries in document order
     */
    record Mapping(ValueOrigin origin, Map<String, Entry> entries) implements ConfigNode {
        public Mapping {
            entries = Collections.unmodifiableMap(new LinkedHashMap<>(entries));
        }

        public static Mapping empty(ValueOrigin origin) {
            return new Mapping(origin, Map.of());
        }

        /** Creates an object from values instead of parsing it from a file. */
        public static Mapping of(ValueOrigin origin, Map<String, ? extends ConfigNode> values) {
            Map<String, Entry> entries = new LinkedHashMap<>();
            values.forEach((name, value) -> entries.put(name, new Entry(value.origin(), value)));
            return new Mapping(origin, entries);
        }

        /** Returns the value of the key if it is a node of the given type. */
        public <T extends ConfigNode> Optional<T> find(Key<?> key, Class<T> type) {
            return Optional.ofNullable(entries.get(key.name()))
                    .map(Entry::value)
                    .filter(type::isInstance)
                    .map(type::cast);
        }

        /** Returns a copy without the given key. */
        public Mapping without(String key) {
            Map<String, Entry> others = new LinkedHashMap<>(entries);
            others.remove(key);
            return new Mapping(origin, others);
        }

        @Override
        public Mapping from(ValueOrigin place) {
            Map<String, Entry> moved = new LinkedHashMap<>();
            entries.forEach((name, entry) ->
                    moved.put(name, new Entry(place, entry.value().from(place))));
            return new Mapping(place, moved);
        }

        @Override
        public String label() {
            return "an object";
        }
    }

    /** The value of a key, together with the key's source location. */
    record Entry(ValueOrigin keyOrigin, ConfigNode value) {}
}
