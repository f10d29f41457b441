package io.scrimplb.app.fleet.postgresql;

/**
 * Decides when to read the change log and when to test the notifications. Push counts as working only after a probe has made the
 * whole way: sent on one connection, received on the other. Has no thread and no clock; times are milliseconds of a clock that only
 * goes forward. Not thread-safe.
 */
final class PollSchedule {
    /** After a read that failed. */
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
    /** Whether the last attempt to listen has failed. At the start, push neither works nor is broken. */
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

    /** The step that is due. It counts as begun. */
    Step next(long now) {
        if (now >= probeDeadline) {
            pushFailed(now);
            return Step.LISTEN_AGAIN;
        }
        // Before reading, so that a stream of changes cannot put it off.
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

    /** When the next step is due. */
    long dueAt() {
        return Math.min(readAt, Math.min(probeAt, probeDeadline));
    }

    /** The database or another load balancer says that there is a change. */
    void changed(long now) {
        readAt = Math.min(readAt, now);
    }

    void readFailed(long now) {
        readAt = Math.min(readAt, now + RETRY_MILLIS);
    }

    /** A new connection listens. */
    void listening(long now) {
        probeAt = now;
    }

    void probeSent(long now) {
        // It may have been received already.
        if (probing) {
            probeDeadline = now + timeoutMillis;
        }
    }

    void probeReceived(long now) {
        probing = false;
        probeDeadline = NEVER;
        probeAt = now + probeMillis;
        if (!pushes) {
            // Catches up with what was changed while nobody listened.
            changed(now);
        }
        pushes = true;
        broken = false;
    }

    /** The listening connection has failed, or the probe could not be sent. */
    void pushFailed(long now) {
        if (pushes) {
            // Shows at once whether the database is gone, too.
            changed(now);
        }
        pushes = false;
        broken = true;
        probing = false;
        probeAt = NEVER;
        probeDeadline = NEVER;
    }
}
