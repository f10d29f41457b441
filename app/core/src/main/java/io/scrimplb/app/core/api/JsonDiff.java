package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.TreeSet;

/**
 * Computes the differences between two JSON objects as a list of entries such as {@code
 * {"path":"/weight","from":1,"to":2}}.
 */
final class JsonDiff {
    private JsonDiff() {}

    /**
     * Compares two objects. Paths are JSON pointers (RFC 6901). A changed array is reported as a whole.
     *
     * @param changes receives the differences; {@code from} is omitted for an added field and {@code to} for a removed
     *     field
     */
    static void write(ObjectNode before, ObjectNode after, ArrayNode changes) {
        write("", before, after, changes);
    }

    private static void write(String path, ObjectNode before, ObjectNode after, ArrayNode changes) {
        TreeSet<String> names = new TreeSet<>();
        before.fieldNames().forEachRemaining(names::add);
        after.fieldNames().forEachRemaining(names::add);
        for (String name : names) {
            String place = path + "/" + name.replace("~", "~0").replace("/", "~1");
            JsonNode from = before.get(name);
            JsonNode to = after.get(name);
            if (from instanceof ObjectNode old && to instanceof ObjectNode now) {
                write(place, old, now, changes);
            } else if (from == null || !from.equals(to)) {
                ObjectNode change = changes.addObject().put("path", place);
                if (from != null) {
                    change.set("from", from);
                }
                if (to != null) {
                    change.set("to", to);
                }
            }
        }
    }
}
