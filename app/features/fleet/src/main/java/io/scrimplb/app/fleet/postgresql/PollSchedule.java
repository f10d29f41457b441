package io.scrimplb.app.fleet.postgresql;

/**
 * Decides when to read configuration changes from the database. Reads are normally triggered by PostgreSQL
 * notifications. If notifications stop working, the database is polled.
 *
 * <p>To detect such a failure, the load balancer regularly sends itself a test notification (a <em>probe</em>) over a
 * second connection.
 *
 * <p>Uses no thread or clock; times are monotonic milliseconds. Not thread-safe.
 */
final class PollSchedule {
    /** Retry delay after a failed read. */
    static final long RETRY_MILLIS = 2_000;

    private static final long NEVER = Long.MAX_VALUE;

    /** What to do next. */
    enum Step {
        READ,
        PROBE,
        /** Reopen the connection that listens for notifications, because a test notification did not arrive in time. */
        LISTEN_AGAIN,
        WAIT
    }

    private enum Notifications {
        UNTESTED,
        WORKING,
        BROKEN
    }

    private final long pullMillis;
    private final long probeMillis;
    private final long timeoutMillis;

    private Notifications notifications = Notifications.UNTESTED;

    private long readAt;
    private long probeAt = NEVER;
    private long probeDeadline = NEVER;
    private boolean probing;

    PollSchedule(long pullMillis, long probeMillis, long timeoutMillis, long now) {
        this.pullMillis = pullMillis;
        this.probeMillis = probeMillis;
        this.timeoutMillis = timeoutMillis;
        this.readAt = now;
    }

    boolean isBroken() {
        return notifications == Notifications.BROKEN;
    }

    /** Returns the step that is due and marks it as started. */
    Step takeDueStep(long now) {
        if (now >= probeDeadline) {
            pushFailed(now);
            return Step.LISTEN_AGAIN;
        }
        // A probe tests whether database notifications still arrive. If a probe and a read are both due, probe first.
        // Every change makes a read due, so a steady stream of changes could otherwise postpone the probe forever.
        if (now >= probeAt) {
            probeAt = NEVER;
            probing = true;
            return Step.PROBE;
        }
        if (now >= readAt) {
            readAt = notifications == Notifications.WORKING ? NEVER : now + pullMillis;
            return Step.READ;
        }
        return Step.WAIT;
    }

    /** Returns the time at which the next step is due. */
    long dueAt() {
        return Math.min(readAt, Math.min(probeAt, probeDeadline));
    }

    /** Schedules an immediate read because the database or a peer has reported a change. */
    void changed(long now) {
        readAt = Math.min(readAt, now);
    }

    void readFailed(long now) {
        readAt = Math.min(readAt, now + RETRY_MILLIS);
    }

    /** Schedules an immediate test notification. Called when a new database connection has started listening. */
    void startedListening(long now) {
        probeAt = now;
    }

    void probeSent(long now) {
        // Start the timeout only if the test notification has not already arrived.
        if (probing) {
            probeDeadline = now + timeoutMillis;
        }
    }

    void probeReceived(long now) {
        probing = false;
        probeDeadline = NEVER;
        probeAt = now + probeMillis;
        if (notifications != Notifications.WORKING) {
            // Catch up on changes made while notifications were not working.
            changed(now);
        }
        notifications = Notifications.WORKING;
    }

    /**
     * Falls back to polling the database. Called when the connection that listens for notifications fails, or a test
     * notification does not get through.
     */
    void pushFailed(long now) {
        if (notifications == Notifications.WORKING) {
            // Notifications have just stopped working. Read immediately to find out whether the whole database is down.
            changed(now);
        }
        notifications = Notifications.BROKEN;
        probing = false;
        probeAt = NEVER;
        probeDeadline = NEVER;
    }
}
