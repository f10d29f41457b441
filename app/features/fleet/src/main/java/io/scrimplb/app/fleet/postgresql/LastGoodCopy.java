package io.scrimplb.app.fleet.postgresql;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Difference;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An on-disk copy of the configuration documents, which lets a load balancer start without the database. Not
 * thread-safe, except for {@link #problem}.
 *
 * <p>The main file has a header line that identifies the latest change, followed by one line per document. To avoid
 * rewriting a large file for every edit, recently changed documents go into a second file of the same format.
 */
final class LastGoodCopy {
    private static final String FILE = "documents.jsonl";
    private static final String CHANGES = "changes.jsonl";

    /**
     * Changed documents go into a small second file, to avoid rewriting the main file for every edit. After at most 100
     * changed documents, the main file is rewritten.
     */
    private static final int MAX_CHANGES = 100;

    private static final Logger log = LoggerFactory.getLogger(LastGoodCopy.class);

    /**
     * The first line of a saved file. A file holds either a full copy or incremental changes.
     *
     * @param base for incremental changes, the ID of the full copy that they modify; otherwise empty
     */
    private record Head(@JsonUnwrapped Mirror.Position position, long digest, Optional<String> base) {
        Head(Mirror mirror, Optional<String> base) {
            this(mirror.position(), mirror.digest(), base);
        }
    }

    /** A document, as a line of a saved file. */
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

    private final StateDirectory directory;
    private Optional<Mirror> written = Optional.empty();

    /** The documents as of the last full save. An incremental save writes only those that differ from these. */
    private Mirror base = Mirror.EMPTY;

    private volatile Optional<Problem> problem = Optional.empty();

    /** @param state directory for all state of this process */
    LastGoodCopy(StateDirectory state) {
        directory = state.below("database-copy").forThisProcessAlone();
    }

    Path file() {
        return directory.path().resolve(FILE);
    }

    /**
     * Reads the on-disk copy of the configuration. Returns empty if it is missing or any part is damaged. Using only
     * the intact part would be unsafe, because a lost document might contain access restrictions.
     */
    Optional<Mirror> read() {
        try {
            Mirror whole = read(file(), Mirror.EMPTY);
            Path changes = directory.path().resolve(CHANGES);
            written = Optional.of(Files.exists(changes) ? read(changes, whole) : whole);
            base = whole;
        } catch (NoSuchFileException e) {
            log.debug("there is no {} yet", file());
        } catch (IOException e) {
            log.error("cannot read {}, the local copy of the shared configuration: {}", file(), IoErrorText.text(e));
        } catch (IllegalArgumentException e) {
            log.error(
                    "the local copy of the shared configuration in {} is damaged; it will be rewritten once"
                            + " the documents have been loaded",
                    file());
        }
        return written;
    }

    /**
     * Returns {@code onto} with the changes from {@code file} applied. Ignores a file that was written for a different
     * version of the configuration, as can happen after a crash.
     */
    private static Mirror read(Path file, Mirror onto) throws IOException {
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            Head head = Json.read(Objects.requireNonNullElse(lines.readLine(), "?"), Head.class);
            if (head.base().isPresent() && !head.base().get().equals(name(onto))) {
                return onto;
            }
            Mirror.Builder entries = onto.next();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                entries.put(Json.read(line, Line.class).toEntry());
            }
            return entries.build(head.position(), head.digest()).orElseThrow(IllegalArgumentException::new);
        }
    }

    private static String name(Mirror mirror) {
        return mirror.serial() + " " + mirror.position().revision() + " " + mirror.digest();
    }

    private static String text(Head head, Collection<Mirror.Entry> entries) {
        StringBuilder text = new StringBuilder(Json.text(head)).append('\n');
        entries.forEach(entry -> text.append(Json.text(Line.of(entry))).append('\n'));
        return text.toString();
    }

    /** Saves the documents in {@code mirror} to disk, unless they have been saved already. */
    void write(Mirror mirror) {
        if (written.equals(Optional.of(mirror))) {
            return;
        }
        Difference<Mirror.Entry> changed = Difference.by(Mirror.Entry::key, base.entries(), mirror.entries());
        boolean few =
                changed.added().size() < Math.min(MAX_CHANGES, base.entries().size() / 10)
                        && changed.removed().stream()
                                .allMatch(entry -> mirror.entry(entry.key()).isPresent());
        try {
            if (few && Files.exists(file())) {
                directory.write(CHANGES, text(new Head(mirror, Optional.of(name(base))), changed.added()));
            } else {
                // Clear the baseline for incremental saves before rewriting the whole file. If the write fails, the
                // file's contents are unknown, so the next save must be a full one too.
                base = Mirror.EMPTY;
                directory.write(FILE, text(new Head(mirror, Optional.empty()), mirror.entries()));
                directory.delete(CHANGES);
                base = mirror;
            }
            written = Optional.of(mirror);
            problem = Optional.empty();
        } catch (IOException e) {
            problem = Optional.of(
                    FleetProblem.DATABASE_COPY_NOT_SAVED.of(arg("file", file()), arg("error", IoErrorText.text(e))));
        }
    }

    Optional<Problem> problem() {
        return problem;
    }

    void close() {
        directory.close();
    }
}
