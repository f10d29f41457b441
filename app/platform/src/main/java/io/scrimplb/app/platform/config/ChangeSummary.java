package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says in a few words how the settings of an application or another document have changed, such as "password removed;
 * port set to 3000". Viewers read the result, so it has only the values that say where an application is reached.
 */
public final class ChangeSummary {
    private static final Set<String> SHOWN_WITH_VALUE =
            Set.of("domains", "paths", "protected-paths", "port", "container", "listen-port", "protocol");

    /** The words of the console's forms, where they differ from the key. */
    private static final Map<String, String> WORDS = Map.ofEntries(
            Map.entry("allow", "allow list"),
            Map.entry("backend-tls", "HTTPS to the target"),
            Map.entry("balance", "balancing"),
            Map.entry("body-bytes", "largest upload"),
            Map.entry("compress", "compression"),
            Map.entry("endpoints", "settings of instances"),
            Map.entry("header", "headers"),
            Map.entry("health", "health check"),
            Map.entry("hsts", "HSTS"),
            Map.entry("listen-port", "public port"));

    private ChangeSummary() {}

    /** Lists the settings of a new application, such as "domains example.com; password; port 3000". */
    public static String ofNew(JsonNode definition) {
        return settingsIn(definition).entrySet().stream()
                .map(setting -> wordFor(setting.getKey())
                        + (SHOWN_WITH_VALUE.contains(setting.getKey())
                                ? " " + String.join(", ", textsOf(setting.getValue()))
                                : ""))
                .collect(Collectors.joining("; "));
    }

    private static String wordFor(String key) {
        return WORDS.getOrDefault(key, key.replace('-', ' '));
    }

    /**
     * Compares the top-level keys of two valid definitions or documents.
     *
     * @return one phrase for each key that differs, separated by semicolons; empty if none does
     */
    public static String between(JsonNode before, JsonNode after) {
        Map<String, JsonNode> earlier = settingsIn(before);
        Map<String, JsonNode> later = settingsIn(after);
        Set<String> keys = new TreeSet<>(earlier.keySet());
        keys.addAll(later.keySet());
        keys.addAll(replacedIn(before));
        keys.addAll(replacedIn(after));
        List<String> phrases = new ArrayList<>();
        for (String key : keys) {
            verb(
                            key,
                            earlier.get(key),
                            later.get(key),
                            replacedIn(before).contains(key),
                            replacedIn(after).contains(key))
                    .ifPresent(verb -> phrases.add(wordFor(key) + " " + verb));
        }
        return String.join("; ", phrases);
    }

    /**
     * An override that lists a key under {@code replace} hides the value that the definition has, with or without
     * setting its own.
     */
    private static Optional<String> verb(
            String key, @Nullable JsonNode from, @Nullable JsonNode to, boolean wasReplaced, boolean isReplaced) {
        if (textsOf(from).equals(textsOf(to)) && wasReplaced == isReplaced) {
            return Optional.empty();
        }
        if (to == null) {
            return Optional.of(wasReplaced && !isReplaced ? "reset to its definition" : "removed");
        }
        if (SHOWN_WITH_VALUE.contains(key)) {
            return Optional.of("set to " + String.join(", ", textsOf(to)));
        }
        boolean hadDefinedValue = isReplaced && !wasReplaced;
        return Optional.of(from == null && !hadDefinedValue ? "added" : "changed");
    }

    /** Returns the settings by the standard spelling of their keys, without the name and the keys that steer others. */
    private static Map<String, JsonNode> settingsIn(JsonNode document) {
        Map<String, JsonNode> settings = new TreeMap<>();
        document.forEachEntry((key, value) -> settings.put(standardName(key), value));
        settings.remove(ApplicationSchema.NAME.name());
        settings.remove(FilterSchema.REPLACE.name());
        settings.remove(FilterSchema.REPLACED_HASHES.name());
        settings.remove(DocumentSchema.LOCAL_TO.name());
        settings.values().removeIf(JsonNode::isNull);
        return settings;
    }

    private static String standardName(String written) {
        return ApplicationSchema.APPLICATION.keys().stream()
                .filter(key -> key.matches(written))
                .map(Key::name)
                .findFirst()
                .orElse(written);
    }

    private static Set<String> replacedIn(JsonNode document) {
        return textsOf(document.get(FilterSchema.REPLACE.name())).stream().collect(Collectors.toSet());
    }

    /** A list with one element may be written without brackets, and a number with quotes. */
    private static List<String> textsOf(@Nullable JsonNode value) {
        if (value == null || value.isNull()) {
            return List.of();
        }
        return (value.isArray() ? value.valueStream() : Stream.of(value))
                .map(element -> element.isValueNode() ? element.asText() : element.toString())
                .toList();
    }
}
