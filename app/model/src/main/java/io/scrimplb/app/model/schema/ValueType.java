package io.scrimplb.app.model.schema;

import io.scrimplb.io.Lookalikes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The type of a key's value.
 *
 * @param <T> the Java type that a value is converted to
 */
public sealed interface ValueType<T> {
    /** Returns the name of this type for messages and the reference page. */
    String label();

    /**
     * A list.
     *
     * @param label a plural noun that describes the elements
     * @param single whether a single element may be written without brackets
     * @param defaultsToAll whether a missing list stands for all values. An empty list is then refused, because
     *     removing the last entry must not widen it
     */
    record ListType<T>(String label, ValueType<T> element, boolean single, boolean defaultsToAll)
            implements ValueType<List<T>> {
        /** Returns the type of a list that narrows a default of all values. */
        public static <T> ListType<T> narrowing(String label, ScalarType<T> element) {
            return new ListType<>(label, element, true, true);
        }

        public ListType(String label, ValueType<T> element, boolean single) {
            this(label, element, single, false);
        }

        /** Creates a list type. If the elements are scalars, users may omit the brackets around a one-element list. */
        public ListType(String label, ValueType<T> element) {
            this(label, element, element instanceof ScalarType<?>);
        }
    }

    /**
     * An object with a fixed set of keys.
     *
     * @param implied whether the keys get their default values even when the whole object is omitted
     * @param keys the keys, in display order
     * @param shorthand the key to set when a user writes a single value instead of the object
     * @param rule returns an error message if the object's values contradict each other
     */
    record ObjectType(
            boolean implied, List<Key<?>> keys, Optional<Key<?>> shorthand, Function<Values, Optional<String>> rule)
            implements ValueType<Values> {
        public ObjectType {
            keys = List.copyOf(keys);
        }

        public ObjectType(boolean implied, List<Key<?>> keys) {
            this(implied, keys, Optional.empty(), values -> Optional.empty());
        }

        /** Returns a copy of this type with the given {@link #rule}. */
        public ObjectType checkedBy(Function<Values, Optional<String>> other) {
            return new ObjectType(implied, keys, shorthand, other);
        }

        /**
         * Returns an optional object type with a short form. Users may write just {@code value} instead of
         * <code>{first: value}</code>.
         */
        public static ObjectType withShorthand(Key<?> first, Key<?>... others) {
            List<Key<?>> all = new ArrayList<>(List.of(first));
            all.addAll(List.of(others));
            return new ObjectType(false, all, Optional.of(first), values -> Optional.empty());
        }

        /** Returns the type of an object whose defaults apply even if the object is omitted. */
        public static ObjectType implied(Key<?>... keys) {
            return new ObjectType(true, List.of(keys));
        }

        /** Returns the type of an object that may be absent. */
        public static ObjectType optional(Key<?>... keys) {
            return new ObjectType(false, List.of(keys));
        }

        @Override
        public String label() {
            return shorthand.map(key -> key.type().label() + " | ").orElse("") + "object";
        }
    }

    /**
     * An object with user-defined keys, whose order is preserved.
     *
     * @param label a description of the contents, such as {@code names and values}
     * @param name the type of the keys
     * @param listed whether users may write only the keys, as a list. The value of each key is then an empty list
     * @param readable whether the values may be shown. Otherwise they are masked, because any entry of a map such as
     *     HTTP headers could hold a credential
     */
    record MapType<T>(String label, ScalarType<String> name, ValueType<T> value, boolean listed, boolean readable)
            implements ValueType<Map<String, T>> {
        public MapType(String label, ScalarType<String> name, ValueType<T> value) {
            this(label, name, value, false);
        }

        public MapType(String label, ScalarType<String> name, ValueType<T> value, boolean listed) {
            this(label, name, value, listed, false);
        }

        /** Returns a copy for values that are never secret. */
        public MapType<T> withReadableValues() {
            return new MapType<>(label, name, value, listed, true);
        }
    }

    /**
     * A string, number or boolean. This is a class rather than a record because types are compared by identity, and
     * because the generated methods of a record slow down startup.
     */
    final class ScalarType<T> implements ValueType<T> {
        private final String label;
        private final List<String> choices;
        private final Parser<T> parser;

        public ScalarType(String label, Parser<T> parser) {
            this(label, List.of(), parser);
        }

        /** Creates a type whose label lists the words that it accepts. */
        public ScalarType(Collection<String> choices, Parser<T> parser) {
            this(String.join(" | ", choices), List.copyOf(choices), parser);
        }

        public ScalarType(String label, List<String> choices, Parser<T> parser) {
            this.label = label;
            this.choices = choices;
            this.parser = parser;
        }

        /** Returns the values that an editor should suggest. The list is empty for most types. */
        public List<String> choices() {
            return choices;
        }

        @Override
        public String label() {
            return label;
        }

        /**
         * Parses a value.
         *
         * @throws BadValueException if the text is not a valid value of this type
         */
        public T parse(String text) throws BadValueException {
            return parser.parse(text);
        }

        /** Like {@link #parse}, but throws an {@link IllegalArgumentException}, as the parsers of flags must. */
        public T parseFlag(String text) {
            try {
                return parse(text);
            } catch (BadValueException bad) {
                throw new IllegalArgumentException(bad.reason() + Lookalikes.advice(text), bad);
            }
        }

        /** Converts a string to a value. */
        @FunctionalInterface
        public interface Parser<T> {
            /** Parses a value as specified by {@link ScalarType#parse}. */
            T parse(String text) throws BadValueException;
        }
    }
}
