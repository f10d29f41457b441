package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Implements the {@code scrimp config store} operations for pruning the change log and for switching stores. After an
 * exception, the caller must close the database connection.
 *
 * <p>Switching stores copies the documents and their history from the embedded store to the database, or the reverse.
 * The source is left unchanged. Revision IDs are preserved, so it is safe to repeat the copy or to switch back.
 */
public final class StoreMaintenance {
    /** The number of documents and revisions copied, including deleted documents. */
    public record Moved(int documents, int revisions) {}

    /** How far back the database is searched for the current revision of the embedded store. */
    private static final int MAX_COMPARED = 1_000;

    private StoreMaintenance() {}

    /**
     * Copies the configuration documents and their history from the embedded store to the database, in one transaction.
     * Revisions that the database already has are skipped.
     *
     * @param owner a connection whose role owns the tables
     * @throws StoreException if a document is invalid or was changed in both stores
     */
    public static Moved toDatabase(EmbeddedFiles files, Connection owner, ConfigurationRules rules)
            throws SQLException, StoreException {
        // Validate the documents before moving them. Once a document is in the database, one invalid setting causes all
        // of its settings to be ignored.
        List<String> problems = rules.problems(files.current());
        if (!problems.isEmpty()) {
            throw new StoreException(StoreException.Kind.INVALID, problems.get(0));
        }
        owner.setAutoCommit(false);
        int documents = 0;
        int revisions = 0;
        try (Statement statement = owner.createStatement()) {
            statement.execute("UPDATE scrimp.write_lock SET writes = writes + 1; NOTIFY scrimp_changes");
        }
        for (Document document : files.current().documents().values()) {
            List<Revision> missing = missing(files, document, owner);
            for (Revision revision : missing) {
                append(owner, revision);
            }
            if (!missing.isEmpty()) {
                put(owner, document.current());
                documents++;
                revisions += missing.size();
            }
        }
        owner.commit();
        owner.setAutoCommit(true);
        return new Moved(documents, revisions);
    }

    /**
     * Returns the revisions of a document that are missing from the database, oldest first.
     */
    private static List<Revision> missing(EmbeddedFiles files, Document document, Connection connection)
            throws SQLException, StoreException {
        Revision current = document.current();
        DocumentKey key = current.key();

        List<Revision> there = ChangeLog.history(connection, key, MAX_COMPARED);
        List<Revision> here = ancestry(files.revisions(key));
        if (there.isEmpty()) {
            return here;
        }
        Revision latest = there.get(0);
        // The database's revision may be so old that the embedded store has forgotten it.
        boolean predatesAll = latest.number() < here.get(0).number()
                && latest.time().isBefore(here.get(0).time());
        if (predatesAll || here.stream().anyMatch(revision -> revision.id().equals(latest.id()))) {
            return here.stream()
                    .filter(revision -> revision.number() > latest.number())
                    .toList();
        }
        if (latest.content().equals(current.content())
                || there.stream().anyMatch(revision -> revision.id().equals(current.id()))) {
            return List.of();
        }
        throw new StoreException(
                StoreException.Kind.CHANGED,
                key + " was changed both here and in the database, so moving it would overwrite one of the"
                        + " changes; make the two copies identical first");
    }

    /** Returns the revisions that led to the current one, oldest first. The database has no place for lost edits. */
    private static List<Revision> ancestry(List<Revision> newestFirst) {
        List<Revision> line = new ArrayList<>();
        for (Revision revision : newestFirst) {
            if (line.isEmpty() || line.get(0).parents().contains(revision.id())) {
                line.add(0, revision);
            }
        }
        return line;
    }

    private static void append(Connection owner, Revision revision) throws SQLException {
        try (PreparedStatement insert = Database.prepare(
                owner,
                "INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at,"
                        + " comment) SELECT coalesce(max(serial), 0) + 1, ?, ?, ?, ?, ?, nullif(?, ''), ?, ?, ?"
                        + " FROM scrimp.changes",
                revision.key().kind(),
                revision.key().name(),
                revision.id(),
                revision.number(),
                owner.createArrayOf("text", revision.parents().toArray()),
                revision.content().orElse(""),
                revision.author(),
                revision.time().atOffset(ZoneOffset.UTC),
                revision.comment())) {
            insert.execute();
        }
    }

