package io.scrimplb.app.main.nativeimage;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the native executable can look up by name. Rules cover our own types and all resources, so a new record
 * needs no entry. What libraries look up is listed in {@code reflection.txt} and {@code jni.txt}.
 */
final class Reachability {
    private static final Pattern UNUSED_FILES =
            Pattern.compile(".*(/|\\.class|/pom\\.xml)|[^/]*\\.xml|META-INF/(services|native-image|versions)/.*");

    private Reachability() {}

    /**
     * A line of a list.
     *
     * @param name a class name, in which {@code *} matches any text
     * @param members names of fields and methods, {@code <init>} for the constructors, or {@code *} for everything
     */
    record Entry(String name, List<String> members) {
        /** Returns the names that this entry stands for. A wildcard matches only the given classes. */
        List<String> expand(List<String> classes) {
            if (!name.contains("*")) {
                return List.of(name);
            }
            Pattern pattern = Pattern.compile(Pattern.quote(name).replace("*", "\\E.*\\Q"));
            return classes.stream().filter(pattern.asMatchPredicate()).toList();
        }

        List<Member> select(Class<?> type) {
            if (members.contains("*")) {
                return declared(type).toList();
            }
            return Stream.concat(declared(type), Stream.of(type.getMethods()))
                    .filter(member -> members.contains(member instanceof Constructor ? "<init>" : member.getName()))
                    .toList();
        }
    }

    static List<Entry> list(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(Reachability.class.getResourceAsStream(resource), resource)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> List.of(line.split(" ", -1)))
                    .map(words -> new Entry(words.get(0), words.subList(1, words.size())))
                    .toList();
        }
    }

    /** Returns whether a file of the jar belongs in the executable for an architecture, as in {@code os.arch}. */
    static boolean isResource(String file, String architecture) {
        if (file.endsWith(".so")) {
            return file.contains("aarch") == architecture.equals("aarch64");
        }
        return !UNUSED_FILES.matcher(file).matches();
    }

    /** Returns the members of one of our types that Jackson or the configuration loader may use. */
    static List<Member> bound(Class<?> type) {
        List<Member> members = new ArrayList<>();
        if (type.isRecord() || type.isEnum()) {
            members.addAll(List.of(type.getDeclaredFields()));
        }
        if (type.isRecord() || inherits(type, "com.fasterxml.jackson.databind.")) {
            members.addAll(List.of(type.getDeclaredConstructors()));
        }
        if (type.isRecord()) {
            Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getAccessor)
                    .forEach(members::add);
        }
        declared(type).filter(Reachability::hasJacksonAnnotation).forEach(members::add);
        return members;
    }

    /** Returns the fields that a field updater, a variable handle or {@code Unsafe} may look up. */
    static List<Field> atomicFields(Class<?> type) {
        // These queues pad their indexes with bytes, and not every index is volatile.
        boolean isQueue = type.getName().contains(".jctools.");
        return Stream.of(type.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .filter(field ->
                        Modifier.isVolatile(field.getModifiers()) || (isQueue && field.getType() != byte.class))
                .toList();
    }

    /** Returns whether BoringSSL may call the type. It looks up methods in the class of each callback object. */
    static boolean isTlsCallback(Class<?> type) {
        return inherits(type, "io.netty.internal.tcnative.");
    }

    static Stream<Member> declared(Class<?> type) {
        return Stream.<Member[]>of(type.getDeclaredFields(), type.getDeclaredMethods(), type.getDeclaredConstructors())
                .flatMap(Stream::of);
    }

    private static boolean hasJacksonAnnotation(Member member) {
        return Stream.of(((AccessibleObject) member).getAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getName().startsWith("com.fasterxml."));
    }

    private static boolean inherits(@Nullable Class<?> type, String prefix) {
        return type != null
                && (type.getName().startsWith(prefix)
                        || inherits(type.getSuperclass(), prefix)
                        || Stream.of(type.getInterfaces()).anyMatch(parent -> inherits(parent, prefix)));
    }
}
