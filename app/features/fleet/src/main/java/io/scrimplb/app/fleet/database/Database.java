package io.scrimplb.app.fleet.database;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.io.UntrustedText;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.slf4j.LoggerFactory;

/** Opens connections to the primary server of a database. Immutable. */
public final class Database {
    private static final int MAX_ERROR_CHARS = 300;

    /** Number of rows fetched into memory at a time. */
    private static final int FETCH_ROWS = 200;

    /**
     * Keeps the JDBC driver's logger alive. If it were garbage collected, it would be recreated with the default log
     * level.
     */
    private static final Logger driverLog = Logger.getLogger("org.postgresql");

    static {
        // Turn off the driver's own logging. It bypasses our log, and only repeats errors that we also receive as
        // exceptions.
        driverLog.setLevel(Level.OFF);
    }

    private final StoreConfig.Login login;

    public Database(StoreConfig.Login login) {
        this.login = login;
    }

    /** Returns the timeout for connecting and for each response. */
    public Duration timeout() {
        return login.timeout();
    }

    /**
     * Opens a connection in auto-commit mode. The configured {@link #timeout} applies to each host that is tried, and
     * later to each response.
     *
     * @param purpose a one-word label. The connection appears in {@code pg_stat_activity} as {@code scrimp-PURPOSE}
     */
    public Connection open(String purpose) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", login.user());
        login.password().ifPresent(password -> properties.setProperty("password", password));
        properties.setProperty("ApplicationName", "scrimp-" + purpose);
        // Saves a round trip by letting the driver send the application name during login.
        properties.setProperty("assumeMinServerVersion", "13");
        String seconds = Long.toString(timeout().plusMillis(999).toSeconds());
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("socketTimeout", seconds);
        properties.setProperty("tcpKeepAlive", "true");
        // Connect only to the primary, because a standby delivers no notifications. Do not cache host roles, which
        // change on failover.
        properties.setProperty("targetServerType", "primary");
        properties.setProperty("hostRecheckSeconds", "0");
        // Keep the server's error details out of exception messages. They can quote table rows, which may contain
        // secrets.
        properties.setProperty("logServerErrorDetail", "false");
        Connection connection = new Driver().connect(login.url(), properties);
        if (connection == null) {
            throw new SQLException("the store's url is not a PostgreSQL URL");
        }
        return connection;
    }

    /** Closes a connection without waiting for the server. A thread that waits for an answer on it gets an exception. */
    public static void abort(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.abort(Runnable::run);
            }
        } catch (SQLException e) {
            LoggerFactory.getLogger(Database.class).debug("cannot close a connection: {}", reason(e));
        }
    }

    /** Returns whether the failure is a socket timeout. */
    static boolean isTimeout(SQLException failure) {
        return failure.getCause() instanceof SocketTimeoutException;
    }

    /** Returns a short, single-line description of the failure that is safe to log. */
    public static String reason(SQLException failure) {
        if (isTimeout(failure)) {
            return "it does not respond";
        }
        String line = String.valueOf(failure.getMessage())
                .lines()
                .findFirst()
                .orElse("")
                .replaceFirst("^(ERROR|FATAL): ", "")
                .replaceFirst("\\.( Check that .*)?$", "");
        return UntrustedText.printable(line.substring(0, Math.min(line.length(), MAX_ERROR_CHARS)));
    }

    public static PreparedStatement prepare(Connection connection, String sql, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        statement.setFetchSize(FETCH_ROWS);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
