package io.scrimplb.app.fleet.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A single database connection that threads use one at a time. It is opened lazily and replaced after any failure,
 * which also aborts an open transaction. Thread-safe; all methods except {@link #close} block.
 */
public final class ReconnectingConnection implements AutoCloseable {
    /** An operation on the connection. On success, it must leave the connection in auto-commit mode. */
    @FunctionalInterface
    public interface Work<T> {
        T on(Connection connection) throws SQLException;
    }

    private final Database database;
    private final String purpose;
    private final ReentrantLock turn = new ReentrantLock(true);
    private volatile @Nullable Connection connection;
    private volatile boolean closed;

    /** @param purpose see {@link Database#open} */
    public ReconnectingConnection(Database database, String purpose) {
        this.database = database;
        this.purpose = purpose;
    }

    /**
     * Runs an idempotent operation. Retries once if the cached connection turns out to be closed, for example after a
     * database restart.
     */
    public <T> T repeatable(Work<T> work) throws SQLException {
        boolean kept = connection != null;
        try {
            return once(work);
        } catch (SQLException e) {
            if (kept && isLost(e) && !Database.isTimeout(e)) {
                return once(work);
            }
            throw e;
        }
    }

    /**
     * Runs {@code work} without retrying. If the exception says that the connection {@linkplain #isLost was lost}, the
     * outcome is unknown: the database may have committed the work.
     */
    public <T> T once(Work<T> work) throws SQLException {
        awaitTurn();
        boolean done = false;
        try {
            Connection open = connection;
            if (open == null && !closed) {
                open = database.open(purpose);
                connection = open;
            }
            if (open == null || closed) {
                throw new SQLException("the process is stopping");
            }
            T result = work.on(open);
            done = true;
            return result;
        } finally {
            if (!done) {
                Database.abort(connection);
                connection = null;
            }
            turn.unlock();
        }
    }

    private void awaitTurn() throws SQLException {
        try {
            if (!turn.tryLock(2 * database.timeout().toMillis(), TimeUnit.MILLISECONDS)) {
                throw new SQLException("it does not respond");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("the process is stopping", e);
        }
    }

    /** Returns whether the connection broke or was terminated by the server (SQLSTATE 08 and 57P). */
    public static boolean isLost(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.startsWith("08") || state.startsWith("57P");
    }

    /** Closes the connection, causing any work in progress to fail. Idempotent. */
    @Override
    public void close() {
        closed = true;
        Database.abort(connection);
    }
}
