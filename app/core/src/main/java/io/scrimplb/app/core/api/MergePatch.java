package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** JSON merge patch (RFC 7396). */
final class MergePatch {
    private MergePatch() {}

    /**
     * Returns a patched copy of {@code target}. A null value removes a field, and nested objects are merged
     * recursively.
     */
    static ObjectNode apply(ObjectNode target, ObjectNode patch) {
        ObjectNode merged = target.deepCopy();
        patch.fields().forEachRemaining(entry -> {
            JsonNode value = entry.getValue();
            if (value.isNull()) {
                merged.remove(entry.getKey());
            } else if (value instanceof ObjectNode part) {
                ObjectNode before =
                        merged.get(entry.getKey()) instanceof ObjectNode object ? object : merged.objectNode();
                merged.set(entry.getKey(), apply(before, part));
            } else {
                merged.set(entry.getKey(), value);
            }
        });
        return merged;
    }
}
