package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.EverydayKey;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Changes the keys of one application for {@code scrimp add}. If the application has an entry of {@code filters} that
 * does the job of an everyday key, that entry is changed instead, because otherwise both would apply. Not thread-safe.
 */
final class KeyChanges {
    private static final String FILTERS = "filters";

    private final JsonNode before;
    private final ObjectNode keys;

    /** @param before the present keys; a missing node for a new application */
    KeyChanges(JsonNode before) {
        this.before = before;
        this.keys = before.isObject() ? before.deepCopy() : JsonNodeFactory.instance.objectNode();
    }

    /** Returns the keys that have changed, with null for a removed key. */
    ObjectNode changes() {
        ObjectNode changes = keys.deepCopy();
        before.forEachEntry((key, value) -> {
            if (value.equals(keys.get(key))) {
                changes.remove(key);
            } else if (!keys.has(key)) {
                changes.putNull(key);
            }
        });
        return changes;
    }

    JsonNode get(String key) {
        return keys.path(key);
    }

    void set(String key, JsonNode value) {
        keys.set(key, value);
    }

    /** Removes a key, or else a filter that does nothing but that key's job. Returns false if there is neither. */
    boolean unset(String key) {
        return keys.remove(key) != null
                || removeFilters(entry -> EverydaySchema.keyFor(entry).equals(Optional.of(key)));
    }

    /** Removes the redirect or fixed response that answers all requests. */
    void removeResponse() {
        keys.remove("redirect");
        removeFilters(entry -> entry.size() == 1 && entry.has("respond"));
    }

    /** Sets a key that is also that of its filter. If the key is a list, adds the comma-separated values to it. */
    void setFilterKey(EverydayKey everyday, List<String> values) {
        String key = everyday.name();
        ObjectNode owner = filterFor(key).orElse(keys);
        if (everyday.key().type() instanceof ListType<?>) {
            List<String> all = Stream.concat(texts(owner.path(key)), elements(values))
                    .distinct()
                    .toList();
            all.forEach(owner.putArray(key)::add);
        } else if (everyday.flag().argument().isEmpty()) {
            owner.put(key, true);
        } else {
            owner.put(key, values.get(0));
        }
    }

    /** Returns the elements in the values of a repeatable option, each of which may be a comma-separated list. */
    static Stream<String> elements(List<String> values) {
        return values.stream().flatMap(value -> Stream.of(value.split(",", -1))).map(String::strip);
    }

    /** Returns which of {@code password}, {@code login} and {@code allow} are set. */
    List<String> accessKeys() {
        return EverydayAccess.KEYS.stream().filter(keys::has).toList();
    }

    List<String> protectedPaths() {
        return ProtectedPaths.in(keys);
    }

    void setProtectedPaths(List<String> paths) {
        paths.forEach(keys.putArray(ProtectedPaths.NAME)::add);
    }

    /** Returns the elements of a list. For {@code password} and {@code header}, returns only the names. */
    List<String> entries(String key) {
        JsonNode value =
                filterFor(key).map(entry -> entry.at(everyday(key).pointer())).orElse(keys.path(key));
        return value.isObject()
                ? value.propertyStream().map(Map.Entry::getKey).toList()
                : texts(value)
                        .map(line -> everyday(key).isFilterKey() ? line : line.split(":", 2)[0])
                        .toList();
    }

    private static Stream<String> texts(JsonNode oneOrList) {
        return (oneOrList.isTextual() ? Stream.of(oneOrList) : oneOrList.valueStream()).map(JsonNode::asText);
    }

    void setPassword(String user, String hash) {
        setLine("password", user, ":", hash, user::equals);
    }

    void setHeader(String name, String value) {
        setLine("header", name, ": ", value, name::equalsIgnoreCase);
    }

    void setLogin(String name) {
        if (keys.get("login") instanceof ObjectNode login) {
            login.put("name", name);
        } else {
            filterFor("login")
                    .map(entry -> entry.withObject("/auth"))
                    .orElse(keys)
                    .put("login", name);
        }
    }

    void setStripPrefix() {
        filterFor("strip-prefix")
                .ifPresentOrElse(
                        entry -> entry.withObject("/rewrite").put("path", "/"), () -> keys.put("strip-prefix", true));
    }

    void setRedirect(String url) {
        filterFor("redirect").ifPresent(entry -> entry.remove("respond"));
        removeFilters(JsonNode::isEmpty);
        keys.put("redirect", url);
    }

    private void setLine(String key, String name, String separator, String value, Predicate<String> isSameName) {
        Optional<ObjectNode> filter = filterFor(key);
        if (filter.isPresent()) {
            ObjectNode values = filter.get().withObject(everyday(key).pointer());
            values.properties()
                    .removeIf(old ->
                            isSameName.test(old.getKey()) && !old.getKey().equals(name));
            values.put(name, value);
            return;
        }
        ArrayNode lines = keys.get(key) instanceof ArrayNode list ? list : keys.arrayNode();
        if (keys.path(key).isTextual()) {
            lines.add(keys.get(key));
        }
        lines.removeIf(line -> isSameName.test(line.asText().split(":", 2)[0].strip()));
        lines.add(name + separator + value);
        keys.set(key, lines.size() == 1 ? lines.get(0) : lines);
    }

    /** Returns the filter that does the job of an absent key. Only a login or a password may have exceptions. */
    private Optional<ObjectNode> filterFor(String key) {
        String pointer = everyday(key).pointer();
        return keys.path(FILTERS)
                .valueStream()
                .filter(entry -> !keys.has(key) && !entry.at(pointer).isMissingNode() && !entry.has("when"))
                .filter(entry -> !entry.has("unless") || pointer.startsWith("/auth"))
                .filter(entry ->
                        !(key.equals("header") && entry.at("/headers/response").has("status")))
                .map(ObjectNode.class::cast)
                .findFirst();
    }

    private static EverydayKey everyday(String name) {
        return FilterSchema.EVERYDAY.stream()
                .filter(key -> key.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private boolean removeFilters(Predicate<JsonNode> unwanted) {
        if (!(keys.get(FILTERS) instanceof ArrayNode filters)
                || filters.valueStream().noneMatch(unwanted)) {
            return false;
        }
        if (filters.removeIf(unwanted).isEmpty()) {
            keys.remove(FILTERS);
        }
        return true;
    }
}
