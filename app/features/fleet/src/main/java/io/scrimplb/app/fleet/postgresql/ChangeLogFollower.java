package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.ReconnectingConnection;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.Backoff;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the database for configuration changes. Thread-safe.
 *
 * <p>One thread waits for PostgreSQL notifications on a dedicated connection. A second thread reads the changes and
 * tests whether notifications work. {@link PollSchedule} controls the timing.
 */
final class ChangeLogFollower {
    private static final String CHANGES = "scrimp_changes";
    private static final Backoff RECONNECT = Backoff.ofMillis(250, 4_000);
    private static final Logger log = LoggerFactory.getLogger(ChangeLogFollower.class);

    /** Reads the change log, and calls {@link #readFailed} after any failure. */
    @FunctionalInterface
    interface Reader {
        void read() throws SQLException;
    }

    private final Database database;
    private final ReconnectingConnection connection;
    private final Reader reader;
    /**
     * The PostgreSQL channel for testing whether notifications work. Each process has its own test channel, to avoid
     * waking other processes.
     */
    private final String probes = "scrimp_probe_" + UUID.randomUUID().toString().replace("-", "");

    private final Worker poller = Worker.named("database");
    private final Worker listener = Worker.named("database-listen");

    // Guarded by this.
    private final PollSchedule schedule;
    private Worker.Scheduled next = Worker.Scheduled.NONE;

    /**
     * Counts the attempts to open the notification connection. A higher count means a longer backoff. Receiving a
     * notification resets the count. Accessed only on the listener thread.
     */
    private int attempts = 1;

    private volatile @Nullable Connection listening;
    private volatile boolean closed;

    ChangeLogFollower(StoreConfig config, Database database, ReconnectingConnection connection, Reader reader) {
        this.database = database;
        this.connection = connection;
        this.reader = reader;
        this.schedule = new PollSchedule(
                config.pullInterval().toMillis(),
                config.probeInterval().toMillis(),
                database.timeout().toMillis(),
                millis());
    }

    static long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    void start() {
        scheduleStep();
        listener.repeat(Duration.ZERO, () -> RECONNECT.after(attempts), this::listen);
    }

    /** Schedules an immediate read of the change log. Does not block. */
    void readSoon() {
        update(schedule::changed);
    }

    /** Schedules a delayed retry after a failed read. Does not block. */
    void readFailed() {
        update(schedule::readFailed);
    }

    /** Returns whether notification delivery is known to be broken. */
    synchronized boolean isPushBroken() {
        return schedule.isBroken();
    }

    private synchronized void update(LongConsumer event) {
        event.accept(millis());
        scheduleStep();
    }

    private synchronized void scheduleStep() {
        next.cancel();
        next = poller.after(Duration.ofMillis(schedule.dueAt()).minusMillis(millis()), this::step);
    }

    private synchronized PollSchedule.Step dueStep() {
        return schedule.takeDueStep(millis());
    }

    private void step() {
        try {
            switch (dueStep()) {
                case READ -> reader.read();
                case PROBE -> probe();
                case LISTEN_AGAIN -> Database.abort(listening);
                case WAIT -> {}
            }
        } catch (SQLException e) {
            log.debug("cannot read the change log: {}", Database.reason(e));
        } finally {
            scheduleStep();
        }
    }

    private void probe() {
        try {
            connection.repeatable(open -> {
                try (PreparedStatement notify = Database.prepare(open, "SELECT pg_notify(?, '')", probes)) {
                    return notify.execute();
                }
            });
            update(schedule::probeSent);
        } catch (SQLException | RuntimeException | Error e) {
            log.debug("cannot send the test notification: {}", e.toString());
            update(schedule::pushFailed);
            Database.abort(listening);
        }
    }

    /** Listens for notifications, blocking until the connection is lost. */
    private void listen() {
        try {
            Connection opened = connect();
            listening = opened;
            try (Statement statement = opened.createStatement()) {
                statement.execute("LISTEN " + CHANGES + "; LISTEN " + probes);
            }
            update(schedule::startedListening);
            while (!closed) {
                // Wait without a timeout. The polling thread regularly sends test notifications. If they stop arriving,
                // it aborts this connection, which ends the wait.
                for (PGNotification notification :
                        opened.unwrap(PGConnection.class).getNotifications(0)) {
                    attempts = 0;
                    update(notification.getName().equals(probes) ? schedule::probeReceived : schedule::changed);
                }
            }
        } catch (SQLException | RuntimeException | Error e) {
            log.debug("no longer listening to the database: {}", e.toString());
        } finally {
            Database.abort(listening);
        }
        attempts++;
        update(schedule::pushFailed);
    }

    private Connection connect() throws SQLException {
        try {
            return database.open("listen");
        } catch (SQLException e) {
            // The database may be down. Read the change log now, so that a failed read reveals the outage without
            // waiting for the next scheduled poll.
            readSoon();
            throw e;
        }
    }

    /** Stops both threads without waiting for them. */
    synchronized void close() {
        closed = true;
        poller.close();
        listener.close();
        Database.abort(listening);
    }
}
