package io.scrimplb.app.model.schema;

import java.util.ArrayList;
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
    /** The type's name in messages and on the reference page. */
    String label();

    /**
     * A list.
     *
     * @param label what the list contains, in the plural
     * @param single whether one element may be written without brackets
     */
    record ListType<T>(String label, ValueType<T> element, boolean single) implements ValueType<List<T>> {
        /** Only a scalar may be written without brackets. */
        public ListType(String label, ValueType<T> element) {
            this(label, element, element instanceof ScalarType<?>);
        }
    }

    /**
     * An object with a fixed set of keys.
     *
     * @param implied whether the defaults of its keys apply even if the object is not written
     * @param keys in the order in which {@code config show} and the reference page list them
     * @param shorthand key whose value may be written instead of the whole object, if nothing else is set
     * @param rule says what is wrong with values that contradict each other; empty if nothing is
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

        /** The same object with another {@link #rule}. */
        public ObjectType checkedBy(Function<Values, Optional<String>> other) {
            return new ObjectType(implied, keys, shorthand, other);
        }

        /** An object that may be absent, and for which the value of its first key may be written. */
        public static ObjectType withShorthand(Key<?> first, Key<?>... others) {
            List<Key<?>> all = new ArrayList<>(List.of(first));
            all.addAll(List.of(others));
            return new ObjectType(false, all, Optional.of(first), values -> Optional.empty());
        }

        /** An object whose defaults apply even if it is not written. */
        public static ObjectType implied(Key<?>... keys) {
            return new ObjectType(true, List.of(keys));
        }

        /** An object that may be absent. */
        public static ObjectType optional(Key<?>... keys) {
            return new ObjectType(false, List.of(keys));
        }

        @Override
        public String label() {
            return shorthand.map(key -> key.type().label() + " | ").orElse("") + "object";
        }
    }

    /**
     * An object whose keys the user chooses. Their order is kept.
     *
     * @param label what it contains, such as {@code names and values}
     * @param name type of the keys
     */
    record MapType<T>(String label, ScalarType<String> name, ValueType<T> value) implements ValueType<Map<String, T>> {}

    /**
     * A string, number or boolean. This is a class because types are compared by identity, and because the generated
     * methods of a record slow down the start.
     */
    final class ScalarType<T> implements ValueType<T> {
        private final String label;
        private final Parser<T> parser;

        public ScalarType(String label, Parser<T> parser) {
            this.label = label;
            this.parser = parser;
        }

        @Override
        public String label() {
            return label;
        }

        /**
         * Converts a text to a value.
         *
         * @throws BadValueException if it is not a value of this type
         */
        public T parse(String text) throws BadValueException {
            return parser.parse(text);
        }

        /** Converts a text to a value. */
        @FunctionalInterface
        public interface Parser<T> {
            /** As {@link ScalarType#parse}. */
            T parse(String text) throws BadValueException;
        }
    }
}
