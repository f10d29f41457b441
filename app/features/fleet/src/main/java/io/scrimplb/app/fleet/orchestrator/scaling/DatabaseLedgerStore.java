package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.fleet.database.ReconnectingConnection;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.Json;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Stores the ledger (the list of provisioned machines) in a PostgreSQL row. Thread-safe.
 *
 * <p>The row also holds the master orchestrator's lease. A write succeeds only if the writer holds the lease and has
 * read the latest ledger. This locks out a former master, even if its clock is wrong.
 */
final class DatabaseLedgerStore implements LedgerStore, AutoCloseable {
    private static final int SCHEMA_VERSION = 2;
    private static final long LEASE_MILLIS = 2_000;

    private static final String RENEW = """
            INSERT INTO scrimp.orchestrator AS o (cluster, term, holder, expires)
            VALUES (?, 1, ?, clock_timestamp() + ? * interval '1 millisecond')
            ON CONFLICT (cluster) DO UPDATE
            SET term = o.term + (o.holder <> excluded.holder)::int, holder = excluded.holder, expires = excluded.expires
            WHERE o.holder = excluded.holder OR o.expires < clock_timestamp()
            RETURNING term, serial, ledger""";

    private static final String WRITE = """
            UPDATE scrimp.orchestrator SET ledger = ?::jsonb, serial = serial + 1
            WHERE cluster = ? AND holder = ? AND term = ? AND serial = ?""";

    private final ReconnectingConnection connection;
    private final String cluster;
    private final String self;
    private boolean checked;

    // Guarded by this.
    private Optional<Ledger> read = Optional.empty();
    private Optional<Ledger> proposed = Optional.empty();
    private Optional<Problem> obstacle = Optional.empty();
    private long askedNanos;

    /** @param self id of this member */
    DatabaseLedgerStore(StoreConfig.Login login, String cluster, String self) {
        this.connection = new ReconnectingConnection(new Database(login), "lease");
        this.cluster = cluster;
        this.self = self;
    }

    /**
     * Saves any pending ledger update, then acquires or renews the database lease. Only the lease holder may add and
     * remove machines. This method blocks. Call it at each heartbeat, always from the same thread.
     *
     * @param master whether this orchestrator is the master. If false, the database is not contacted
     */
    void renew(boolean master) {
        Optional<Ledger> writing;
        synchronized (this) {
            writing = proposed;
        }
        long asked = System.nanoTime();
        Optional<Ledger> found = Optional.empty();
        Optional<Problem> why = Optional.empty();
        try {
            if (master) {
                found = connection.repeatable(open -> exchange(open, writing));
                why = found.isPresent() ? why : Optional.of(FleetProblem.LEDGER_LEASE_TAKEN.of());
            }
        } catch (SQLException e) {
            checked = false;
            why = Optional.of(FleetProblem.LEDGER_DATABASE_FAILED.of(arg("error", Database.reason(e))));
        }
        synchronized (this) {
            read = found;
            obstacle = why;
            askedNanos = asked;
            if (writing.isPresent()) {
                proposed = Optional.empty();
            }
        }
    }

    private Optional<Ledger> exchange(Connection open, Optional<Ledger> writing) throws SQLException {
        if (!checked) {
            Migrations.require(open, SCHEMA_VERSION);
            checked = true;
        }
        if (writing.isPresent()) {
            Ledger.Version version = writing.get().version();
            try (PreparedStatement write = Database.prepare(
                    open, WRITE, Json.text(writing.get()), cluster, self, version.term(), version.serial() - 1)) {
                write.executeUpdate();
            }
        }
        try (PreparedStatement renew = Database.prepare(open, RENEW, cluster, self, LEASE_MILLIS);
                ResultSet row = renew.executeQuery()) {
            return row.next() ? Optional.of(ledger(row)) : Optional.empty();
        }
    }

    private Ledger ledger(ResultSet row) throws SQLException {
        try {
            Ledger content = Json.read(row.getString("ledger"), Ledger.class);
            Ledger.Version version = new Ledger.Version(row.getLong("term"), row.getLong("serial"));
            return new Ledger(version, content.machines(), content.failures(), content.balancers());
        } catch (IllegalArgumentException e) {
            throw new SQLException("the ledger in scrimp.orchestrator is damaged: " + e.getMessage(), e);
        }
    }

    private boolean isFresh() {
        return System.nanoTime() - askedNanos < TimeUnit.MILLISECONDS.toNanos(LEASE_MILLIS);
    }

    @Override
    public synchronized Optional<Ledger> held() {
        return proposed.isEmpty() && isFresh() ? read : Optional.empty();
    }

    @Override
    public synchronized void propose(Ledger next) {
        proposed = Optional.of(next);
    }

    @Override
    public synchronized Optional<Problem> obstacle() {
        return obstacle.isPresent() || isFresh() ? obstacle : Optional.of(FleetProblem.LEDGER_DATABASE_SLOW.of());
    }

    @Override
    public void close() {
        connection.close();
    }
}
