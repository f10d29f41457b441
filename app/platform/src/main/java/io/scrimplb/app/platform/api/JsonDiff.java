package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A difference between two JSON objects, such as {@code {"path":"/weight","from":1,"to":2}}.
 *
 * @param path a JSON pointer (RFC 6901)
 * @param from null for an added field
 * @param to null for a removed field
 */
public record JsonDiff(
        String path, @Nullable JsonNode from, @Nullable JsonNode to) {
    /** Compares two objects. A changed array is reported as a whole. */
    public static List<JsonDiff> between(ObjectNode before, ObjectNode after) {
        return between("", before, after);
    }

    private static List<JsonDiff> between(String path, ObjectNode before, ObjectNode after) {
        List<JsonDiff> changes = new ArrayList<>();
        TreeSet<String> names = new TreeSet<>();
        before.fieldNames().forEachRemaining(names::add);
        after.fieldNames().forEachRemaining(names::add);
        for (String name : names) {
            String place = path + "/" + name.replace("~", "~0").replace("/", "~1");
            JsonNode from = before.get(name);
            JsonNode to = after.get(name);
            if (from instanceof ObjectNode old && to instanceof ObjectNode now) {
                changes.addAll(between(place, old, now));
            } else if (from == null || !from.equals(to)) {
                changes.add(new JsonDiff(place, from, to));
            }
        }
        return changes;
    }
}
