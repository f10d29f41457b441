package io.scrimplb.app.main.nativeimage;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Finds gaps in the metadata of the native executable, which would otherwise show only after a long build. */
@Tag(Part.SLOW)
final class ReachabilityTest {
    private static final List<String> FILES = new ArrayList<>();
    private static final List<String> CLASSES = new ArrayList<>();

    @BeforeAll
    static void listTheClassPathWithoutTests() throws IOException {
        for (String element : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path path = Path.of(element);
            if (element.isEmpty() || element.matches(".*(test-classes|test/resources|-tests\\.jar)")) {
                continue;
            }
            if (Files.isDirectory(path)) {
                try (Stream<Path> files = Files.walk(path)) {
                    files.filter(Files::isRegularFile)
                            .forEach(file -> FILES.add(path.relativize(file).toString()));
                }
            } else if (element.endsWith(".jar")) {
                try (ZipFile jar = new ZipFile(element)) {
                    jar.stream().filter(entry -> !entry.isDirectory()).forEach(entry -> FILES.add(entry.getName()));
                }
            }
        }
        FILES.stream()
                .filter(file -> file.endsWith(".class") && !file.contains("-"))
                .forEach(file -> CLASSES.add(file.replace(".class", "").replace('/', '.')));
    }

    @Test
    void everythingThatJacksonUsesInARecordIsRegistered() {
        List<Class<?>> records = CLASSES.stream()
                .filter(name -> name.startsWith("io.scrimplb."))
                .<Class<?>>map(ReachabilityTest::load)
                .filter(Class::isRecord)
                .toList();

        assertThat(records).hasSizeGreaterThan(100).allSatisfy(record -> {
            JavaType type = Json.writer().getTypeFactory().constructType(record);
            BeanDescription description = Json.writer().getConfig().introspect(type);
            List<AnnotatedMember> used = new ArrayList<>(description.getConstructors());
            used.add(description.findJsonValueAccessor());
            description.findProperties().forEach(property -> used.add(property.getAccessor()));
            description.getFactoryMethods().stream()
                    .filter(method -> method.hasAnnotation(JsonCreator.class))
                    .forEach(used::add);
            assertThat(used.stream().filter(Objects::nonNull).map(AnnotatedMember::getMember))
                    .allMatch(member ->
                            Reachability.bound(member.getDeclaringClass()).contains(member));
        });
    }

    @Test
    void ourResourcesAndTheScriptsOfTheConsoleAreIncluded() {
        assertThat(FILES)
                .filteredOn(file ->
                        file.startsWith("io/scrimplb/") || file.endsWith(".umd.js") || file.startsWith("simplelogger."))
                .filteredOn(file -> !file.endsWith(".class"))
                .hasSizeGreaterThan(30)
                .allMatch(file -> Reachability.isResource(file, "amd64"));
    }

    @ParameterizedTest
    @CsvSource({"amd64, x86_64.so", "aarch64, aarch_64.so"})
    void onlyTheNativeLibrariesOfTheProcessorAreIncluded(String architecture, String suffix) {
        assertThat(FILES)
                .filteredOn(file -> file.startsWith("META-INF/native/") && file.endsWith(".so"))
                .filteredOn(file -> Reachability.isResource(file, architecture))
                .hasSizeGreaterThanOrEqualTo(3)
                .allMatch(file -> file.endsWith(suffix));
    }

    /** The JDK's classes are skipped, because the lists describe a newer JDK than the one that may run this test. */
    @ParameterizedTest
    @ValueSource(strings = {"reflection.txt", "jni.txt"})
    void theListedClassesAndMembersExist(String list) throws IOException {
        assertThat(Reachability.list(list))
                .filteredOn(entry -> !entry.name().matches("(javax?|sun)\\..*"))
                .allSatisfy(entry -> {
                    List<Class<?>> types = entry.expand(CLASSES).stream()
                            .<Class<?>>map(ReachabilityTest::load)
                            .toList();
                    assertThat(types).isNotEmpty();
                    for (String member : entry.members()) {
                        var single = new Reachability.Entry(entry.name(), List.of(member));
                        assertThat(types)
                                .as(member)
                                .anyMatch(type -> !single.select(type).isEmpty());
                    }
                });
    }

    @Test
    void theSubstitutedMethodsExist() throws NoSuchMethodException {
        for (Class<?> substitution : Substitutions.class.getDeclaredClasses()) {
            TargetClass target = substitution.getAnnotation(TargetClass.class);
            Class<?> type = target.className().isEmpty() ? target.value() : load(target.className());
            for (Method method : substitution.getDeclaredMethods()) {
                if (method.isAnnotationPresent(Substitute.class) || method.isAnnotationPresent(Alias.class)) {
                    Method original = type.getDeclaredMethod(method.getName(), method.getParameterTypes());
                    assertThat(original.getReturnType()).isEqualTo(method.getReturnType());
                    assertThat(Modifier.isStatic(original.getModifiers()))
                            .isEqualTo(Modifier.isStatic(method.getModifiers()));
                }
            }
        }
    }

    @Test
    void theClassesInTheOptionsOfTheBuilderExist() throws IOException {
        Properties options = new Properties();
        try (InputStream in =
                getClass().getResourceAsStream("/META-INF/native-image/io.scrimplb/scrimp/native-image.properties")) {
            options.load(in);
        }
        Matcher names = Pattern.compile("io\\.scrimplb\\S+").matcher(options.getProperty("Args"));

        assertThat(names.results().map(name -> name.group())).isNotEmpty().allMatch(CLASSES::contains);
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName(name, false, ReachabilityTest.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new AssertionError(name + " does not exist", e);
        }
    }
}
