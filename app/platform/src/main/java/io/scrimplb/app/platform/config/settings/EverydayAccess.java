package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.io.Json;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An application's {@code password}, {@code login} and {@code allow}, as the console and {@code scrimp add} edit them.
 * Each object also has the {@link ProtectedPaths} of its keys, and omits keys that protect other paths. Contains
 * password hashes.
 *
 * @param defined the values in the application's definition
 * @param overriding the values in the operator's override
 * @param inForce the values after the operator's override has been applied
 * @param replaced the keys of the definition that the override replaces
 * @param complete whether {@code inForce} has all access filters of the definition and the override
 */
public record EverydayAccess(
        ObjectNode defined, ObjectNode overriding, ObjectNode inForce, List<String> replaced, boolean complete) {
    public static final List<String> KEYS = List.of("password", "login", "allow");

    static EverydayAccess of(SettingsLayer definition, SettingsDocument override) {
        ObjectNode defined = keys(definition);
        ObjectNode inForce = defined.deepCopy().remove(override.replaced());
        ObjectNode overriding = keys(override.layer());
        Set<String> paths = Set.copyOf(ProtectedPaths.in(defined));
        boolean protectsOtherPaths = filtersWithKey(override.layer()).stream()
                .anyMatch(filter -> !paths.equals(Set.copyOf(ProtectedPaths.of(filter))));
        if (protectsOtherPaths || !hasKey(inForce)) {
            inForce.removeAll();
        }
        overriding.forEachEntry((key, value) -> {
            if (key.equals("password") && inForce.get(key) instanceof ArrayNode users) {
                // Two lists of users are an error, which saving them as one list corrects.
                value.forEach(line ->
                        users.removeIf(old -> user(old).equals(user(line))).add(line));
            } else {
                inForce.set(key, value);
            }
        });
        SettingsLayer kept =
                definition.withFilters(filter -> !override.replaced().contains(keyOf(filter)));
        Set<String> filters = new HashSet<>(kept.accessHashes());
        filters.addAll(override.layer().accessHashes());
        boolean complete = filters.size() <= KEYS.stream().filter(inForce::has).count();
        return new EverydayAccess(defined, overriding, inForce, override.replaced(), complete);
    }

    /** Returns whether an application's keys include a password, a login or an allow list. */
    public static boolean hasKey(JsonNode keys) {
        return KEYS.stream().anyMatch(keys::has);
    }

    public static boolean haveSamePaths(JsonNode first, JsonNode second) {
        return Set.copyOf(ProtectedPaths.in(first)).equals(Set.copyOf(ProtectedPaths.in(second)));
    }

    /** Returns the keys of the override. If it has none yet, it begins with the paths of the definition. */
    public ObjectNode overridingWithPaths() {
        return hasKey(overriding) ? overriding : inForce.deepCopy().retain(ProtectedPaths.NAME);
    }

    /** Returns whether a change of the definition alone might not take effect as intended. */
    @JsonIgnore
    public boolean isOverridden() {
        return !replaced.isEmpty()
                || (overriding.has("password") && !overriding.get("password").equals(defined.get("password")));
    }

    /** Returns the replaced keys for which the definition misleads its reader, because it has a value that is not in force. */
    static List<String> ignoredKeys(SettingsLayer definition, SettingsDocument override) {
        EverydayAccess access = of(definition, override);
        return override.replaced().stream()
                .filter(key -> hasMore(access.defined, access.inForce, key))
                .toList();
    }

    /** Returns whether {@code first} has a value for the key that {@code second} lacks. */
    private static boolean hasMore(ObjectNode first, ObjectNode second, String key) {
        return first.has(key) && !values(second.path(key)).containsAll(values(first.path(key)));
    }

    /** Returns the name of a login, and the entries of each list. */
    private static List<JsonNode> values(JsonNode value) {
        return (value.isObject() ? value.valueStream() : Stream.of(value))
                .flatMap(AccessList::elements)
                .toList();
    }

    private static String user(JsonNode line) {
        return line.asText().split(":", 2)[0];
    }

    /** Returns the key that can stand for a filter, or an empty string. The only condition that a key can have is {@link ProtectedPaths}. */
    static String keyOf(SettingsLayer.Filter filter) {
        JsonNode entry = ConfigJson.toJson(filter.written());
        JsonNode auth = entry.path("auth");
        boolean hasOtherCondition = entry.size() > (ProtectedPaths.of(filter).isEmpty() ? 1 : 2);
        if (hasOtherCondition || auth.has("client-ca")) {
            return "";
        }
        if (auth.isObject()) {
            return auth.has("users") ? "password" : "login";
        }
        return entry.has("allow") ? "allow" : "";
    }

    static List<SettingsLayer.Filter> filtersWithKey(SettingsLayer layer) {
        return layer.entries().stream()
                .flatMap(List::stream)
                .filter(filter -> !keyOf(filter).isEmpty())
                .toList();
    }

    /** Omits a key for which there are several filters, because a client has to pass each of them. */
    private static ObjectNode keys(SettingsLayer layer) {
        ObjectNode keys = Json.object();
        List<SettingsLayer.Filter> filters = filtersWithKey(layer);
        List<String> paths = filters.isEmpty() ? List.of() : ProtectedPaths.of(filters.get(0));
        for (String key : KEYS) {
            List<SettingsLayer.Filter> ofKey =
                    filters.stream().filter(filter -> keyOf(filter).equals(key)).toList();
            if (ofKey.size() == 1 && ProtectedPaths.of(ofKey.get(0)).equals(paths)) {
                keys.set(key, value(ConfigJson.toJson(ofKey.get(0).written())));
            }
        }
        if (!keys.isEmpty() && !paths.isEmpty()) {
            paths.forEach(keys.putArray(ProtectedPaths.NAME)::add);
        }
        return keys;
    }

    private static JsonNode value(JsonNode entry) {
        if (!(entry.get("auth") instanceof ObjectNode auth)) {
            return entry.path("allow");
        }
        if (auth.has("login")) {
            return auth.set("name", auth.remove("login"));
        }
        ArrayNode lines = auth.arrayNode();
        auth.path("users").forEachEntry((user, hash) -> lines.add(user + ":" + hash.asText()));
        return lines;
    }

    /** Returns whether a problem is that a list of those who are admitted has no entry. */
    public static boolean isEmptiedList(Problem problem) {
        return problem.subject().name().matches("(.*\\.)?(password|allow|users|emails|groups)")
                && problem.message().startsWith("is empty");
    }
}
