package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.io.KebabCase;
import io.scrimplb.testing.Part;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares every record that a {@code config} package passes to {@link Values#to} with the keys of the configuration. The records are found in
 * the bytecode, so a new one is covered without being listed here.
 */
@Tag(Part.SLOW)
final class ConfigBindingTest {
    /** A scalar type reveals its Java class only by parsing a text. Add a text here if a new type accepts none of these. */
    private static final List<String> EXAMPLES = List.of(
            "10",
            "10s",
            "10%",
            "true",
            "/tmp",
            "example.com",
            "https://example.com",
            "192.0.2.1",
            "header:X-Version",
            "{name}.example.com");

    private static final Set<Class<?>> BOUND_RECORDS = new LinkedHashSet<>();
    private static final List<ObjectType> OBJECTS = new ArrayList<>();

    /** The keys in static fields. Code can read and check these without a record. */
    private static final Set<Object> CONSTANTS = Collections.newSetFromMap(new IdentityHashMap<>());

    @BeforeAll
    static void findRecordsAndKeys() throws IllegalAccessException {
        addObjects(ScrimpModules.schema().root());
        ImportOption configPackages = location -> location.contains("/config/");
        for (JavaClass type : new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(configPackages)
                .importPackages("io.scrimplb.app")) {
            addBoundRecords(type);
            for (Field field : type.reflect().getDeclaredFields()) {
                if (field.getType() == Key.class && Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    CONSTANTS.add(field.get(null));
                }
            }
        }
    }

    private static void addObjects(ValueType<?> type) {
        if (type instanceof ListType<?> list) {
            addObjects(list.element());
        } else if (type instanceof ObjectType object) {
            OBJECTS.add(object);
            object.keys().forEach(key -> addObjects(key.type()));
        }
    }

    private static void addBoundRecords(JavaClass type) {
        type.getCodeUnits().stream()
                .filter(code -> code.getMethodCallsFromSelf().stream()
                        .anyMatch(call -> call.getTargetOwner().isEquivalentTo(Values.class)
                                && call.getName().equals("to")))
                .flatMap(code -> code.getReferencedClassObjects().stream())
                .map(literal -> literal.getValue().reflect())
                .filter(Class::isRecord)
                .forEach(BOUND_RECORDS::add);
    }

    @Test
    void everySectionIsInAPackageThatThisTestSearches() {
        assertThat(ScrimpModules.ALL.stream().flatMap(module -> module.sections().stream()))
                .isNotEmpty()
                .allSatisfy(section -> assertThat(section.getClass().getName())
                        .as("a section must be in a package named config, or its record is not compared with its keys")
                        .contains(".config."));
    }

    @Test
    void everyBoundRecordFitsAnObjectOfTheConfiguration() {
        assertThat(BOUND_RECORDS).contains(LoadBalancerConfig.Limits.class, CertificateFile.class);
        assertThat(BOUND_RECORDS).allSatisfy(record -> {
            List<List<String>> attempts = OBJECTS.stream()
                    .filter(object ->
                            names(record).anyMatch(name -> find(object, name).isPresent()))
                    .map(object -> mismatches(record, object))
                    .distinct()
                    .toList();
            assertThat(attempts)
                    .as("mismatches of %s with similar objects", record)
                    .contains(List.of());
        });
    }

    @Test
    void everyKeyThatIsDeclaredInlineHasAComponent() {
        for (ObjectType object : OBJECTS) {
            List<Class<?>> records = BOUND_RECORDS.stream()
                    .filter(record -> mismatches(record, object).isEmpty())
                    .toList();
            if (!records.isEmpty()) {
                assertThat(unreadKeys(object, records))
                        .as("keys that %s do not read", records)
                        .isEmpty();
            }
        }
    }

    @Test
    void eachKindOfMismatchIsFound() {
        record Wrong(int absent, int blank, Optional<Integer> preset, String number, int size) {}
        ScalarType<Integer> number = ScalarTypes.integer(1, 100);
        ObjectType object = ObjectType.optional(
                Key.of("blank", number, ""),
                Key.of("preset", number, "").defaultsTo("1"),
                Key.of("number", number, "").mandatory(),
                Key.of("size", ScalarTypes.size(1, 1L << 40), "").mandatory(),
                Key.of("forgotten", number, ""));

        assertThat(mismatches(Wrong.class, object))
                .containsExactly(
                        "Wrong is not public",
                        "absent has no key",
                        "blank must be optional",
                        "preset always has a value",
                        "number is not of type java.lang.String",
                        "size is not of type int");
        assertThat(unreadKeys(object, List.of(Wrong.class))).containsExactly("forgotten");
    }

    private static List<String> unreadKeys(ObjectType object, List<Class<?>> records) {
        return object.keys().stream()
                .filter(key -> !CONSTANTS.contains(key))
                .map(Key::name)
                .filter(name ->
                        records.stream().flatMap(ConfigBindingTest::names).noneMatch(name::equals))
                .toList();
    }

    private static List<String> mismatches(Class<?> record, ObjectType object) {
        List<String> found = new ArrayList<>();
        if (!Modifier.isPublic(record.getModifiers())) {
            found.add(record.getSimpleName() + " is not public");
        }
        for (RecordComponent component : record.getRecordComponents()) {
            String name = KebabCase.of(component.getName());
            find(object, name)
                    .map(key -> mismatch(component, key))
                    .orElse(Optional.of("has no key"))
                    .ifPresent(reason -> found.add(name + " " + reason));
        }
        return found;
    }

    private static Optional<String> mismatch(RecordComponent component, Key<?> key) {
        boolean optional = component.getType() == Optional.class || component.getType() == OptionalInt.class;
        boolean alwaysSet = key.required()
                || key.defaultText().isPresent()
                || (key.type() instanceof ObjectType object
                        ? object.implied()
                        : !(key.type() instanceof ScalarType<?>));
        if (optional && alwaysSet) {
            return Optional.of("always has a value");
        }
        if (!optional && !alwaysSet && !CONSTANTS.contains(key)) {
            return Optional.of("must be optional");
        }
        Type target = component.getType() == OptionalInt.class ? Integer.class : component.getGenericType();
        return fits(key.type(), component.getType() == Optional.class ? argument(target) : target, key.defaultText())
                ? Optional.empty()
                : Optional.of("is not of type " + target.getTypeName());
    }

    private static boolean fits(ValueType<?> type, Type target, Optional<String> defaultText) {
        if (type instanceof ListType<?> list) {
            return target instanceof ParameterizedType generic
                    && List.of(List.class, Set.class).contains(generic.getRawType())
                    && fits(list.element(), argument(target), defaultText.map(text -> text.split(",", -1)[0]));
        }
        if (type instanceof ObjectType object) {
            return target instanceof Class<?> record
                    && record.isRecord()
                    && mismatches(record, object).isEmpty()
                    && unreadKeys(object, List.of(record)).isEmpty();
        }
        return type instanceof ScalarType<?> scalar
                && target instanceof Class<?> plain
                && fitsScalar(scalar, plain, defaultText);
    }

    private static boolean fitsScalar(ScalarType<?> type, Class<?> target, Optional<String> defaultText) {
        Stream<String> choices = Stream.of(type.label().split(" \\| "));
        Object example = Stream.of(defaultText.stream(), EXAMPLES.stream(), choices)
                .flatMap(texts -> texts)
                .flatMap(text -> parse(type, text).stream())
                .findFirst()
                .orElseThrow(() -> new AssertionError("EXAMPLES has no " + type.label()));
        if (example instanceof Long && target == int.class) {
            return parse(type, Long.toString(Integer.MAX_VALUE + 1L)).isEmpty();
        }
        Class<?> boxed = MethodType.methodType(target).wrap().returnType();
        return boxed.isInstance(example instanceof List<?> preset ? preset.get(0) : example);
    }

    private static Optional<Object> parse(ScalarType<?> type, String text) {
        try {
            return Optional.of(type.parse(text));
        } catch (BadValueException refused) {
            return Optional.empty();
        }
    }

    private static Stream<String> names(Class<?> record) {
        return Stream.of(record.getRecordComponents())
                .map(RecordComponent::getName)
                .map(KebabCase::of);
    }

    private static Optional<Key<?>> find(ObjectType object, String name) {
        return object.keys().stream().filter(key -> key.name().equals(name)).findFirst();
    }

    private static Type argument(Type generic) {
        return ((ParameterizedType) generic).getActualTypeArguments()[0];
    }
}
