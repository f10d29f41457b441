package io.scrimplb.app.fleet.postgresql;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Converts {@link Mirror} entries to and from JSON. The JSON is saved to disk.
 * Thread-safe.
 */
final class MirrorJson {

    private record Line(
            String document,
            long serial,
            Optional<String> refusal,
            @JsonUnwrapped Optional<InForce> inForce) {
        static Line of(Mirror.Entry entry) {
            return new Line(
                    entry.key().toString(),
                    entry.serial(),
                    entry.refusal(),
                    entry.inForce().map(InForce::of));
        }

        Mirror.Entry toEntry() {
            DocumentKey key = DocumentKey.parse(document);
            return new Mirror.Entry(key, serial, inForce.map(revision -> revision.toRevision(key)), refusal);
        }
    }

    @Json.EpochMillis
    private record InForce(
            String id,
            long number,
            List<String> parents,
            Optional<String> content,
            String author,
            Instant time,
            String comment) {
        static InForce of(Revision revision) {
            return new InForce(
                    revision.id(),
                    revision.number(),
                    revision.parents(),
                    revision.content(),
                    revision.author(),
                    revision.time(),
                    revision.comment());
        }

        Revision toRevision(DocumentKey key) {
            return new Revision(id, key, number, parents, content.map(DocumentContent::compact), author, time, comment);
        }
    }

    private MirrorJson() {}

    static String write(Mirror.Entry entry) {
        return Json.text(Line.of(entry));
    }

    /** @throws IllegalArgumentException if the line is damaged */
    static Mirror.Entry read(String line) {
        return Json.read(line, Line.class).toEntry();
    }
}
