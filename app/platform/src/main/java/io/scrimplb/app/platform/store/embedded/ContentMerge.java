package io.scrimplb.app.platform.store.embedded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.settings.AccessList;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.io.Json;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Merges two concurrent edits of a document. A deleted document is an empty object.
 *
 * <p>Each key comes from the edit that changed it, or from the later edit if both did. The keys for access count as one
 * key, because each depends on the others for its meaning. Whatever wins, the access that the earlier edit took away
 * stays away: its removed entries and changed passwords, and its new filters, protected paths and denied networks.
 *
 * @param base the content on which both edits were based
 */
record ContentMerge(ObjectNode base, ObjectNode earlier, ObjectNode later) {
    private static final String REPLACE = FilterSchema.REPLACE.name();
    private static final String REPLACED_HASHES = FilterSchema.REPLACED_HASHES.name();
    private static final Set<String> ACCESS_KEYS = Set.of(
            "password", "login", "allow", "deny", ProtectedPaths.NAME, REPLACE, REPLACED_HASHES, "remove-filters");
    private static final List<String> ACCESS_FILTERS = List.of("auth", "allow", "deny", "respond");

    ObjectNode byKey() {
        boolean laterChangedAccess = !access(later).equals(access(base));
        boolean filtersChangeAccess =
                Stream.of(earlier, later).anyMatch(edit -> !accessFilters(edit).equals(accessFilters(base)));
        Set<String> keys = new LinkedHashSet<>();
        Stream.of(later, earlier).forEach(edit -> edit.forEachEntry((key, value) -> keys.add(key)));

        ObjectNode merged = Json.object();
        for (String key : keys) {
            boolean isAccess = ACCESS_KEYS.contains(key) || (key.equals(SettingsLayer.FILTERS) && filtersChangeAccess);
            boolean laterWins = isAccess ? laterChangedAccess : isChanged(later, key);
            JsonNode value = (laterWins ? later : earlier).get(key);
            if (value != null) {
                merged.set(key, value);
            }
        }
        return laterChangedAccess ? withEarlierRemovals(withEarlierLimits(merged)) : merged;
    }

    /** Returns what holds if {@link #byKey} is invalid. */
    ObjectNode laterEdit() {
        return withEarlierRemovals(withEarlierLimits(later));
    }

    /** Returns what holds if even the earlier edit's protection does not fit the later edit. */
    ObjectNode laterEditAlone() {
        return withEarlierRemovals(later);
    }

    private ObjectNode withEarlierLimits(ObjectNode content) {
        ObjectNode result = content.deepCopy();
        for (String key : EverydayAccess.KEYS) {
            if (earlier.has(key) && isChanged(earlier, key) && !isChanged(later, key)) {
                takeEarlierKey(result, key);
            }
        }
        addEarlierElements(result, "deny", element -> true);
        addEarlierElements(result, SettingsLayer.FILTERS, entry -> isAccessFilter(entry) && !hasShapeOf(result, entry));
        if (EverydayAccess.hasKey(earlier) && result.has(ProtectedPaths.NAME)) {
            if (!earlier.has(ProtectedPaths.NAME)) {
                result.remove(ProtectedPaths.NAME);
            } else {
                addElements(result, ProtectedPaths.NAME, AccessList.elements(earlier.get(ProtectedPaths.NAME)));
            }
        }
        return result;
    }

    private boolean isChanged(ObjectNode edit, String key) {
        return !Objects.equals(edit.get(key), base.get(key));
    }

    /** In an override, a key comes with what it replaces. */
    private void takeEarlierKey(ObjectNode result, String key) {
        if (!EverydayAccess.hasKey(result) && earlier.has(ProtectedPaths.NAME)) {
            result.set(ProtectedPaths.NAME, earlier.get(ProtectedPaths.NAME).deepCopy());
        }
        result.set(key, earlier.get(key).deepCopy());
        addElements(
                result,
                REPLACE,
                AccessList.elements(earlier.path(REPLACE))
                        .filter(name -> name.asText().equals(key)));
        if (earlier.path(REPLACED_HASHES).has(key)) {
            result.withObjectProperty(REPLACED_HASHES)
                    .set(key, earlier.get(REPLACED_HASHES).get(key));
        }
    }

    private void addEarlierElements(ObjectNode result, String key, Predicate<JsonNode> isWanted) {
        List<JsonNode> before = AccessList.elements(base.path(key)).toList();
        addElements(
                result,
                key,
                AccessList.elements(earlier.path(key)).filter(isWanted).filter(element -> !before.contains(element)));
    }

    private static void addElements(ObjectNode result, String key, Stream<JsonNode> wanted) {
        List<JsonNode> present = AccessList.elements(result.path(key)).toList();
        List<JsonNode> added = wanted.filter(element -> !present.contains(element))
                .<JsonNode>map(JsonNode::deepCopy)
                .toList();
        if (!added.isEmpty()) {
            result.putArray(key).addAll(present).addAll(added);
        }
    }

    /** Returns whether the content has the same filter as {@code entry}, apart from those whom it admits. */
    private static boolean hasShapeOf(ObjectNode content, JsonNode entry) {
        return accessFilters(content).stream().map(ContentMerge::shape).anyMatch(shape(entry)::equals);
    }

    private ObjectNode withEarlierRemovals(ObjectNode content) {
        ObjectNode result = content.deepCopy();
        for (AccessList list : AccessList.in(result)) {
            list.removeIf(name -> isRemoved(list, name));
            Map<String, String> entries = list.entries();
            entries.replaceAll((name, value) -> {
                List<String> changed = values(earlier, list, name);
                return values(base, list, name).contains(value) && !changed.contains(value) ? changed.get(0) : value;
            });
            list.setEntries(entries);
        }
        return result;
    }

    /** An override removes an entry of the definition by not copying it. */
    private boolean isRemoved(AccessList list, String name) {
        List<String> kept = values(earlier, list, name);
        boolean isLeftOut = kept.isEmpty() && hasCopied(earlier, list, name) && !hasCopied(base, list, name);
        return isLeftOut || kept.size() < values(base, list, name).size();
    }

    private static boolean hasCopied(ObjectNode override, AccessList list, String name) {
        return override.path(REPLACED_HASHES)
                .valueStream()
                .anyMatch(marks -> CopiedEntries.parse(marks.asText()).has(list, name));
    }

    /** Returns the values that a name has in all the lists of one kind. */
    private static List<String> values(ObjectNode content, AccessList model, String name) {
        return AccessList.in(content).stream()
                .filter(list -> list.kind() == model.kind())
                .flatMap(list -> Stream.ofNullable(list.entries().get(name)))
                .toList();
    }

    private static ObjectNode access(ObjectNode content) {
        ObjectNode access = content.deepCopy().retain(ACCESS_KEYS);
        access.putArray(SettingsLayer.FILTERS).addAll(accessFilters(content.deepCopy()));
        return access;
    }

    private static List<JsonNode> accessFilters(ObjectNode content) {
        return AccessList.elements(content.path(SettingsLayer.FILTERS))
                .filter(ContentMerge::isAccessFilter)
                .toList();
    }

    private static boolean isAccessFilter(JsonNode entry) {
        return ACCESS_FILTERS.stream().anyMatch(entry::has);
    }

    private static JsonNode shape(JsonNode entry) {
        JsonNode shape = entry.deepCopy();
        AccessList.in(shape).forEach(list -> list.owner().putArray(list.key()));
        return shape;
    }
}
