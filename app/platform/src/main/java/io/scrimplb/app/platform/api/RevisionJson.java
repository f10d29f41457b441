package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import java.time.Instant;

/** The metadata of a revision in the admin API. */
public record RevisionJson(String revision, long number, String author, Instant time, String comment, boolean deleted) {
    public static RevisionJson of(Revision revision) {
        return new RevisionJson(
                revision.id(),
                revision.number(),
                revision.author(),
                revision.time(),
                revision.comment(),
                revision.content().isEmpty());
    }

    public static String state(Revision revision, Document document) {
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
    public static ObjectNode content(Revision revision) {
        return revision.content().map(DocumentContent::read).orElseGet(Json::object);
    }

    /** Returns the {@code ETag} header value for a revision. */
    public static String tag(Revision revision) {
        return '"' + revision.id() + '"';
    }
}
