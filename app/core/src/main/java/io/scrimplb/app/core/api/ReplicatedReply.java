package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.peers.Replication;

/** The answer to every change that load balancers share: who has stored it, and whether it is provisional. */
public final class ReplicatedReply {
    private ReplicatedReply() {}

    /**
     * Answers with 200, or with 202 if the change is provisional.
     *
     * @param json gets {@code provisional}, {@code saved-on} and {@code missing}, and a {@code message} if it has none
     */
    public static Reply of(Replication replication, ObjectNode json) {
        json.putIfAbsent("message", json.textNode(replication.message()));
        json.put("provisional", replication.isProvisional());
        replication.on().stream().sorted().forEach(json.putArray("saved-on")::add);
        replication.missing().forEach(json.putObject("missing")::put);
        return RevisionJson.reply(replication.isProvisional() ? 202 : 200, json);
    }
}
