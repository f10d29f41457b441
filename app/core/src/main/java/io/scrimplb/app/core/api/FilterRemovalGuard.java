package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.admin.AdminRequest;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.config.FilterSchema;
import io.scrimplb.app.core.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Prevents the accidental removal of protective filters. PUT and PATCH replace a document's entire filter list, so a
 * client that sends only a new filter would otherwise drop the existing filters without noticing.
 */
final class FilterRemovalGuard {
    private static final String PARAMETER = "remove-filters";
    private static final String FILTERS = "filters";

    private static final String HEADERS = "headers";

    private FilterRemovalGuard() {}

    /**
     * Prevents the accidental removal of a protective filter. To confirm a removal, list the filter under {@code
     * remove-filters}, or set {@code filters} to null or an empty list.
     *
     * @param sent the request body
     * @throws StoreException if a removal is not confirmed
     */
    static void check(AdminRequest request, JsonNode sent, JsonNode before, JsonNode after) throws StoreException {
        for (Map.Entry<String, JsonNode> setting : before.properties()) {
            String key = setting.getKey();
            if (ApplicationSettings.protects(key)
                    && !key.equals(FILTERS)
                    && !setting.getValue().isNull()
                    && !after.has(key)
                    && !sent.has(key)) {
                throw new StoreException(
                        StoreException.Kind.INVALID,
                        "nothing was saved, because this would remove the document's existing " + key
                                + "; include that key in the request to keep it, or set the key to null to remove"
                                + " it");
            }
        }
        if (sent.has(FILTERS) && sent.get(FILTERS).isEmpty()) {
            return;
        }
        List<String> dropped = new ArrayList<>();
        for (String kind : FilterSchema.ACCESS_FILTERS) {
            if (count(after, kind) < count(before, kind)) {
                dropped.add(kind);
            }
        }
        if (!replacedHeaders(after).containsAll(replacedHeaders(before))) {
            dropped.add(HEADERS);
        }
        // The user must confirm the removal of a filter such as "auth" by listing it in "remove-filters". Entries left
        // over from an earlier edit do not count as confirmation.
        List<String> named = new ArrayList<>(texts(sent.path(PARAMETER)));
        named.removeAll(texts(before.path(PARAMETER)));
        named.addAll(List.of(request.parameter(PARAMETER).orElse("").split(",", -1)));
        if (!named.containsAll(dropped)) {
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    "nothing was saved, because this would remove existing filters from the document ("
                            + String.join(", ", dropped)
                            + "); to keep them, include them in the request. To remove them, add ?" + PARAMETER + "="
                            + String.join(",", dropped));
        }
    }

    private static long count(JsonNode document, String kind) {
        return document.path(FILTERS)
                .valueStream()
                .filter(filter -> filter.has(kind))
                .count();
    }

    /**
     * Returns the names of the request headers that are overwritten or removed by filters in {@code document}. Clients
     * cannot forge these headers.
     */
    private static Set<String> replacedHeaders(JsonNode document) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (JsonNode filter : document.path(FILTERS)) {
            JsonNode request = filter.path(HEADERS).path("request");
            request.path("set").fieldNames().forEachRemaining(names::add);
            names.addAll(texts(request.path("remove")));
        }
        return names;
    }

    /** Returns the strings of a JSON array. A single string is treated as a one-element array. */
    private static List<String> texts(JsonNode list) {
        return list.isTextual()
                ? List.of(list.asText())
                : list.valueStream().map(JsonNode::asText).toList();
    }
}
