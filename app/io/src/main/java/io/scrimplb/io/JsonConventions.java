package io.scrimplb.io;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.node.ContainerNode;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Tells Jackson the rules that {@link Json} documents, so that records need no annotations to follow them. */
final class JsonConventions extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    /** Exposes only the components of records. Any other class has no properties, so Jackson refuses it. */
    @Override
    public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass type, VisibilityChecker<?> checker) {
        return checker.with(Visibility.NONE)
                .withFieldVisibility(type.getRawType().isRecord() ? Visibility.ANY : Visibility.NONE);
    }

    @Override
    public String @Nullable [] findSerializationPropertyOrder(AnnotatedClass type) {
        RecordComponent[] components = type.getRawType().getRecordComponents();
        return components == null
                ? null
                : Arrays.stream(components).map(RecordComponent::getName).toArray(String[]::new);
    }

    /** Jackson applies the rule for null to missing fields as well. Only a list of optionals may contain null. */
    @Override
    public JsonSetter.Value findSetterInfo(Annotated member) {
        if (!(member instanceof AnnotatedParameter parameter)
                || !parameter.getDeclaringClass().isRecord()) {
            return super.findSetterInfo(member);
        }
        JavaType element = parameter.getType().getContentType();
        return JsonSetter.Value.construct(
                whenMissing(parameter), element != null && element.isReferenceType() ? Nulls.SET : Nulls.FAIL);
    }

    private Nulls whenMissing(AnnotatedParameter parameter) {
        Class<?> record = parameter.getDeclaringClass();
        if (record.getRecordComponents()[parameter.getIndex()]
                .getAnnotatedType()
                .isAnnotationPresent(Nullable.class)) {
            return Nulls.SKIP;
        }
        JavaType type = parameter.getType();
        boolean hasDefault = type.isReferenceType()
                || type.isCollectionLikeType()
                || type.isMapLikeType()
                || type.hasRawClass(boolean.class)
                || findPropertyInclusion(parameter).getValueInclusion() == JsonInclude.Include.NON_DEFAULT
                || (record.isAnnotationPresent(Json.EmptyIfMissing.class)
                        && !type.isRecordType()
                        && !type.isEnumType());
        return hasDefault && !Boolean.TRUE.equals(super.hasRequiredMarker(parameter)) ? Nulls.AS_EMPTY : Nulls.FAIL;
    }

    /** Leaves required fields to {@link #findSetterInfo}, so that missing fields and nulls get the same error. */
    @Override
    public Boolean hasRequiredMarker(AnnotatedMember member) {
        return false;
    }

    @Override
    public String[] findEnumValues(MapperConfig<?> config, AnnotatedClass type, Enum<?>[] constants, String[] names) {
        if (!type.hasAnnotation(EnumNaming.class)) {
            Arrays.setAll(names, index -> KebabCase.of(constants[index]));
        }
        return super.findEnumValues(config, type, constants, names);
    }

    /** The input can choose among the records of a sealed interface, but can never name a class. */
    @Override
    public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(MapperConfig<?> config, Annotated type) {
        return isSealedInterface(type)
                ? JsonTypeInfo.Value.construct(
                        JsonTypeInfo.Id.NAME, JsonTypeInfo.As.PROPERTY, "type", null, false, true, null)
                : null;
    }

    @Override
    public @Nullable List<NamedType> findSubtypes(Annotated type) {
        return isSealedInterface(type)
                ? Arrays.stream(type.getRawType().getPermittedSubclasses())
                        .map(NamedType::new)
                        .toList()
                : null;
    }

    @Override
    public @Nullable String findTypeName(AnnotatedClass type) {
        return type.getRawType().isRecord() ? KebabCase.of(type.getRawType().getSimpleName()) : null;
    }

    private static boolean isSealedInterface(Annotated type) {
        return type instanceof AnnotatedClass
                && type.getRawType().isInterface()
                && type.getRawType().isSealed();
    }

    @Override
    public @Nullable Object findDeserializer(Annotated member) {
        if (member.hasAnnotation(Json.SkipInvalid.class)) {
            return new ValidElements(member.getType());
        }
        if (member.hasAnnotation(JsonUnwrapped.class) && member.getType().isReferenceType()) {
            return new UnwrappedOptional(member.getType().getContentType());
        }
        return isEpochMillis(member, type -> type) ? JsonScalars.EPOCH_MILLIS.deserializer() : null;
    }

    @Override
    public @Nullable Object findContentDeserializer(Annotated member) {
        return isEpochMillis(member, JavaType::getContentType) ? JsonScalars.EPOCH_MILLIS.deserializer() : null;
    }

    @Override
    public @Nullable Object findSerializer(Annotated member) {
        return isEpochMillis(member, type -> type) ? JsonScalars.EPOCH_MILLIS.serializer() : null;
    }

    @Override
    public @Nullable Object findContentSerializer(Annotated member) {
        return isEpochMillis(member, JavaType::getContentType) ? JsonScalars.EPOCH_MILLIS.serializer() : null;
    }

    private static boolean isEpochMillis(Annotated annotated, Function<JavaType, @Nullable JavaType> part) {
        if (!(annotated instanceof AnnotatedMember member)
                || !member.getDeclaringClass().isAnnotationPresent(Json.EpochMillis.class)) {
            return false;
        }
        JavaType type = part.apply(member.getType());
        return type != null && type.hasRawClass(Instant.class);
    }

    /** Reads a collection or a map without its invalid elements. */
    private static final class ValidElements extends JsonDeserializer<Object> {
        private final JavaType type;

        ValidElements(JavaType type) {
            this.type = type;
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            JsonNode json = context.readTree(parser);
            if (json instanceof ContainerNode<?> elements) {
                elements.removeIf(element -> !isValid(element, context));
            }
            return context.readTreeAsValue(json, type);
        }

        private boolean isValid(JsonNode element, DeserializationContext context) {
            try {
                return !element.isNull() && context.readTreeAsValue(element, type.getContentType()) != null;
            } catch (IOException invalid) {
                return false;
            }
        }

        @Override
        public Object getEmptyValue(DeserializationContext context) throws JsonMappingException {
            return context.findRootValueDeserializer(type).getEmptyValue(context);
        }
    }

    /** Reads an optional record from the enclosing object. It is present if any of its fields is. */
    private static final class UnwrappedOptional extends JsonDeserializer<Optional<?>> {
        private final JavaType record;

        UnwrappedOptional(JavaType record) {
            this.record = record;
        }

        @Override
        public Optional<?> deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            JsonNode json = context.readTree(parser);
            boolean present = context.findRootValueDeserializer(record).getKnownPropertyNames().stream()
                    .anyMatch(name -> json.has(name.toString()));
            return present ? Optional.of(context.readTreeAsValue(json, record)) : Optional.empty();
        }

        /** Jackson unwraps only if this returns another instance. */
        @Override
        public JsonDeserializer<Optional<?>> unwrappingDeserializer(NameTransformer names) {
            return new UnwrappedOptional(record);
        }
    }
}
