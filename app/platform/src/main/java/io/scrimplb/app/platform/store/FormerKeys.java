package io.scrimplb.app.platform.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.Json;

/**
 * Renames the keys that a stored revision may have from an earlier format. An upgrade converts only the current revision,
 * because the ID of a revision is a hash of its content. An older one is converted when it is brought back.
 */
public final class FormerKeys {
    private FormerKeys() {}

    /** Returns the same text if it has no former key. */
    public static String renamed(DocumentKey key, String content) {
        if (!key.kind().equals("static-backends") || !content.contains("\"addresses\"")) {
            return content;
        }
        ObjectNode stored = DocumentContent.read(content);
        if (!stored.has("addresses") || stored.has("address")) {
            return content;
        }
        ObjectNode renamed = Json.object();
        stored.forEachEntry((name, value) -> renamed.set(name.equals("addresses") ? "address" : name, value));
        return renamed.toString();
    }
}
