package io.scrimplb.proxy.health;

/**
 * Detects endpoints whose workers are blocked by idle keep-alive connections. Some servers, such as Python's {@code
 * HTTPServer}, accept a new connection only after the previous one has closed.
 *
 * <p>As a test, the proxy closes an idle connection while a new connection is waiting for its first response. If the
 * response then arrives, the idle connection was probably blocking a worker.
 *
 * <p>The first positive test is ignored, because it may be a coincidence. Each further one turns keep-alive off
 * temporarily, for a growing number of responses. If the endpoint ever proves that it can serve several connections at
 * once, keep-alive stays on permanently.
 *
 * <p>This class is thread-safe and takes no locks; its counts are approximate. Times are {@link System#nanoTime()}
 * values.
 */
public final class BlockedWorkerDetector {
    /** Time after which a new connection without a response counts as waiting. */
    public static final long WAIT_NANOS = 150_000_000L;

    /**
     * How long the detector remembers that a new connection is waiting for its first response. This gives every event
     * loop time to check its pool and close an idle connection that may be blocking the endpoint.
     */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long an endpoint remains suspected of having blocked workers. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    // Each time that an idle connection appears to have blocked the endpoint, keep-alive is turned off for longer: for
    // 0, 16, 256 and finally 4,096 responses.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /**
     * What the proxy has done so far to free an endpoint worker for a new connection that is waiting for its first
     * response.
     */
    private enum Relief {
        NONE,
        /**
         * Another connection to the endpoint became idle, but was left open to see whether the waiting connection gets
         * its response anyway.
         */
        POSTPONED,
        /** An idle connection to the endpoint was closed, to free a worker for the waiting connection. */
        GRANTED
    }

    // These times are 0 until the event first happens.
    private volatile long waitingNanos;
    private volatile long suspectedNanos;
    private volatile long newConnectionServedNanos;

    private volatile Relief relief = Relief.NONE;
    private volatile boolean concurrent;
    private volatile boolean checkTimedOut;
    private volatile int remainingCloses;
    private volatile int nextPenalty;

    /** Records that a new connection is still waiting for its response. */
    public void waiting(long nowNanos) {
        waitingNanos = nowNanos;
        checkTimedOut = false;
    }

    /**
     * Records that a health check has timed out.
     *
     * <p>If an idle connection is suspected of blocking the endpoint's worker, keep-alive is turned off for the maximum
     * period at once, because further timeouts would make the endpoint unhealthy. The same happens if such a connection
     * is found later.
     */
    public void checkTimedOut(long nowNanos) {
        checkTimedOut = true;
        if (mayLackWorkers(nowNanos)) {
            remainingCloses = MAX_PENALTY;
        }
    }

    /** Records that the response has arrived on a connection that was reported as {@link #waiting}. */
    public void waitEnded() {
        if (relief == Relief.GRANTED) {
            int penalty = nextPenalty;
            remainingCloses = Math.max(remainingCloses, penalty);
            nextPenalty = Math.min(MAX_PENALTY, Math.max(1, penalty) * PENALTY_FACTOR);
        }
        relief = Relief.NONE;
        waitingNanos = 0;
    }

    /** Records that the first response on a connection is complete. */
    public void servedNew(long nowNanos) {
        newConnectionServedNanos = nowNanos;
        waitingNanos = 0;
    }

    /**
     * Records a complete response on a reused connection. If the endpoint served a new connection since this
     * connection's previous response, it has handled two open connections at once. It is then known to have several
     * workers.
     */
    public void servedAgain(long previousResponseNanos) {
        if (!concurrent && previousResponseNanos != 0 && newConnectionServedNanos - previousResponseNanos > 0) {
            concurrent = true;
        }
    }

    /** Records that the endpoint has responded on two open connections, and so has more than one worker. */
    public void servesSeveral() {
        if (!concurrent) {
            concurrent = true;
        }
    }

    /**
     * Returns whether the caller must close an idle connection, because it may be occupying the endpoint worker that a
     * new connection is waiting for.
     */
    public boolean shouldCloseIdle(long nowNanos) {
        if (!isWaiting(nowNanos)) {
            return false;
        }
        suspectedNanos = nowNanos;
        relief = Relief.GRANTED;
        if (checkTimedOut) {
            remainingCloses = MAX_PENALTY;
        }
        return true;
    }

    /**
     * Returns whether the caller must close a connection after its response instead of pooling it.
     *
     * <p>Each detection of a blocked worker turns keep-alive off for longer. To keep occasional false detections from
     * adding up, a call with {@code alone} set while keep-alive is on shortens the next such period by one response.
     *
     * @param alone whether the endpoint has no other request
     */
    public boolean shouldCloseAfterResponse(boolean alone, long nowNanos) {
        if (concurrent) {
            return false;
        }
        int remaining = remainingCloses;
        if (remaining > 0 && mayLackWorkers(nowNanos)) {
            remainingCloses = remaining - 1;
            return true;
        }
        if (isWaiting(nowNanos) && relief == Relief.NONE) {
            relief = Relief.POSTPONED;
            return false;
        }
        int penalty = nextPenalty;
        if (alone && penalty > 0) {
            nextPenalty = penalty - 1;
        }
        // Check now whether to close the connection. A busy client may reuse it so quickly that the periodic check of
        // the pool never finds it idle.
        return shouldCloseIdle(nowNanos);
    }

    private boolean isWaiting(long nowNanos) {
        long reported = waitingNanos;
        return reported != 0 && nowNanos - reported < REPORT_NANOS;
    }

    /** Returns whether a new connection recently had to wait while another connection was idle. */
    public boolean mayLackWorkers(long nowNanos) {
        return suspectedNanos != 0 && nowNanos - suspectedNanos < SUSPICION_NANOS;
    }
}
