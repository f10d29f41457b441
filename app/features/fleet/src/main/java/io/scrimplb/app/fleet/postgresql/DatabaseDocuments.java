package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.ReconnectingConnection;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.StoreException.Kind;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Keeps an up-to-date copy of the database's configuration documents in memory, and writes edits to the database.
 * Thread-safe.
 */
final class DatabaseDocuments {
    /**
     * The API lists a document's current revision and up to 100 earlier ones.
     */
    static final int MAX_HISTORY = 101;

    /** Maximum number of errors listed when an edit is rejected. */
    private static final int MAX_PROBLEMS = 20;

    /** Maximum number of attempts to save an edit whose document is being changed concurrently. */
    private static final int MAX_TRIES = 5;

    private final ChangeLog log;
    private final ReconnectingConnection connection;
    private final ChangeLogFollower follower;
    private final Duration lockWait;
    private final Path copy;
    private final Runnable changed;
    private volatile Mirror mirror = Mirror.EMPTY;
    private final CountDownLatch tried = new CountDownLatch(1);

    private volatile Optional<String> failure = Optional.of("it has not responded yet");
    private volatile long lastRead = Long.MIN_VALUE;

    /**
     * @param copy the path of the on-disk copy of the documents; used only in error messages
     * @param changed called on any thread when a database read has changed the documents; must not block
     */
    DatabaseDocuments(StoreConfig config, Database database, ChangeLog log, Path copy, Runnable changed) {
        this.log = log;
        this.copy = copy;
        this.changed = changed;

        this.connection = new ReconnectingConnection(database, "store");
        this.follower = new ChangeLogFollower(config, database, connection, this::read);
        // Make the database's lock timeout shorter than the socket timeout. After a lock timeout, it is certain that
        // nothing was written; after a socket timeout, the outcome is unknown.
        this.lockWait = database.timeout().multipliedBy(3).dividedBy(5);
    }

