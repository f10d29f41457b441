package io.scrimplb.proxy.health;

import org.jspecify.annotations.Nullable;

/**
 * Detects endpoints whose workers are blocked by idle keep-alive connections. Some servers, such as Python's {@code
 * HTTPServer}, accept a new connection only after the previous one has closed.
 *
 * <p>As a test, the proxy closes an idle connection while a new connection is waiting for its first response. If the
 * response then arrives, the idle connection was probably blocking a worker.
 *
 * <p>The test is conclusive if the response follows the close within the endpoint's normal response time, and no other
 * request was slow in the meantime. From then on, an idle connection is closed as soon as a request needs another
 * connection. This prevents further stalls, but still lets consecutive requests share a connection.
 *
 * <p>Keep-alive stays on after the first positive test, because it may be a coincidence. Each further one turns keep-alive off
 * temporarily, for a growing number of responses. If the endpoint ever proves that it can serve several connections at
 * once, keep-alive stays on permanently.
 *
 * <p>This class is thread-safe and takes no locks; its counts are approximate. Times are {@link System#nanoTime()}
 * values.
 */
public final class BlockedWorkerDetector {
    /**
     * If a new connection gets no response for this long, the endpoint's workers may be blocked by idle connections.
     */
    public static final long WAIT_NANOS = 150_000_000L;

    /**
     * How long the detector remembers that a new connection is waiting for its first response. This gives every event
     * loop time to check its pool and close an idle connection that may be blocking the endpoint.
     */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long an endpoint remains suspected of having blocked workers. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    /** The time allowed for a worker to notice that its connection was closed and to accept the next connection. */
    private static final long ACCEPT_NANOS = 15_000_000L;

    // Each time that an idle connection appears to have blocked the endpoint, keep-alive is turned off for longer: for
    // 0, 16, 256 and finally 4,096 responses.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /**
     * The progress of the test for blocked workers. The test closes an idle connection and observes whether a waiting
     * connection then gets its response.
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
    private volatile long conclusiveNanos;
    private volatile long newConnectionServedNanos;

    /** The time of the last slow response or unsuccessful test. Both suggest that the endpoint is simply slow. */
    private volatile long slownessSeenNanos;

    /** The response time of the last request that was not slow. */
    private volatile long normalResponseNanos;

    private volatile Relief relief = Relief.NONE;
    private volatile boolean concurrent;
    private volatile boolean checkTimedOut;
    private volatile int remainingCloses;
    private volatile int nextPenalty;
    private volatile @Nullable Runnable idleCloser;

    /** Records that a new connection is still waiting for its response. */
    public void waiting(long nowNanos) {
        waitingNanos = nowNanos;
        checkTimedOut = false;
    }

    /**
     * Records that a health check has timed out.
     *
     * <p>The check may have been blocked by an idle connection, and further timeouts would mark the endpoint unhealthy.
     * Any sign of such blocking, now or later, therefore turns keep-alive off for the maximum period at once.
     */
    public void checkTimedOut(long nowNanos) {
        checkTimedOut = true;
        if (mayLackWorkers(nowNanos)) {
            remainingCloses = MAX_PENALTY;
        }
    }

    /** Records the arrival of the response to a request that was sent at {@code askedNanos}. */
    public void responded(long askedNanos, long nowNanos) {
        if (concurrent) {
            return;
        }
        if (nowNanos - askedNanos < WAIT_NANOS) {
            normalResponseNanos = nowNanos - askedNanos;
            return;
        }
        boolean followsClose =
                relief == Relief.GRANTED && nowNanos - suspectedNanos <= normalResponseNanos + ACCEPT_NANOS;
        boolean mayBeSlow = slownessSeenNanos != 0 && slownessSeenNanos - askedNanos > 0;
        if (followsClose && !mayBeSlow) {
            conclusiveNanos = nowNanos;
        }
        slownessSeenNanos = nowNanos;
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
     * Records a complete response on a reused connection. The connection has been open since its previous response at
     * {@code previousResponseNanos}. If the endpoint served a new connection in that time, it can evidently handle
     * several connections at once.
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
        if (relief == Relief.GRANTED) {
            // The previous close did not help.
            slownessSeenNanos = nowNanos;
        }
        suspectedNanos = nowNanos;
        relief = Relief.GRANTED;
        if (checkTimedOut) {
            remainingCloses = MAX_PENALTY;
        }
        return true;
    }

    /**
     * Returns whether the caller must close a connection after its response, because leaving it idle might block the
     * endpoint's worker.
     *
     * <p>Each time a blocked worker is detected, keep-alive is turned off for longer. Occasional false alarms should
     * not add up, so that period shrinks again as the endpoint serves single requests with keep-alive on.
     *
     * @param alone whether the endpoint has no other request in flight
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
        if (!alone && hasSingleWorker(nowNanos)) {
            // Requests are competing for the worker, so the next few connections are not worth keeping either.
            remainingCloses = PENALTY_FACTOR;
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

    /** Returns whether a recent test was conclusive and has not been disproved. */
    public boolean hasSingleWorker(long nowNanos) {
        return !concurrent && conclusiveNanos != 0 && nowNanos - conclusiveNanos < SUSPICION_NANOS;
    }

    /** Sets the task that closes the connection which occupies the single worker. Any event loop may run the task. */
    public void setIdleCloser(Runnable closer) {
        idleCloser = closer;
    }

    /** Frees the single worker for a new connection. Does nothing for other endpoints. */
    public void freeSingleWorker(long nowNanos) {
        Runnable closer = idleCloser;
        if (closer != null && hasSingleWorker(nowNanos)) {
            closer.run();
        }
    }

    private boolean isWaiting(long nowNanos) {
        long reported = waitingNanos;
        return reported != 0 && nowNanos - reported < REPORT_NANOS;
    }

    /**
     * Returns whether idle connections are suspected of blocking the endpoint's workers. This is the case if a new
     * connection recently had to wait while another one was idle.
     */
    public boolean mayLackWorkers(long nowNanos) {
        return suspectedNanos != 0 && nowNanos - suspectedNanos < SUSPICION_NANOS;
    }
}
