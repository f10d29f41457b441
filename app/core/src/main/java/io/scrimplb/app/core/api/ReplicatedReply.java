package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.seed.io.JsonBinding;
import java.util.List;
import java.util.Map;

/**
 * The part of a response that says which load balancers have stored a change.
 *
 * @param provisional whether too few of them have stored it
 * @param missing the reason for each load balancer that has not stored it
 */
public record ReplicatedReply(String message, boolean provisional, List<String> savedOn, Map<String, String> missing) {
    /**
     * Answers with 200, or with 202 if the change is provisional.
     *
     * @param body the other fields of the response, as a record, or as an {@code ObjectNode} to which these fields are added
     */
    public static Reply of(Replication replication, Object body) {
        ObjectNode json = (ObjectNode) JsonBinding.STANDARD.toTree(body, Object.class);
        List<String> savedOn = replication.on().stream().sorted().toList();
        json.setAll(JsonBinding.STANDARD.toTree(new ReplicatedReply(
                replication.message(), replication.isProvisional(), savedOn, replication.missing())));
        return Reply.jsonLine(replication.isProvisional() ? 202 : 200, json);
    }
}
