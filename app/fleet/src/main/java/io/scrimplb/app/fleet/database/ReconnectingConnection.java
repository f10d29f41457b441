package io.scrimplb.app.fleet.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One connection that threads use in turn. It is opened when it is first needed, and replaced after every failure, which also
 * ends an open transaction. Thread-safe; all calls but {@link #close} block.
 */
public final class ReconnectingConnection implements AutoCloseable {
    /** Uses a connection, and leaves it in auto-commit mode unless it fails. */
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

    /** Runs work that may run twice: it is repeated if the server has closed the kept connection, as after its restart. */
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

    /** Runs work at most once. If it fails and the connection {@linkplain #isLost is lost}, it may have been committed. */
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

    /** Whether the connection broke, or the server ended it (SQLSTATE 08 and 57P). */
    public static boolean isLost(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.startsWith("08") || state.startsWith("57P");
    }

    /** Ends the work in progress with an exception. Idempotent. */
    @Override
    public void close() {
        closed = true;
        Database.abort(connection);
    }
}
