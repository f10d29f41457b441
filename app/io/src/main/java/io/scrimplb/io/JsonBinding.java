package io.scrimplb.io;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts records to and from JSON. Immutable and thread-safe. Types are mapped as follows:
 *
 * <ul>
 * <li>A record becomes an object. Components keep their order, and their names are converted to kebab case.
 * <li>An enum constant becomes its name in kebab case. The Java spelling is also accepted as input.
 * <li>For a sealed interface, an extra {@code type} field names the implementing record.
 * <li>A {@code List} or {@code Set} becomes an array, and a {@code Map} becomes an object. Parsed collections are
 * unmodifiable.
 * <li>An {@code Instant} becomes an RFC 3339 string.
 * <li>A {@code Duration} becomes a number of milliseconds.
 * <li>A {@code byte[]} becomes a Base64 string.
 * <li>A {@code JsonNode} is passed through.
 * <li>Other types need a custom conversion; see {@link #with}.
 * </ul>
 *
 * <p>The output omits nulls, empty optionals and non-finite numbers.
 *
 * <p>In the input, optionals and collections default to empty, booleans to false, and {@code @Nullable} components to
 * null. All other fields are required. A JSON null counts as a missing field. Unknown fields are ignored for forward
 * compatibility. Values are never coerced: {@code "1"} is not a number.
 *
 * <p>To reject invalid values, a record's constructor throws {@link IllegalArgumentException}. {@link JsonTrees}
 * enforces the document size limits.
 *
 * <p>Components may use three Jackson annotations:
 *
 * <ul>
 * <li>{@link JsonProperty} renames a field or makes a collection required.
 * <li>{@link JsonUnwrapped} inlines a nested record.
 * <li>{@link JsonInclude} supports two modes. {@code ALWAYS} writes nulls. {@code NON_DEFAULT} omits zero, false and
 * empty values, and restores them when reading.
 * </ul>
 *
 * <p>We avoid Jackson's {@code ObjectMapper} because it takes 8 MB of memory. The smaller jackson-jr does not support
 * optionals, sealed types or required fields.
 */
public final class JsonBinding {
    /** The default binding, which supports the types listed in the class documentation. */
    public static final JsonBinding STANDARD = new JsonBinding(Map.of(), false);

    /**
     * Makes the reader skip invalid elements of a list, set or map. By default, one invalid element fails the whole
     * document.
     */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.FIELD)
    public @interface SkipInvalid {}

    /** Converts a value from its serialized form. */
    @FunctionalInterface
    public interface Reader<F, T> {
        T apply(F form) throws Exception;
    }

    private static final String TYPE_FIELD = "type";
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final JsonTrees TREES = new JsonTrees();

    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            return Shape.of(type);
        }
    };

    private final Map<Class<?>, Conversion<?, ?>> conversions;
    private final boolean zeroForAbsent;

    private JsonBinding(Map<Class<?>, Conversion<?, ?>> conversions, boolean zeroForAbsent) {
        this.conversions = conversions;
        this.zeroForAbsent = zeroForAbsent;
    }

    /**
     * Returns a binding with a custom conversion, which stores values of {@code type} as values of {@code form}. For
     * example, an address can be stored as a string. The conversion overrides the built-in rules.
     *
     * @param form a type that the binding can already convert
     * @param reader may throw any exception to refuse a value
     */
    public <T, F> JsonBinding with(Class<T> type, Class<F> form, Function<T, F> writer, Reader<F, T> reader) {
        Map<Class<?>, Conversion<?, ?>> all = new HashMap<>(conversions);
        all.put(type, new Conversion<>(type, form, writer, reader));
        return new JsonBinding(all, zeroForAbsent);
    }

    /** Returns a lenient binding, in which missing numbers default to 0 and missing strings to "". */
    public JsonBinding withZeroForAbsent() {
        return new JsonBinding(conversions, true);
    }

    /** Converts a record to a JSON object. */
    public ObjectNode toTree(Record value) {
        return (ObjectNode) write(value, value.getClass());
    }

    /**
     * Converts a value to JSON according to its declared type. If that is a sealed interface, a {@code type} field is
     * added.
     */
    public <T> JsonNode toTree(T value, Class<T> type) {
        return write(value, type);
    }

    /** Returns the JSON text for a record, on one line. */
    public String toText(Record value) {
        return TREES.text(write(value, value.getClass()));
    }

    /**
     * Reads a value from a tree.
     *
     * @throws JsonBindingException if the tree does not fit the type, or a constructor refuses its values
     */
    public <T> T fromTree(JsonNode json, Class<T> type) {
        return type.cast(read(json, type));
    }

    /**
     * Parses JSON text into a value of {@code type}. The caller must limit the size of the text.
     *
     * @throws JsonBindingException if the text is not JSON, or for the same reasons as {@link #fromTree}
     */
    public <T> T fromText(String json, Class<T> type) {
        try {
            return fromTree(TREES.readTree(json), type);
        } catch (IOException e) {
            throw JsonBindingException.invalid("is not valid JSON", e);
        }
    }

    private JsonNode write(@Nullable Object value, Type type) {
        Class<?> declared = rawClass(type);
        Conversion<?, ?> conversion = conversions.get(declared);
        if (value == null) {
            return NODES.nullNode();
        } else if (conversion != null) {
            return write(conversion.write(value), conversion.form());
        } else if (value instanceof Optional<?> optional) {
            return write(optional.orElse(null), argument(type, 0));
        } else if (value instanceof JsonNode node) {
            return node;
        } else if (value instanceof Collection<?> elements) {
            ArrayNode array = NODES.arrayNode(elements.size());
            for (Object element : elements) {
                array.add(write(element, argument(type, 0)));
            }
            return array;
        } else if (value instanceof Map<?, ?> map) {
            ObjectNode object = NODES.objectNode();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                object.set(
                        write(entry.getKey(), argument(type, 0)).asText(), write(entry.getValue(), argument(type, 1)));
            }
            return object;
        } else if (value instanceof Record record) {
            return writeRecord(record, declared.isInterface());
        }
        return writeScalar(value);
    }

    private ObjectNode writeRecord(Record record, boolean withType) {
        Shape shape = SHAPES.get(record.getClass());
        ObjectNode object = NODES.objectNode();
        if (withType) {
            object.put(TYPE_FIELD, shape.name());
        }
        for (Property property : shape.properties()) {
            JsonNode node = write(property.valueIn(record), property.type());
            if (property.unwrapped() && node instanceof ObjectNode inner) {
                object.setAll(inner);
            } else if (property.includes(node)) {
                object.set(property.name(), node);
            }
        }
        return object;
    }

    private static JsonNode writeScalar(Object value) {
        if (value instanceof String text) {
            return NODES.textNode(text);
        } else if (value instanceof Boolean flag) {
            return NODES.booleanNode(flag);
        } else if (value instanceof Integer number) {
            return NODES.numberNode(number);
        } else if (value instanceof Long number) {
            return NODES.numberNode(number);
        } else if (value instanceof Double number) {
            return Double.isFinite(number) ? NODES.numberNode(number) : NODES.nullNode();
        } else if (value instanceof Enum<?> constant) {
            return NODES.textNode(label(constant));
        } else if (value instanceof Instant time) {
            return NODES.textNode(time.toString());
        } else if (value instanceof Duration duration) {
            return NODES.numberNode(duration.toMillis());
        } else if (value instanceof byte[] bytes) {
            return NODES.textNode(Base64.getEncoder().encodeToString(bytes));
        }
        throw new IllegalStateException("no JSON mapping for " + value.getClass());
    }

    private Object read(JsonNode json, Type type) {
        Class<?> declared = rawClass(type);
        Conversion<?, ?> conversion = conversions.get(declared);
        if (conversion != null) {
            return conversion.read(read(json, conversion.form()));
        } else if (declared == Optional.class) {
            return json.isNull() ? Optional.empty() : Optional.of(read(json, argument(type, 0)));
        } else if (JsonNode.class.isAssignableFrom(declared)) {
            if (!declared.isInstance(json)) {
                throw JsonBindingException.invalid("has the wrong type", null);
            }
            return json;
        } else if (Collection.class.isAssignableFrom(declared)) {
            return readCollection(json, type, false);
        } else if (Map.class.isAssignableFrom(declared)) {
            return readMap(json, type, false);
        } else if (declared.isRecord()) {
            return readRecord(json, declared);
        } else if (declared.isInterface() && declared.isSealed()) {
            Class<?> record = permittedRecord(declared, json.path(TYPE_FIELD).asText());
            if (record == null) {
                throw JsonBindingException.invalid("is missing or not known", null)
                        .withParent(TYPE_FIELD);
            }
            return readRecord(json, record);
        }
        return readScalar(json, declared);
    }

    private Collection<Object> readCollection(JsonNode json, Type type, boolean skipInvalid) {
        requireType(json.isArray(), "a list");
        List<Object> elements = new ArrayList<>(json.size());
        for (JsonNode element : json) {
            try {
                elements.add(read(element, argument(type, 0)));
            } catch (JsonBindingException e) {
                if (!skipInvalid) {
                    throw e.withParent("[" + elements.size() + "]");
                }
            }
        }
        Class<?> declared = rawClass(type);
        if (declared == SortedSet.class) {
            return Collections.unmodifiableSortedSet(new TreeSet<>(elements));
        }
        return declared == Set.class
                ? Collections.unmodifiableSet(new LinkedHashSet<>(elements))
                : List.copyOf(elements);
    }

    private Map<Object, Object> readMap(JsonNode json, Type type, boolean skipInvalid) {
        requireType(json.isObject(), "an object");
        Map<Object, Object> map = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> field : json.properties()) {
            try {
                map.put(
                        read(NODES.textNode(field.getKey()), argument(type, 0)),
                        read(field.getValue(), argument(type, 1)));
            } catch (JsonBindingException e) {
                // In the error message, identify the invalid entry by its position, because its key is untrusted text.
                if (!skipInvalid) {
                    throw e.withParent("[" + map.size() + "]");
                }
            }
        }
        return rawClass(type) == SortedMap.class
                ? Collections.unmodifiableSortedMap(new TreeMap<>(map))
                : Collections.unmodifiableMap(map);
    }

    private Object readRecord(JsonNode json, Class<?> type) {
        requireType(json.isObject(), "an object");
        Shape shape = SHAPES.get(type);
        List<@Nullable Object> values = new ArrayList<>();
        for (Property property : shape.properties()) {
            values.add(property.unwrapped() ? readUnwrapped(json, property.type()) : readField(json, property));
        }
        return shape.create(values.toArray());
    }

    /**
     * Reads a {@code @JsonUnwrapped} record from the enclosing JSON object. An optional record counts as absent if its
     * first field is missing.
     */
    private Object readUnwrapped(JsonNode object, Type type) {
        boolean absent = rawClass(type) == Optional.class
                && !object.has(SHAPES.get(rawClass(argument(type, 0)))
                        .properties()
                        .get(0)
                        .name());
        return absent ? Optional.empty() : read(object, type);
    }

    private @Nullable Object readField(JsonNode object, Property property) {
        try {
            if (object.hasNonNull(property.name())) {
                JsonNode json = object.get(property.name());
                if (!property.field().isAnnotationPresent(SkipInvalid.class)) {
                    return read(json, property.type());
                }
                return Map.class.isAssignableFrom(property.field().getType())
                        ? readMap(json, property.type(), true)
                        : readCollection(json, property.type(), true);
            }
            JsonProperty declared = property.field().getAnnotation(JsonProperty.class);
            requireOptional(declared == null || !declared.required());
            return property.nullable() ? null : read(property.whenAbsent(zeroForAbsent), property.type());
        } catch (JsonBindingException e) {
            throw e.withParent(property.name());
        }
    }

    private static Object readScalar(JsonNode json, Class<?> type) {
        if (type == String.class) {
            requireType(json.isTextual(), "a string");
            return json.textValue();
        } else if (type == boolean.class || type == Boolean.class) {
            requireType(json.isBoolean(), "true or false");
            return json.booleanValue();
        } else if (type == int.class || type == Integer.class) {
            requireType(json.isIntegralNumber() && json.canConvertToInt(), "a whole number in range");
            return json.intValue();
        } else if (type == long.class || type == Long.class) {
            requireType(json.isIntegralNumber() && json.canConvertToLong(), "a whole number in range");
            return json.longValue();
        } else if (type == double.class || type == Double.class) {
            requireType(json.isNumber() && Double.isFinite(json.doubleValue()), "a number");
            return json.doubleValue();
        } else if (type == Duration.class) {
            return Duration.ofMillis((Long) readScalar(json, long.class));
        } else if (type == Instant.class || type == byte[].class) {
            String text = (String) readScalar(json, String.class);
            try {
                return type == Instant.class
                        ? Instant.parse(text)
                        : Base64.getDecoder().decode(text);
            } catch (DateTimeException | IllegalArgumentException e) {
                throw JsonBindingException.invalid("is not valid", e);
            }
        } else if (type.isEnum()) {
            for (Object value : type.getEnumConstants()) {
                Enum<?> constant = (Enum<?>) value;
                if (label(constant).equals(json.textValue()) || constant.name().equals(json.textValue())) {
                    return constant;
                }
            }
            throw JsonBindingException.invalid("is not a known value", null);
        }
        throw new IllegalStateException("no JSON mapping for " + type);
    }

    private static @Nullable Class<?> permittedRecord(Class<?> type, String name) {
        if (type.isRecord()) {
            return kebabCase(type.getSimpleName()).equals(name) ? type : null;
        }
        for (Class<?> permitted : type.getPermittedSubclasses()) {
            Class<?> found = permittedRecord(permitted, name);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private static void requireType(boolean matches, String expected) {
        if (!matches) {
            throw JsonBindingException.wrongType(expected);
        }
    }

    private static void requireOptional(boolean mayBeAbsent) {
        if (!mayBeAbsent) {
            throw JsonBindingException.missing();
        }
    }

    private static JsonBindingException refusal(Throwable cause) {
        return JsonBindingException.invalid(Objects.requireNonNullElse(cause.getMessage(), "is not valid"), cause);
    }

    private static Class<?> rawClass(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private static Type argument(Type type, int index) {
        return ((ParameterizedType) type).getActualTypeArguments()[index];
    }

    /** Converts an enum constant such as {@code ROUND_ROBIN} to {@code round-robin}. */
    public static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Converts a Java name such as {@code coolDown} or {@code CoolDown} to {@code cool-down}. */
    public static String kebabCase(String camelCase) {
        StringBuilder name = new StringBuilder();
        for (char letter : camelCase.toCharArray()) {
            if (Character.isUpperCase(letter) && !name.isEmpty()) {
                name.append('-');
            }
            name.append(Character.toLowerCase(letter));
        }
        return name.toString();
    }

    private record Conversion<T, F>(Class<T> type, Class<F> form, Function<T, F> writer, Reader<F, T> reader) {
        Object write(Object value) {
            return writer.apply(type.cast(value));
        }

        Object read(Object value) {
            try {
                return reader.apply(form.cast(value));
            } catch (Exception e) {
                throw JsonBindingException.invalid("is not valid", e);
            }
        }
    }

    /** The components and the canonical constructor of a record class. */
    private record Shape(String name, List<Property> properties, Constructor<?> constructor) {
        static Shape of(Class<?> type) {
            try {
                RecordComponent[] components = type.getRecordComponents();
                List<Property> properties = new ArrayList<>();
                Class<?>[] parameters = new Class<?>[components.length];
                for (RecordComponent component : components) {
                    parameters[properties.size()] = component.getType();
                    properties.add(Property.of(type.getDeclaredField(component.getName())));
                }
                Constructor<?> constructor = type.getDeclaredConstructor(parameters);
                constructor.setAccessible(true);
                return new Shape(kebabCase(type.getSimpleName()), List.copyOf(properties), constructor);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot inspect " + type, e);
            }
        }

        Object create(@Nullable Object[] values) {
            try {
                return constructor.newInstance(values);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw refusal(Objects.requireNonNullElse(e.getCause(), e));
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot create " + name, e);
            }
        }
    }

    /**
     * A record component. We read the field directly, because frequent reflective calls to an accessor make Java 17
     * generate an extra class.
     */
    private record Property(
            String name, Type type, Field field, JsonInclude.Include inclusion, boolean unwrapped, boolean nullable) {
        static Property of(Field field) {
            field.setAccessible(true);
            JsonProperty renamed = field.getAnnotation(JsonProperty.class);
            JsonInclude include = field.getAnnotation(JsonInclude.class);
            return new Property(
                    renamed == null || renamed.value().isEmpty() ? kebabCase(field.getName()) : renamed.value(),
                    field.getGenericType(),
                    field,
                    include == null ? JsonInclude.Include.NON_NULL : include.value(),
                    field.isAnnotationPresent(JsonUnwrapped.class),
                    field.getAnnotatedType().isAnnotationPresent(Nullable.class));
        }

        @Nullable
        Object valueIn(Record record) {
            try {
                return field.get(record);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot read " + field, e);
            }
        }

        boolean includes(JsonNode value) {
            return switch (inclusion) {
                case ALWAYS -> true;
                case NON_DEFAULT -> !value.isNull() && !isDefault(value);
                default -> !value.isNull();
            };
        }

        private static boolean isDefault(JsonNode value) {
            if (value.isContainerNode()) {
                return value.isEmpty();
            }
            return value.isTextual() ? value.textValue().isEmpty() : value.asDouble() == 0;
        }

        /**
         * Returns the default for this field when it is missing from the JSON, such as false or an empty list. Throws
         * if the field is required.
         */
        JsonNode whenAbsent(boolean zeroForAbsent) {
            Class<?> declared = field.getType();
            if (declared == Optional.class) {
                return NODES.nullNode();
            } else if (declared == boolean.class) {
                return NODES.booleanNode(false);
            } else if (Collection.class.isAssignableFrom(declared)) {
                return NODES.arrayNode();
            } else if (Map.class.isAssignableFrom(declared)) {
                return NODES.objectNode();
            }
            requireOptional(zeroForAbsent || inclusion == JsonInclude.Include.NON_DEFAULT);
            return declared == String.class ? NODES.textNode("") : NODES.numberNode(0);
        }
    }
}
