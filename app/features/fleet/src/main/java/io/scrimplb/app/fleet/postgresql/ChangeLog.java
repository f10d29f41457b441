package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.UntrustedText;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the {@code scrimp.changes} table. Each row is validated here, because users can write documents
 * directly to the database and bypass the load balancers' checks. After an exception, the connection may be in a
 * transaction and must be closed. Thread-safe.
 */
final class ChangeLog {
    /** The minimum schema version that this class requires. */
    static final int SCHEMA_VERSION = 1;

    private static final int MAX_REASON_CHARS = 300;
    private static final String OF_DOCUMENT =
            "SELECT * FROM scrimp.changes WHERE kind = ? AND name = ? ORDER BY number DESC, serial DESC";
    private static final Logger log = LoggerFactory.getLogger(ChangeLog.class);

    /**
     * A row of the change log.
     *
     * @param revision the revision with its content as written, which may be invalid
     */
    record Change(long serial, Revision revision) {}

    private final ConfigurationRules rules;

    /** @param rules used to validate each document in isolation */
    ChangeLog(ConfigurationRules rules) {
        this.rules = rules;
    }

    /**
     * Returns an up-to-date snapshot of the configuration documents.
     *
     * <p>Normally, only new changes are read. If the database has lost changes, for example in a failover, everything
     * is reread.
     *
     * @param known the previous snapshot
     * @return the same snapshot if nothing has changed
     */
    Mirror read(Connection connection, Mirror known) throws SQLException {
        // Usually nothing has changed, in which case this one query saves us the transaction below.
        if (position(connection, Long.MAX_VALUE).equals(known.position())) {
            return known;
        }
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            // Run all queries on one snapshot, so that each writer's transaction is seen atomically.
            statement.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY");
        }
        Mirror.Position end = position(connection, Long.MAX_VALUE);
        Mirror read = known;
        if (!end.equals(known.position())) {
            boolean continues = position(connection, known.serial()).equals(known.position());
            read = readAfter(connection, continues ? known : Mirror.EMPTY, end);
            if (!continues && end.serial() > 0) {
                log.warn(
                        "reloaded the whole shared configuration, because the database no longer has change {},"
                                + " the last one read from it; this can follow a failover, a restore or 'scrimp config store"
                                + " prune'",
                        known.serial());
            }
        }
        connection.commit();
        connection.setAutoCommit(true);
        return read;
    }

    /** Checks the database's schema version and then calls {@link #read}. */
    Mirror readFirst(Connection connection, Mirror known) throws SQLException {
        Migrations.require(connection, SCHEMA_VERSION);
        return read(connection, known);
    }

    /** Returns the position of the last change whose serial is at most {@code upTo}. */
    static Mirror.Position position(Connection connection, long upTo) throws SQLException {
        try (PreparedStatement query = Database.prepare(
                        connection,
                        "SELECT serial, revision FROM scrimp.changes WHERE serial <= ? ORDER BY serial DESC LIMIT 1",
                        upTo);
                ResultSet row = query.executeQuery()) {
            return row.next() ? new Mirror.Position(row.getLong(1), row.getString(2)) : Mirror.Position.START;
        }
    }

    private Mirror readAfter(Connection connection, Mirror base, Mirror.Position end) throws SQLException {
        Mirror.Builder next = base.next();
        try (PreparedStatement query = Database.prepare(
                        connection,
                        "SELECT * FROM scrimp.changes c WHERE serial > ? AND serial = (SELECT serial FROM scrimp.changes"
                                + " WHERE kind = c.kind AND name = c.name ORDER BY number DESC, serial DESC LIMIT 1)"
                                + " ORDER BY serial",
                        base.serial());
                ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                next.put(entry(connection, change(rows)));
            }
        } catch (IllegalArgumentException e) {
            throw new SQLException(e.getMessage(), e);
        }
        return next.build(end);
    }

    private Mirror.Entry entry(Connection connection, Change latest) throws SQLException {
        Revision revision = latest.revision();
        List<String> problems = problems(revision);
        if (problems.isEmpty()) {
            return new Mirror.Entry(revision.key(), latest.serial(), compact(revision), Optional.empty());
        }
        Optional<Revision> valid = lastValid(connection, revision.key());
        String reason = problems.get(0);
        String refusal = "the change of " + revision.key() + " by " + revision.author() + " at " + revision.time()
                + " is not valid, so "
                + (valid.flatMap(Revision::content).isPresent()
                        ? "the previous revision stays in effect"
                        : "it has no effect")
                + ": " + reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
        return new Mirror.Entry(revision.key(), latest.serial(), valid, Optional.of(UntrustedText.printable(refusal)));
    }

    private Optional<Revision> lastValid(Connection connection, DocumentKey key) throws SQLException {
        try (PreparedStatement query = Database.prepare(connection, OF_DOCUMENT, key.kind(), key.name());
                ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                Revision revision = change(rows).revision();
                if (problems(revision).isEmpty()) {
                    return compact(revision);
                }
            }
            return Optional.empty();
        }
    }

    /** Validates a revision and returns one line for each error. */
    List<String> problems(Revision revision) {
        if (revision.content().isEmpty()) {
            return List.of();
        }
        try {
            DocumentContent.compact(revision.content().get());
            return rules.problems(Configuration.EMPTY.with(revision));
        } catch (IllegalArgumentException e) {
            return List.of(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            return List.of("it cannot be checked, because of an internal error; please report this: " + e);
        }
    }

    /**
     * Returns a copy of {@code revision} with the whitespace removed from its JSON content, or empty if the content
     * cannot be parsed.
     */
    static Optional<Revision> compact(Revision revision) {
        try {
            return Optional.of(new Revision(
                    revision.id(),
                    revision.key(),
                    revision.number(),
                    revision.parents(),
                    revision.content().map(DocumentContent::compact),
                    revision.author(),
                    revision.time(),
                    revision.comment()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the latest revisions of a document exactly as they were written, newest first. */
    static List<Revision> history(Connection connection, DocumentKey key, int limit) throws SQLException {
        List<Revision> revisions = new ArrayList<>();
        try (PreparedStatement query =
                        Database.prepare(connection, OF_DOCUMENT + " LIMIT ?", key.kind(), key.name(), limit);
                ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                revisions.add(change(rows).revision());
            }
        }
        return revisions;
    }

    /**
     * Writes an edit of a configuration document to the database, and commits it.
     *
     * @param content the new content, without whitespace
     * @param seen the serial number of the last change that the caller has read. If someone has changed the document
     *     since then, nothing is written
     * @param lockWait how long to wait for other writers
     * @return the document's latest change, or empty if the document was changed after {@code seen}
     */
    static Optional<Change> save(
            Connection connection, Edit edit, Optional<String> content, long seen, Duration lockWait)
            throws SQLException {
        // This transaction locks out all other writers. Send it in one round trip, so that a hang in this process
        // cannot leave the lock held.
        try (PreparedStatement call = Database.prepare(
                connection,
                "SELECT set_config('lock_timeout', ?, true); SELECT * FROM scrimp.save(?, ?, nullif(?, ''), ?, ?, ?)",
                Long.toString(lockWait.toMillis()),
                edit.key().kind(),
                edit.key().name(),
                content.orElse(""),
                edit.author(),
                edit.comment(),
                seen)) {
            call.execute();
            call.getMoreResults();
            try (ResultSet row = call.getResultSet()) {
                return row.next() ? Optional.of(change(row)) : Optional.empty();
            }
        }
    }

    private static Change change(ResultSet row) throws SQLException {
        return new Change(
                row.getLong("serial"),
                new Revision(
                        row.getString("revision"),
                        new DocumentKey(row.getString("kind"), row.getString("name")),
                        row.getLong("number"),
                        List.of((String[]) row.getArray("parents").getArray()),
                        Optional.ofNullable(row.getString("content")),
                        row.getString("author"),
                        row.getTimestamp("changed_at").toInstant(),
                        row.getString("comment")));
    }
}
