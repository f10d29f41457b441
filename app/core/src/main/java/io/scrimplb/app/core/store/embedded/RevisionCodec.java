package io.scrimplb.app.core.store.embedded;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonPointer;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.seed.io.JsonBinding;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes and decodes revision histories, which are stored in files and sent to other load balancers. Each revision is
 * on its own line, so corruption affects only the damaged line. The first line lists the IDs of discarded revisions:
 *
 * <pre>{@code
 * {"replaced":["5e1f…"]}
 * {"id":"9c0d…","document":"applications/blog","number":2,"parents":["5e1f…"],"content":"{…}","author":"…","time":"…","comment":""}
 * }</pre>
 *
 * <p>Thread-safe.
 */
final class RevisionCodec {
    /**
     * Maximum length of an encoded history. A full history with 20 conflicts fits, even if JSON escaping doubles its
     * size.
     */
    static final int MAX_HISTORY_CHARS = 2 << 20;

    /**
     * The codec for a list of document histories, which are separated by empty lines. A damaged history is skipped when
     * decoding, so that the other histories are still replicated.
     */
    static final Codec<List<DocumentHistory>> HISTORIES = new Codec<>(
            histories -> histories.stream().map(RevisionCodec::writeWithKey).collect(Collectors.joining("\n")),
            text -> Stream.of(text.split("\n\n"))
                    .flatMap(part -> readWithKey(part).stream())
                    .toList());

    private static final Logger LOG = LoggerFactory.getLogger(RevisionCodec.class);

    private RevisionCodec() {}

    /** Encodes a document's history for sending to a peer. The first line holds the document's key. */
    static String writeWithKey(DocumentHistory history) {
        return history.key() + "\n" + write(history);
    }

    /**
     * Parses a history received from another load balancer. Returns empty if the text is empty or any revision is
     * damaged.
     */
    static Optional<DocumentHistory> readWithKey(String text) {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        String[] parts = text.split("\n", 2);
        DocumentKey key = DocumentKey.parse(parts[0]);
        Read read = read(key, parts[1]);
        if (read.damaged() > 0) {
            LOG.warn("another load balancer sent {} invalid revisions of {}", read.damaged(), key);
            return Optional.empty();
        }
        return read.history();
    }

    /**
     * The result of parsing a history.
     *
     * @param damaged the number of unusable lines
     */
    record Read(Optional<DocumentHistory> history, int damaged) {}

    static String write(DocumentHistory history) {
        List<Revision> revisions = history.revisions();
        StringBuilder text = new StringBuilder();
        // The first line of the output lists the revisions that have been replaced. Leave out the parents of stored
        // revisions, since having a child already shows that a revision was replaced.
        Set<String> parents = new HashSet<>();
        revisions.forEach(revision -> parents.addAll(revision.parents()));
        List<String> forgotten =
                history.replaced().stream().filter(id -> !parents.contains(id)).toList();
        text.append(JsonBinding.STANDARD.toText(new FirstLine(forgotten))).append('\n');
        revisions.forEach(revision -> text.append(write(revision)).append('\n'));
        return text.toString();
    }

    static Read read(DocumentKey key, String text) {
        List<Revision> revisions = new ArrayList<>();
        List<String> replaced = new ArrayList<>();
        int damaged = 0;
        for (String line : text.lines().toList()) {
            Optional<Revision> revision =
                    readRevision(line).filter(read -> read.key().equals(key));
            if (revision.isPresent()) {
                revisions.add(revision.get());
            } else if (!readReplaced(line, replaced)) {
                damaged++;
            }
        }
        Optional<DocumentHistory> history = DocumentHistory.of(key, revisions, replaced);
        if (history.isEmpty()) {
            // The current revision is lost, so fall back to the newest readable one.
            history = DocumentHistory.of(key, revisions, List.of());
        }
        return new Read(history, damaged);
    }

    private static boolean readReplaced(String line, List<String> replaced) {
        try {
            replaced.addAll(JsonBinding.STANDARD.fromText(line, FirstLine.class).replaced());
            return true;
        } catch (IllegalArgumentException damaged) {
            return false;
        }
    }

    static String write(Revision revision) {
        return JsonBinding.STANDARD.toText(Line.of(revision));
    }

    private static Optional<Revision> readRevision(String line) {
        try {
            return Optional.of(JsonBinding.STANDARD.fromText(line, Line.class).toRevision());
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }

    private record FirstLine(@JsonProperty(required = true) List<String> replaced) {}

    /**
     * The JSON form of a revision, for storage and replication.
     *
     * @param kind the name of a {@link Provenance.Kind} constant; absent for a plain edit
     */
    record Line(
            String id,
            String document,
            long number,
            List<String> parents,
            Optional<String> content,
            String author,
            Instant time,
            String comment,
            Optional<String> kind,
            @JsonInclude(NON_DEFAULT) List<String> keys) {

        static Line of(Revision revision) {
            Provenance provenance = revision.provenance();
            return new Line(
                    revision.id(),
                    revision.key().toString(),
                    revision.number(),
                    revision.parents(),
                    revision.content(),
                    revision.author(),
                    revision.time(),
                    revision.comment(),
                    provenance.equals(Provenance.EDIT)
                            ? Optional.empty()
                            : Optional.of(provenance.kind().name()),
                    provenance.keys());
        }

        /**
         * Converts this line to a revision.
         *
         * @throws IllegalArgumentException if the revision is corrupt or violates a rule that every load balancer
         *     enforces
         */
        Revision toRevision() {
            if (content.isPresent() && !DocumentContent.compact(content.get()).equals(content.get())) {
                throw new IllegalArgumentException("the content is not compact");
            }
            List<String> pointers = keys.stream()
                    .map(key -> JsonPointer.compile(key).toString())
                    .toList();
            Provenance provenance = new Provenance(Provenance.Kind.valueOf(kind.orElse("EDIT")), pointers);
            Revision revision = new Revision(
                    id, DocumentKey.parse(document), number, parents, content, author, time, comment, provenance);
            if (!revision.intact()) {
                throw new IllegalArgumentException("the revision id does not match its content");
            }
            return revision;
        }
    }
}
