package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.core.store.embedded.EmbeddedFiles;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Implements the {@code scrimp store} operations for pruning the change log and for switching stores. After an
 * exception, the caller must close the database connection.
 *
 * <p>Switching stores copies the documents and their history from the embedded store to the database, or the reverse.
 * The source is left unchanged. Revision IDs are preserved, so it is safe to repeat the copy or to switch back.
 */
public final class StoreMaintenance {
    /** The number of documents and revisions copied, including deleted documents. */
    public record Moved(int documents, int revisions) {}

    private StoreMaintenance() {}

    /**
     * Copies the configuration documents and their history from the embedded store to the database, in one transaction.
     * Revisions that the database already has are skipped.
     *
     * @param owner a connection whose role owns the tables
     * @throws StoreException if a document has a conflict, is invalid, or was changed in both stores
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
     * Returns the revisions of a document that are missing from the database, oldest first. Throws if the document has
     * unresolved conflicts.
     */
    private static List<Revision> missing(EmbeddedFiles files, Document document, Connection connection)
            throws SQLException, StoreException {
        Revision current = document.current();
        DocumentKey key = current.key();
        if (!document.conflicts().isEmpty()) {
            throw new StoreException(
                    StoreException.Kind.CHANGED,
                    key + " has a conflict; resolve it at /api/v1/config/" + key + "/conflicts first");
        }
        List<Revision> there = ChangeLog.history(connection, key, EmbeddedFiles.MAX_REMEMBERED);
        if (there.isEmpty()) {
            return files.revisions(key);
        }
        Revision latest = there.get(0);
        if (files.knows(key, latest.id())) {
            return files.revisions(key).stream()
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

    private static void append(Connection owner, Revision revision) throws SQLException {
        try (PreparedStatement insert = ChangeLog.prepare(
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
        try (PreparedStatement call = ChangeLog.prepare(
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
        long count = all.entries().stream().filter(entry -> !entry.deleted()).count();
        if (count > EmbeddedFiles.MAX_DOCUMENTS) {
            throw new StoreException(
                    StoreException.Kind.LIMIT,
                    "the database has " + count + " documents, but the embedded store can hold only "
                            + EmbeddedFiles.MAX_DOCUMENTS + "; delete some first");
        }
        // The embedded store may still hold documents that were deleted from the database. Process those too, so that
        // the deletions are copied.
        Set<DocumentKey> keys = new TreeSet<>(files.current().documents().keySet());
        all.entries().forEach(entry -> keys.add(entry.key()));
        int documents = 0;
        int revisions = 0;
        for (DocumentKey key : keys) {
            List<Revision> history = ChangeLog.history(connection, key, EmbeddedFiles.MAX_REMEMBERED);
            if (!history.isEmpty()) {
                merge(files, key, history);
                documents++;
                revisions += files.revisions(key).size();
            }
        }
        return new Moved(documents, revisions);
    }

    /**
     * Copies a document's revisions from the database into the embedded store.
     *
     * <p>The copies may get different IDs. An ID is a hash of the content, and the database may have reformatted the
     * JSON.
     */
    private static void merge(EmbeddedFiles files, DocumentKey key, List<Revision> newestFirst) throws IOException {
        List<Revision> history = new ArrayList<>(newestFirst);
        Collections.reverse(history);
        Map<String, String> newIds = new HashMap<>();
        List<Revision> revisions = new ArrayList<>();
        List<String> replaced = new ArrayList<>();
        // The local files may end at revision 5, while the database has deleted everything before revision 10. Mark the
        // local revisions as superseded, so that the gap is not mistaken for an edit conflict.
        Revision oldest = history.get(0);
        for (Revision before : files.revisions(key)) {
            if (before.number() < oldest.number() && !before.time().isAfter(oldest.time())) {
                replaced.add(before.id());
            }
        }
        for (Revision written : history) {
            List<String> parents = written.parents().stream()
                    .map(id -> newIds.getOrDefault(id, id))
                    .toList();
            replaced.addAll(parents);
            // Copy from the database only the revisions that the embedded store does not have yet.
            ChangeLog.compact(written)
                    .filter(old -> !files.knows(key, old.id()))
                    .ifPresent(old -> {
                        Revision revision = new Revision(
                                        "",
                                        key,
                                        old.number(),
                                        parents,
                                        old.content(),
                                        old.author(),
                                        old.time(),
                                        old.comment())
                                .withId();
                        newIds.put(old.id(), revision.id());
                        revisions.add(revision);
                    });
        }
        files.merge(key, revisions, replaced);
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
        try (PreparedStatement delete = ChangeLog.prepare(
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
