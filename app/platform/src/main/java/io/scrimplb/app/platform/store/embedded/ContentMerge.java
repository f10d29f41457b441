package io.scrimplb.app.platform.store.embedded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.settings.AccessList;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.io.Json;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Merges two concurrent edits of a document. A deleted document is an empty object.
 *
 * <p>Each key comes from the edit that changed it, or from the later edit if both did. The keys for access count as one
 * key, because each depends on the others for its meaning. Whatever wins, an entry that the earlier edit took out of a
 * list stays out, and a password that it changed stays changed.
 *
 * @param base the content on which both edits were based
 */
record ContentMerge(ObjectNode base, ObjectNode earlier, ObjectNode later) {
    private static final String REPLACED_HASHES = FilterSchema.REPLACED_HASHES.name();
    private static final Set<String> ACCESS_KEYS = Set.of(
            "password", "login", "allow", "deny", "protected-paths", "replace", REPLACED_HASHES, "remove-filters");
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
            boolean laterWins = isAccess ? laterChangedAccess : !Objects.equals(later.get(key), base.get(key));
            JsonNode value = (laterWins ? later : earlier).get(key);
            if (value != null) {
                merged.set(key, value);
            }
        }
        return laterChangedAccess ? withEarlierRemovals(merged) : merged;
    }

    /** Returns what holds if {@link #byKey} is invalid. */
    ObjectNode laterEdit() {
        return withEarlierRemovals(later);
    }

    /**
     * Returns whether a result has all the protection that the earlier edit has set, apart from the entries of its
     * lists. If not, it must not count as based on that edit, or the guards would take the loss for a decision.
     */
    boolean keepsEarlierProtection(ObjectNode result) {
        return shape(earlier).equals(shape(result)) || shape(earlier).equals(shape(base));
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
                .filter(entry -> ACCESS_FILTERS.stream().anyMatch(entry::has))
                .toList();
    }

    /** Returns the keys for access without the entries of their lists. */
    private static ObjectNode shape(ObjectNode content) {
        ObjectNode shape = access(content).without(REPLACED_HASHES);
        AccessList.in(shape).forEach(list -> list.owner().putArray(list.key()));
        return shape;
    }
}
