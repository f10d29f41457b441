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
 * Makes and upgrades the schema {@code scrimp}.
 *
 * <p>To add a migration, put a script beside the others, append its name to {@link #SCRIPTS}, and add what load balancers may do
 * to {@code grants.sql}. Its version is its place in the list, from 1. Never change a released script, and only add to the schema:
 * older load balancers go on using it during an upgrade.
 */
public final class Migrations {
    private static final List<String> SCRIPTS =
            List.of("001-configuration.sql", "002-orchestrator.sql", "003-qualified-names.sql");

    /** The version of the schema that this program makes. */
    public static final int LATEST = SCRIPTS.size();

    private Migrations() {}

    /**
     * Applies the missing migrations and the grants in one transaction. Several processes may do so at the same time.
     *
     * @param owner a connection of a role that may create a schema, or owns it. Close it after a failure
     * @param role the role of the load balancers
     * @return the version before; 0 if there was no schema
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

    /** @throws SQLException with advice if the schema is missing, or older than this version */
    public static void require(Connection connection, int version) throws SQLException {
        int found = version(connection);
        if (found < version) {
            throw new SQLException((found == 0 ? "it has no tables yet" : "its tables are from an older version")
                    + "; run 'scrimp store migrate'");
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
