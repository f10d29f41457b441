package io.scrimplb.app.fleet.postgresql;

/**
 * Decides when to read the database's change log and when to send a probe, which is a test notification. Notifications
 * count as working only after a probe sent on the query connection has arrived on the listening connection. Uses no
 * thread or clock; times are monotonic milliseconds. Not thread-safe.
 */
final class PollSchedule {
    /** Retry delay after a failed read. */
    static final long RETRY_MILLIS = 2_000;

    private static final long NEVER = Long.MAX_VALUE;

    /** What to do next. */
    enum Step {
        READ,
        PROBE,
        /** The probe was not received: replace the listening connection. */
        LISTEN_AGAIN,
        WAIT
    }

    private final long pullMillis;
    private final long probeMillis;
    private final long timeoutMillis;

    private boolean pushes;
    /**
     * Whether the last attempt to listen for database notifications failed. False at startup, when it is not yet known
     * whether notifications work.
     */
    private boolean broken;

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
        return broken;
    }

    /** Returns the step that is due and marks it as started. */
    Step next(long now) {
        if (now >= probeDeadline) {
            pushFailed(now);
            return Step.LISTEN_AGAIN;
        }
        // Send a due test notification before any read. Otherwise, a steady stream of changes could postpone the test
        // forever.
        if (now >= probeAt) {
            probeAt = NEVER;
            probing = true;
            return Step.PROBE;
        }
        if (now >= readAt) {
            readAt = pushes ? NEVER : now + pullMillis;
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

    /** Called when a new connection has started listening. Schedules an immediate probe. */
    void listening(long now) {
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
        if (!pushes) {
            // Catch up on changes made while notifications were not working.
            changed(now);
        }
        pushes = true;
        broken = false;
    }

    /** Called when the listening connection has failed or a probe could not be sent. */
    void pushFailed(long now) {
        if (pushes) {
            // Notifications have just stopped working. Read immediately to find out whether the whole database is down.
            changed(now);
        }
        pushes = false;
        broken = true;
        probing = false;
        probeAt = NEVER;
        probeDeadline = NEVER;
    }
}
