package io.scrimplb.app.hosting.containers;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The options of one Traefik middleware. Reading an option removes it, so that only the unsupported ones are left. */
final class TraefikOptions {
    private final SortedMap<String, String> options;

    TraefikOptions(Map<String, String> options) {
        this.options = new TreeMap<>(options);
    }

    static boolean isTrue(String value) {
        return value.matches("(?i)true|t|1");
    }

    Optional<String> text(String name) {
        return Optional.ofNullable(options.remove(name)).filter(value -> !value.isEmpty());
    }

    List<String> list(String name) {
        return Stream.of(text(name).orElse("").split(",", -1))
                .map(String::strip)
                .filter(value -> !value.isEmpty())
                .toList();
    }

    /** Reads a Boolean option, which is false by default. An invalid value is left in place. */
    boolean flag(String name) {
        String value = options.getOrDefault(name, "false");
        if (isTrue(value) || value.matches("(?i)false|f|0")) {
            options.remove(name);
        }
        return isTrue(value);
    }

    /** Accepts an option only if it has the given value. */
    void ignore(String name, String value) {
        if (value.equalsIgnoreCase(options.get(name))) {
            options.remove(name);
        }
    }

    /** Reads all options that begin with {@code prefix}, and returns them without it. */
    Map<String, String> below(String prefix) {
        Map<String, String> found = new TreeMap<>();
        Map<String, String> range = options.subMap(prefix, prefix + Character.MAX_VALUE);
        range.forEach((name, value) -> found.put(name.substring(prefix.length()), value));
        range.clear();
        return found;
    }

    Set<String> left() {
        return options.keySet();
    }
}
