package io.scrimplb.app.fleet.database;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.model.schema.QuotedText;
import java.net.SocketTimeoutException;
import java.sql.Connection;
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

    /** Kept, or its level would be forgotten. */
    private static final Logger DRIVER_LOG = Logger.getLogger("org.postgresql");

    static {
        // It writes past our log, at every attempt to connect, what the exception says too.
        DRIVER_LOG.setLevel(Level.OFF);
    }

    private final StoreConfig.Login login;

    public Database(StoreConfig.Login login) {
        this.login = login;
    }

    /** How long connecting and each answer may take. */
    public Duration timeout() {
        return login.timeout();
    }

    /**
     * Opens a connection in auto-commit mode. Blocks for up to {@link #timeout} for each host. A server that stops answering
     * makes the connection fail after that time.
     *
     * @param purpose one word, which {@code pg_stat_activity} shows after {@code scrimp-}
     */
    public Connection open(String purpose) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", login.user());
        login.password().ifPresent(password -> properties.setProperty("password", password));
        properties.setProperty("ApplicationName", "scrimp-" + purpose);
        // Sends the name with the login, which saves a round trip.
        properties.setProperty("assumeMinServerVersion", "13");
        String seconds = Long.toString(timeout().plusMillis(999).toSeconds());
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("socketTimeout", seconds);
        properties.setProperty("tcpKeepAlive", "true");
        // A standby has no notifications. After a failover, what the driver remembers about the hosts is wrong.
        properties.setProperty("targetServerType", "primary");
        properties.setProperty("hostRecheckSeconds", "0");
        // Details quote rows, and documents can contain secrets.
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

    /** Whether the server did not answer in time. */
    static boolean isTimeout(SQLException failure) {
        return failure.getCause() instanceof SocketTimeoutException;
    }

    /** What went wrong, in one short line that is safe for a log. */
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
        return QuotedText.printable(line.substring(0, Math.min(line.length(), MAX_ERROR_CHARS)));
    }
}
