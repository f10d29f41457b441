package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Map;

/**
 * The replication status of a change, as included in API responses.
 *
 * @param provisional whether too few load balancers have stored the change
 * @param missing the load balancers that have not stored the change, as a map from name to reason
 */
public record ReplicatedReply(String message, boolean provisional, List<String> savedOn, Map<String, String> missing) {
    /**
     * Creates a JSON response that consists of {@code body} plus the replication status of a change. The HTTP status is
     * 200, or 202 if too few load balancers have stored the change so far. If none has stored it, the response
     * is an error in plain text.
     *
     * @param body a record or an {@code ObjectNode}
     */
    public static Reply of(Replication replication, Object body) {
        if (replication.isUnsaved()) {
            return unsaved(replication);
        }
        ObjectNode json = Json.tree(body);
        List<String> savedOn = replication.on().stream().sorted().toList();
        json.setAll(Json.tree(new ReplicatedReply(
                replication.message(), replication.isProvisional(), savedOn, replication.missing())));
        return Reply.jsonLine(replication.isProvisional() ? 202 : 200, json);
    }

    /** Like {@link #of}, for a response in plain text. */
    public static Reply text(Replication replication, String message) {
        return replication.isUnsaved()
                ? unsaved(replication)
                : Reply.text(replication.isProvisional() ? 202 : 200, message);
    }

    private static Reply unsaved(Replication replication) {
        return Reply.text(500, "the change is in effect, but a restart may undo it (" + replication.message() + ")");
    }
}
