package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.core.store.StoreException.Kind;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.ReconnectingConnection;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** The documents of the database as this load balancer knows them: keeps the mirror up to date, and saves edits. Thread-safe. */
final class DatabaseDocuments implements PeerExchange.Store {
    /** Revisions of a document that the API shows: the current one and 100 more, as with the embedded store. */
    static final int MAX_HISTORY = 101;

    /** Problems that the refusal of an edit names. */
    private static final int MAX_PROBLEMS = 20;

    /** How often an edit is checked again because its document was changed in the meantime. */
    private static final int MAX_TRIES = 5;

    private final ChangeLog log;
    private final ReconnectingConnection connection;
    private final ChangeLogFollower follower;
    private final Duration lockWait;
    private final Path copy;
    private final Runnable changed;
    private final AtomicReference<Mirror> mirror = new AtomicReference<>(Mirror.EMPTY);
    private final CountDownLatch tried = new CountDownLatch(1);

    private volatile Optional<String> failure = Optional.of("it has not responded yet");
    private volatile long lastRead = Long.MIN_VALUE;

    /** Where the documents last did not fit into the memory. Reading them takes seconds, so only a change is a reason to try again. */
    private volatile Map<Mirror.Position, String> unfit = Map.of();

    /**
     * @param copy the file of the last good copy, for messages
     * @param changed called on any thread when the mirror has changed; must not block
     */
    DatabaseDocuments(StoreConfig config, Database database, ChangeLog log, Path copy, Runnable changed) {
        this.log = log;
        this.copy = copy;
        this.changed = changed;

        this.connection = new ReconnectingConnection(database, "store");
        this.follower = new ChangeLogFollower(config, database, connection, this::read);
        // The server gives up first, so it is known that nothing was written.
        this.lockWait = database.timeout().multipliedBy(3).dividedBy(5);
    }

    /** Starts to follow the database from a saved mirror, and waits until the first read has succeeded or failed. */
    void start(Mirror saved, Duration limit) {
        mirror.set(saved);
        follower.start();
        try {
            var unused = tried.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public Mirror mirror() {
        return Objects.requireNonNull(mirror.get());
    }

    /** Why the last read has failed; empty if it has not. */
    Optional<String> failure() {
        return failure;
    }

    /** Why the documents of the last read do not fit into the memory; empty if they do. */
    Optional<String> tooLarge() {
        return unfit.values().stream().findAny();
    }

    boolean isPushBroken() {
        return follower.isPushBroken();
    }

    @Override
    public long lastRead() {
        return lastRead;
    }

    @Override
    public void readSoon() {
        follower.readSoon();
    }

    /** The next read confirms or replaces it. */
    @Override
    public boolean adopt(Mirror other, Mirror.Position lost) {
        Mirror now = mirror.updateAndGet(
                own -> (other.serial() > own.serial() || own.position().equals(lost))
                                && !own.isUnknownTo(other)
                                && other.tooLarge().isEmpty()
                        ? other
                        : own);
        follower.readSoon();
        return other.equals(now);
    }

    private Mirror read() throws SQLException {
        try {
            return connection.repeatable(this::read);
        } catch (SQLException e) {
            failure = Optional.of(Database.reason(e));
            follower.readFailed();
            throw e;
        } catch (RuntimeException | Error e) {
            // Or the status would go on saying "push".
            failure = Optional.of("reading it failed with " + e.getClass().getSimpleName() + "; see the log");
            follower.readFailed();
            throw e;
        } finally {
            tried.countDown();
        }
    }

    /** One thread at a time, because there is one connection. */
    private Mirror read(Connection open) throws SQLException {
        long began = ChangeLogFollower.millis();
        Mirror known = mirror();
        String stillUnfit = unfit.isEmpty() ? null : unfit.get(ChangeLog.position(open, Long.MAX_VALUE));
        if (stillUnfit != null) {
            throw new SQLException(stillUnfit);
        }
        // An older version of this program may have refused what this one understands.
        boolean judgeAgain = lastRead == Long.MIN_VALUE && !known.refusals().isEmpty();
        Mirror base = judgeAgain ? Mirror.EMPTY : known;
        Mirror read = failure.isPresent() ? log.readFirst(open, base) : log.read(open, base);
        if (known.isUnknownTo(read)) {
            // More likely a wrong URL or a lost database than the wish to serve nothing.
            throw new SQLException("it has none of the documents that this load balancer knows; restore it, or stop all"
                    + " load balancers and delete " + copy);
        }
        Optional<String> tooLarge = read.equals(known) ? Optional.empty() : read.tooLarge();
        unfit = tooLarge.map(why -> Map.of(read.position(), why)).orElse(Map.of());
        if (tooLarge.isPresent()) {
            throw new SQLException(tooLarge.get());
        }
        // If another load balancer was faster, the read that it causes goes on from there.
        if (mirror.compareAndSet(known, read)) {
            lastRead = began;
        }
        failure = Optional.empty();
        if (!read.equals(known)) {
            changed.run();
        }
        return read;
    }

    /** Checks and commits an edit. Returns the latest change of its document, which is an old one if the edit changes nothing. */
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
                follower.readSoon();
                return saved.get();
            }
        }
        throw new StoreException(Kind.CHANGED, edit.key() + " is being changed concurrently; retry your change");
    }

    private Optional<String> check(Edit edit, Mirror seen) throws StoreException {
        Optional<Mirror.Entry> entry = seen.entry(edit.key());
        Optional<String> content = edit.checkedContent(entry.flatMap(Mirror.Entry::inForce));
        if (!edit.decides().isEmpty()) {
            throw new StoreException(
                    Kind.CHANGED, edit.key() + " has no conflict; conflicts cannot occur with a database store");
        }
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
                                + "); read it again to check");
            } else if (state.equals("55P03")) {
                throw new StoreException(
                        Kind.UNAVAILABLE,
                        "the change was not saved, because an open transaction in the database has changed"
                                + " scrimp.documents; commit or roll it back, then retry your change");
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

    /** The newest first. Only the revision in force if the database cannot be used. */
    List<Revision> history(DocumentKey key) {
        if (failure.isEmpty()) {
            try {
                return connection.repeatable(open -> ChangeLog.history(open, key, MAX_HISTORY)).stream()
                        .flatMap(revision -> ChangeLog.compact(revision).stream())
                        .toList();
            } catch (SQLException e) {
                // The read reports it.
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