    private static void put(Connection owner, Revision current) throws SQLException {
        try (PreparedStatement call = Database.prepare(
                owner,
                "SELECT scrimp.put_document(?, ?, nullif(?, ''))",
                current.key().kind(),
                current.key().name(),
                current.content().orElse(""))) {
            call.execute();
        }
    }

    /**
     * Merges the database's configuration documents into the embedded store. Each document keeps as much history as the
     * embedded store allows.
     *
     * @throws StoreException if a document is invalid or there are too many documents. Nothing has been written in that
     *     case
     */
    public static Moved toEmbedded(Connection connection, EmbeddedFiles files, ConfigurationRules rules)
            throws SQLException, IOException, StoreException {
        Mirror all = new ChangeLog(rules).readFirst(connection, Mirror.EMPTY);
        if (!all.refusals().isEmpty()) {
            throw new StoreException(StoreException.Kind.INVALID, all.refusals().get(0));
        }

        // The embedded store may still hold documents that were deleted from the database. Process those too, so that
        // the deletions are copied.
        Set<DocumentKey> keys = new TreeSet<>(files.current().documents().keySet());
        all.entries().forEach(entry -> keys.add(entry.key()));
        int documents = 0;
        List<Revision> revisions = new ArrayList<>();
        for (DocumentKey key : keys) {
            List<Revision> history = ChangeLog.history(connection, key, EmbeddedFiles.MAX_REVISIONS);
            if (!history.isEmpty()) {
                documents++;
                revisions.addAll(forEmbedded(history));
            }
        }
        files.merge(revisions);
        return new Moved(documents, revisions.size());
    }

    /**
     * Converts a document's revisions for the embedded store, which orders them by time. A revision gets a new ID if its
     * time was out of order, or if the database has reformatted its JSON.
     */
    private static List<Revision> forEmbedded(List<Revision> newestFirst) {
        List<Revision> history = new ArrayList<>(newestFirst.stream()
                .flatMap(written -> ChangeLog.compact(written).stream())
                .toList());
        Collections.reverse(history);
        List<Revision> converted = new ArrayList<>();
        Revision previous = null;
        for (Revision revision : history) {
            List<String> parents = previous == null ? revision.parents() : List.of(previous.id());
            Instant time =
                    previous != null && previous.time().isAfter(revision.time()) ? previous.time() : revision.time();
            previous = new Revision(
                            "",
                            revision.key(),
                            revision.number(),
                            parents,
                            revision.content(),
                            revision.author(),
                            time,
                            revision.comment())
                    .withId();
            converted.add(previous);
        }
        return converted;
    }

    /**
     * Deletes old revisions. Safe to run during other reads and writes.
     *
     * <p>A document is skipped if its latest revision is invalid, because load balancers then still use an older
     * revision.
     *
     * @param owner a connection logged in as the tables' owner. Close it after an exception
     * @param keepDays how long to keep a revision after it was replaced; at least 0
     * @return the number of deleted revisions
     */
    public static long prune(Connection owner, ConfigurationRules rules, int keepDays) throws SQLException {
        Mirror checked = new ChangeLog(rules).readFirst(owner, Mirror.EMPTY);
        Object[] refused = checked.entries().stream()
                .filter(entry -> entry.refusal().isPresent())
                .map(entry -> entry.key().toString())
                .toArray();
        // An old revision may be deleted only if a valid one has replaced it. The query therefore ignores revisions
        // that were written after the validation above.
        try (PreparedStatement delete = Database.prepare(
                owner,
                "DELETE FROM scrimp.changes c USING (SELECT kind, name, max(number) AS number FROM scrimp.changes"
                        + " WHERE serial <= ? AND now() - changed_at >= make_interval(days => ?) GROUP BY kind, name) kept"
                        + " WHERE (c.kind, c.name) = (kept.kind, kept.name) AND c.number < kept.number"
                        + " AND c.kind || '/' || c.name <> ALL (?)",
                checked.serial(),
                keepDays,
                owner.createArrayOf("text", refused))) {
            return delete.executeLargeUpdate();
        }
    }
}
