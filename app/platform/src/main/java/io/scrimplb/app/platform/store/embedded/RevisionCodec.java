package io.scrimplb.app.platform.store.embedded;

import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Encodes revisions for files and messages. Each has its own line, so damage affects only one revision. Thread-safe. */
public final class RevisionCodec {
    private static final Codec<List<Revision>> REVISIONS =
            new Codec<Revision>(RevisionCodec::encode, RevisionCodec::decode).lines();

    /** Decodes each revision as a history of its own. Merging them restores the original. */
    static final Codec<List<DocumentHistory>> HISTORIES = REVISIONS.map(
            histories -> histories.stream()
                    .flatMap(history -> history.revisions().stream())
                    .toList(),
            revisions -> revisions.stream().map(DocumentHistory::of).toList());

    private record Line(
            String id,
            String document,
            long number,
            List<String> parents,
            Optional<String> content,
            String author,
            Instant time,
            String comment) {}

    private RevisionCodec() {}

    public static String encode(Revision revision) {
        return Json.text(new Line(
                revision.id(),
                revision.key().toString(),
                revision.number(),
                revision.parents(),
                revision.content(),
                revision.author(),
                revision.time(),
                revision.comment()));
    }

    /** @throws IllegalArgumentException if the line is damaged */
    public static Revision decode(String text) {
        Line line = Json.read(text, Line.class);
        Revision revision = new Revision(
                line.id(),
                DocumentKey.parse(line.document()),
                line.number(),
                line.parents(),
                line.content().map(DocumentContent::compact),
                line.author(),
                line.time(),
                line.comment());
        if (!revision.intact()) {
            throw new IllegalArgumentException("the revision id does not match its content");
        }
        return revision;
    }
}
