package io.scrimplb.app.fleet.database;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import org.postgresql.PGConnection;

/**
 * Creates and upgrades the {@code scrimp} schema.
 *
 * <p>To add a migration, put its script next to the existing scripts, append its name to {@link #SCRIPTS}, and add the
 * privileges that load balancers need to {@code grants.sql}. A migration's version is its 1-based position in the list.
 * Never change a released script. Older load balancers keep using the database during an upgrade, so a script may only add
 * to the schema, and must leave documents that they can read.
 */
public final class Migrations {
    private static final List<String> SCRIPTS =
            List.of("001-configuration.sql", "002-orchestrator.sql", "003-name-characters.sql", "004-address.sql");

    /** The schema version that this release creates. */
    public static final int LATEST = SCRIPTS.size();

    private Migrations() {}

    /**
     * Applies the missing migrations and the grants in one transaction. Safe to run from several processes
     * concurrently.
     *
     * @param owner a connection whose role owns the schema or may create it. It must be closed after a failure
     * @param role the database role of the load balancers
     * @return the previous schema version, or 0 if there was no schema
     */
    public static int apply(Connection owner, String role) throws SQLException {
        owner.setAutoCommit(false);
        int before;
        try (Statement statement = owner.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute("SELECT pg_advisory_xact_lock(hashtext('scrimp.migrations'))");
            before = version(owner);
            if (before == 0) {
                statement.execute("CREATE SCHEMA IF NOT EXISTS scrimp; CREATE TABLE scrimp.migrations"
                        + " (version integer PRIMARY KEY, applied_at timestamptz NOT NULL DEFAULT now())");
            }
            for (int version = before + 1; version <= LATEST; version++) {
                statement.execute(script(SCRIPTS.get(version - 1)));
                statement.execute("INSERT INTO scrimp.migrations VALUES (" + version + ")");
            }
            statement.execute(script("grants.sql")
                    .replace(":role", owner.unwrap(PGConnection.class).escapeIdentifier(role)));
        }
        owner.commit();
        owner.setAutoCommit(true);
        return before;
    }

    /**
     * @throws SQLException if the schema is missing or older than {@code version}; the message explains how to fix this
     */
    public static void require(Connection connection, int version) throws SQLException {
        int found = version(connection);
        if (found < version) {
            throw new SQLException((found == 0 ? "it has no tables yet" : "its tables are from an older version")
                    + "; run 'scrimp config store migrate'");
        }
    }

    private static int version(Connection connection) throws SQLException {
        boolean exists = number(connection, "SELECT count(to_regclass('scrimp.migrations'))") > 0;
        return exists ? number(connection, "SELECT max(version) FROM scrimp.migrations") : 0;
    }

    private static int number(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getInt(1);
        }
    }

    private static String script(String name) {
        try (InputStream in = Objects.requireNonNull(Migrations.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
