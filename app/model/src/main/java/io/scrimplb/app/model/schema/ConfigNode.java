package io.scrimplb.app.model.schema;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A part of a document, before it is checked against a schema. Knows where it was written. */
public sealed interface ConfigNode {
    ValueOrigin origin();

    /** What messages call it, such as {@code a list}. */
    String label();

    /** The same part, as if all of it were written at one place. */
    ConfigNode from(ValueOrigin place);

    /** How a scalar was written. */
    enum Kind {
        TEXT,
        NUMBER,
        BOOLEAN,
        NULL,
        /** Invalid, and already reported. */
        REPORTED
    }

    /**
     * A string, number, boolean or null.
     *
     * @param text as written, without quotes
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

        /** A list that is written without brackets, as in environment variables: elements are separated by commas. */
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
                    place, elements.stream().map(each -> each.from(place)).toList());
        }

        @Override
        public String label() {
            return "a list";
        }
    }

    /**
     * An object.
     *
     * @param entries in the order written
     */
    record Mapping(ValueOrigin origin, Map<String, Entry> entries) implements ConfigNode {
        public Mapping {
            entries = Collections.unmodifiableMap(new LinkedHashMap<>(entries));
        }

        public static Mapping empty(ValueOrigin origin) {
            return new Mapping(origin, Map.of());
        }

        /** An object that is not written in a file. */
        public static Mapping of(ValueOrigin origin, Map<String, ? extends ConfigNode> values) {
            Map<String, Entry> entries = new LinkedHashMap<>();
            values.forEach((name, value) -> entries.put(name, new Entry(value.origin(), value)));
            return new Mapping(origin, entries);
        }

        /** The value of a key, if it has this type. */
        public <T extends ConfigNode> Optional<T> find(Key<?> key, Class<T> type) {
            return Optional.ofNullable(entries.get(key.name()))
                    .map(Entry::value)
                    .filter(type::isInstance)
                    .map(type::cast);
        }

        /** A copy without this key. */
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

    /** The value of a key, and where the key was written. */
    record Entry(ValueOrigin keyOrigin, ConfigNode value) {}
}
