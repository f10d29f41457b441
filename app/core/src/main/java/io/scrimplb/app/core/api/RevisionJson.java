package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;

/** How the API writes revisions. */
final class RevisionJson {
    private RevisionJson() {}

    /** Everything but the content. */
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
        if (document.conflicts().stream().anyMatch(conflict -> conflict.id().equals(revision.id()))) {
            return "conflict";
        }
        // Somebody wrote it into the database, but it is not valid.
        boolean refused = document.conflicts().isEmpty()
                && revision.provenance().equals(Provenance.EDIT)
                && revision.number() > document.current().number();
        return refused ? "refused" : "replaced";
    }

    /** An empty object if the document was deleted. */
    static ObjectNode content(Revision revision) {
        return revision.content().map(DocumentContent::read).orElseGet(JsonNodeFactory.instance::objectNode);
    }

    /** The value of the header {@code ETag}. */
    static String tag(Revision revision) {
        return '"' + revision.id() + '"';
    }
}
