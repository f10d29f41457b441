package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.Revision;

/** Converts revisions to JSON for the admin API. */
final class RevisionJson {
    private RevisionJson() {}

    /** Writes the metadata of a revision, without its content. */
    static void write(Revision revision, ObjectNode json) {
        json.put("revision", revision.id());
        json.put("number", revision.number());
        json.put("author", revision.author());
        json.put("time", revision.time().toString());
        json.put("comment", revision.comment());
        json.put("deleted", revision.content().isEmpty());
    }

    static String state(Revision revision, Document document) {
        if (revision.id().equals(document.current().id())) {
            return "current";
        }
        if (document.lost().contains(revision)) {
            return "lost";
        }
        // An edit that is newer than the current revision must have been refused. This happens when someone writes
        // invalid settings directly to the database.
        boolean refused = !revision.time().isBefore(document.current().time())
                && revision.number() > document.current().number();
        return refused ? "refused" : "replaced";
    }

    /** Returns the content of a revision, or an empty object if the revision deletes the document. */
    static ObjectNode content(Revision revision) {
        return revision.content().map(DocumentContent::read).orElseGet(JsonNodeFactory.instance::objectNode);
    }

    /** Returns the {@code ETag} header value for a revision. */
    static String tag(Revision revision) {
        return '"' + revision.id() + '"';
    }
}
