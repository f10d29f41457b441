package io.scrimplb.io;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson mapper for the API, saved state and messages. It binds only records, enums, sealed interfaces of records,
 * and collections of them. Thread-safe.
 *
 * <p>Names are in kebab case, and the field {@code type} names the record behind a sealed interface. An {@code Instant}
 * is an RFC 3339 string, a {@code Duration} a number of milliseconds, and an {@code InetAddress} a literal that is never
 * resolved. The output omits nulls, empty optionals and non-finite numbers.
 *
 * <p>In the input, null counts as a missing field. A field is required unless it is an optional, a collection, a
 * boolean, {@code @Nullable} or {@code @JsonInclude(NON_DEFAULT)}. Unknown fields are ignored. Duplicate fields and
 * trailing text are refused, and values are never coerced: {@code "1"} is not a number. The caller limits the size.
 */
public final class Json {
    /** Jackson's default of 1,000 would overflow the small thread stacks of a packaged process. */
    private static final int MAX_DEPTH = 100;

    private static final JsonMapper MAPPER = JsonMapper.builder(
                    factory(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH))
                            // The cache of field names would retain long keys, even those of rejected documents.
                            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                            .build())
            .annotationIntrospector(new JsonConventions())
            .addModules(new Jdk8Module(), JsonScalars.module())
            .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
            .defaultPropertyInclusion(JsonInclude.Value.construct(Include.CUSTOM, Include.ALWAYS, Omitted.class, null))
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS, DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .withCoercionConfigDefaults(coercions -> {
                for (CoercionInputShape shape : CoercionInputShape.values()) {
                    coercions.setCoercion(shape, CoercionAction.Fail);
                }
            })
            .build();

    /** Skips the invalid elements of a list, set or map, which would otherwise fail the whole document. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target({ElementType.FIELD, ElementType.PARAMETER})
    public @interface SkipInvalid {}

    /** Reads the missing numbers and times of a record as 0, and its missing strings as empty. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.TYPE)
    public @interface EmptyIfMissing {}

    /** Stores the instants of a record as milliseconds since 1970. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.TYPE)
    public @interface EpochMillis {}

    /** Jackson omits the fields whose value equals this filter. */
    private record Omitted() {
        @Override
        public boolean equals(@Nullable Object value) {
            Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
            return content == null || (content instanceof Double number && !Double.isFinite(number));
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    private Json() {}

    private static JsonFactoryBuilder factory(StreamReadConstraints.Builder limits) {
        return new JsonFactoryBuilder()
                .streamReadConstraints(limits.build())
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION);
    }

    /** Returns a reader with the default limits. */
    public static ObjectReader reader() {
        return MAPPER.reader();
    }

    /** Returns a reader with other limits, such as those of {@link JsonLimits}. */
    public static ObjectReader reader(StreamReadConstraints.Builder limits) {
        return MAPPER.reader().with(factory(limits).build());
    }

    /** Returns a writer, for output that is streamed or indented. */
    public static ObjectWriter writer() {
        return MAPPER.writer();
    }

    public static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    public static ArrayNode array() {
        return MAPPER.createArrayNode();
    }

    /** Parses a document whose shape is not fixed. Returns a missing node if it is empty. */
    public static JsonNode parse(String json) throws JsonProcessingException {
        return MAPPER.readTree(json);
    }

    /** Like {@link #parse(String)}, for UTF-8. */
    public static JsonNode parse(byte[] json) throws IOException {
        return MAPPER.readTree(json);
    }

    /**
     * Binds a tree to a type.
     *
     * @throws IllegalArgumentException with a message for the user, such as {@code entries[2].name: must be a string}.
     *     It quotes the input only if it comes from a record's constructor that does so
     */
    public static <T> T read(JsonNode json, Class<T> type) {
        return bind(json, MAPPER.readerFor(type));
    }

    /** Like {@link #read(JsonNode, Class)}, but refuses unknown and null fields, which may have been meant as restrictions. */
    public static <T> T readExactly(JsonNode json, Class<T> type) {
        T value = bind(json, MAPPER.readerFor(type).with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
        json.forEachEntry((name, field) -> {
            if (field.isNull()) {
                throw new IllegalArgumentException(name + ": must not be null");
            }
        });
        return value;
    }

    /** Like {@link #read(JsonNode, Class)}, for each element of an array. */
    public static <T> List<T> readList(JsonNode json, Class<T> element) {
        if (!json.isArray()) {
            throw new IllegalArgumentException("must be a list");
        }
        return json.valueStream().map(value -> read(value, element)).toList();
    }

    private static <T> T bind(JsonNode json, ObjectReader reader) {
        JavaType type = reader.getValueType();
        if (json.isNull() || json.isMissingNode() || (type.isInterface() && !json.isObject())) {
            throw new IllegalArgumentException("must be an object");
        }
        try {
            return reader.readValue(json);
        } catch (InvalidDefinitionException e) {
            throw new IllegalStateException("cannot bind " + type, e);
        } catch (IOException e) {
            throw new IllegalArgumentException(JsonErrorText.mismatch(e));
        }
    }

    /** Like {@link #read(JsonNode, Class)}, and throws the same exception if the text is not JSON. */
    public static <T> T read(String json, Class<T> type) {
        try {
            return read(parse(json), type);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("is not valid JSON");
        }
    }

    /** Like {@link #read(String, Class)}, for UTF-8. */
    public static <T> T read(byte[] json, Class<T> type) {
        try {
            return read(parse(json), type);
        } catch (IOException e) {
            throw new IllegalArgumentException("is not valid JSON");
        }
    }

    /** Converts a record or a map to a new tree. */
    public static ObjectNode tree(Object value) {
        return MAPPER.valueToTree(value);
    }

    /** Writes a record, a collection or a tree on one line. */
    public static String text(Object value) {
        return text(value, Object.class);
    }

    /** Like {@link #text(Object)}, but adds the field {@code type} if {@code declared} is a sealed interface. */
    public static <T> String text(T value, Class<T> declared) {
        try {
            return MAPPER.writerFor(declared).writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value.getClass(), e);
        }
    }

    /** Like {@link #text(Object)}, in UTF-8. */
    public static byte[] bytes(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value.getClass(), e);
        }
    }
}
