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

/** PUT and PATCH replace the whole list of filters in a document. Who sends one more filter must not drop the others unawares. */
final class FilterRemovalGuard {
    private static final String PARAMETER = "remove-filters";
    private static final String FILTERS = "filters";

    private static final String HEADERS = "headers";

    private FilterRemovalGuard() {}

    /**
     * Checks a change of a document. A request that sets {@code filters} to null or to an empty list names all of them.
     *
     * @param sent the body of the request
     * @throws StoreException if the document loses a filter that protects the application, and the request does not name it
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
                        "this would remove the document's existing " + key
                                + "; include it in the request, or set it to null");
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
        // A name that the document has already is meant for the settings below it.
        List<String> named = new ArrayList<>(texts(sent.path(PARAMETER)));
        named.removeAll(texts(before.path(PARAMETER)));
        named.addAll(List.of(request.parameter(PARAMETER).orElse("").split(",", -1)));
        if (!named.containsAll(dropped)) {
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    "this would remove existing filters from the document (" + String.join(", ", dropped)
                            + "); include them in the request, or add ?" + PARAMETER + "=" + String.join(",", dropped));
        }
    }

    private static long count(JsonNode document, String kind) {
        return document.path(FILTERS)
                .valueStream()
                .filter(filter -> filter.has(kind))
                .count();
    }

    /** The headers that clients cannot send. */
    private static Set<String> replacedHeaders(JsonNode document) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (JsonNode filter : document.path(FILTERS)) {
            JsonNode request = filter.path(HEADERS).path("request");
            request.path("set").fieldNames().forEachRemaining(names::add);
            names.addAll(texts(request.path("remove")));
        }
        return names;
    }

    /** A list with one element may be written without brackets. */
    private static List<String> texts(JsonNode list) {
        return list.isTextual()
                ? List.of(list.asText())
                : list.valueStream().map(JsonNode::asText).toList();
    }
}