    /**
     * Starts watching the database for changes, and waits for the first read to succeed or fail.
     *
     * @param saved the documents to use until the database responds
     * @param limit the maximum time to wait
     */
    void start(Mirror saved, Duration limit) {
        mirror = saved;
        follower.start();
        try {
            var unused = tried.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    Mirror mirror() {
        return mirror;
    }

    /** Returns the error from the last read, or empty if it succeeded. */
    Optional<String> failure() {
        return failure;
    }

    boolean isPushBroken() {
        return follower.isPushBroken();
    }

    /** Returns when the last successful read began, on the clock of {@link ChangeLogFollower#millis}. */
    long lastRead() {
        return lastRead;
    }

    void readSoon() {
        follower.readSoon();
    }

    private Mirror read() throws SQLException {
        try {
            return connection.repeatable(this::read);
        } catch (SQLException e) {
            failure = Optional.of(Database.reason(e));
            follower.readFailed();
            throw e;
        } catch (RuntimeException | Error e) {
            // Record unexpected errors too. Otherwise, the status would still say that changes are arriving from the
            // database.
            failure = Optional.of("reading it failed with " + e.getClass().getSimpleName() + "; see the log");
            follower.readFailed();
            throw e;
        } finally {
            tried.countDown();
        }
    }

    /**
     * Updates the in-memory copy of the documents from the database. Calls never overlap, because each needs the single
     * database connection.
     */
    private Mirror read(Connection open) throws SQLException {
        long began = ChangeLogFollower.millis();
        Mirror known = mirror();
        // After a restart, give rejected documents another chance by rereading everything. An upgraded Scrimp may now
        // accept them.
        boolean judgeAgain = lastRead == Long.MIN_VALUE && !known.refusals().isEmpty();
        Mirror base = judgeAgain ? Mirror.EMPTY : known;
        Mirror read = failure.isPresent() ? log.readFirst(open, base) : log.read(open, base);
        if (known.isUnknownTo(read)) {
            // The database contains none of the documents that this load balancer knows. Treat that as an error,
            // because a wrong URL or a lost database is more likely than a deliberate removal of everything.
            throw new SQLException(
                    "it has none of the documents that this load balancer knows, so it seems to have lost its"
                            + " data; restore it, or to accept the loss, stop all load balancers and delete " + copy);
        }

        mirror = read;
        lastRead = began;
        failure = Optional.empty();
        if (!read.equals(known)) {
            changed.run();
        }
        return read;
    }

    /**
     * Validates and commits an edit, and returns the resulting change. If the edit has no effect, returns the
     * document's most recent change instead.
     */
    ChangeLog.Change save(Edit edit) throws StoreException {
        for (int tries = 0; tries < MAX_TRIES; tries++) {
            Mirror seen;
            try {
                seen = read();
            } catch (SQLException e) {
                throw unavailable(e);
            }
            Optional<String> content = check(edit, seen);
            Optional<ChangeLog.Change> saved =
                    write(edit, content, edit.expected().isPresent() ? seen.serial() : Long.MAX_VALUE);
            if (saved.isPresent()) {
                try {
                    read();
                } catch (SQLException e) {
                    // The change is saved anyway. The failed read is reported in the status, and retried.
                }
                return saved.get();
            }
        }
        throw new StoreException(Kind.CHANGED, edit.key() + " is being changed concurrently; retry your change");
    }

    private Optional<String> check(Edit edit, Mirror seen) throws StoreException {
        Optional<Mirror.Entry> entry = seen.entry(edit.key());
        Optional<String> content = edit.checkedContent(entry.flatMap(Mirror.Entry::inForce));

        if (entry.isEmpty() && content.isEmpty()) {
            throw new StoreException(Kind.CHANGED, "there is no document " + edit.key());
        }
        List<String> problems = log.problems(Revision.of(edit.key(), List.of(), content, "", Instant.EPOCH, ""));
        if (!problems.isEmpty()) {
            throw new StoreException(
                    Kind.INVALID, String.join("\n", problems.subList(0, Math.min(problems.size(), MAX_PROBLEMS))));
        }
        return content;
    }

    private Optional<ChangeLog.Change> write(Edit edit, Optional<String> content, long seen) throws StoreException {
        try {
            return connection.once(open -> ChangeLog.save(open, edit, content, seen, lockWait));
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            if (ReconnectingConnection.isLost(e)) {
                throw new StoreException(
                        Kind.UNKNOWN,
                        "it is not known whether " + edit.key()
                                + " was changed, because the database connection was lost (" + Database.reason(e)
                                + "); read the document again to check");
            } else if (state.equals("55P03")) {
                throw new StoreException(
                        Kind.UNAVAILABLE,
                        "the change was not saved, because an open transaction in the database has"
                                + " changed scrimp.documents; commit or roll back that transaction, then retry your"
                                + " change");
            } else if (state.startsWith("54")) {
                throw new StoreException(Kind.LIMIT, Database.reason(e));
            } else if (state.startsWith("22")) {
                throw new StoreException(Kind.INVALID, "the database rejected the change: " + Database.reason(e));
            }
            throw unavailable(e);
        }
    }

    private static StoreException unavailable(SQLException cause) {
        return new StoreException(
                Kind.UNAVAILABLE,
                "the change was not saved, because this load balancer cannot use the database ("
                        + Database.reason(cause) + "); retry later, or on another load balancer");
    }

    /**
     * Returns a document's revisions, newest first. Returns only the active revision if the database is unavailable.
     */
    List<Revision> history(DocumentKey key) {
        if (failure.isEmpty()) {
            try {
                return connection.repeatable(open -> ChangeLog.history(open, key, MAX_HISTORY)).stream()
                        .flatMap(revision -> ChangeLog.compact(revision).stream())
                        .toList();
            } catch (SQLException e) {
                // Trigger a read, which will report the failure.
                follower.readSoon();
            }
        }
        return mirror().entry(key).flatMap(Mirror.Entry::inForce).stream().toList();
    }

    void close() {
        follower.close();
        connection.close();
    }
}
