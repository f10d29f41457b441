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
     * How long to keep closing idle connections after a late response is reported. This gives every event loop time to
     * react.
     */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long an endpoint remains suspected of having blocked workers. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    /** The time allowed for a worker to notice that its connection was closed and to accept the next connection. */
    private static final long ACCEPT_NANOS = 15_000_000L;

    /**
     * A request is assumed to be queued for a worker after waiting this long, unless a later request has been answered.
     */
    private static final long QUEUED_NANOS = 2_000_000_000L;

    // Keep-alive is suspended whenever an idle connection seems to have blocked the endpoint. Successive suspensions
    // last for 0, 16, 256 and finally 4,096 responses.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /**
     * When a response is late, the detector tests whether closing an idle connection unblocks the endpoint. These are
     * the states of that test.
     */
    private enum Relief {
        NONE,
        /**
         * A response is late, but no idle connection has been closed yet. If the response arrives in this state, idle
         * connections did not cause the delay.
         */
        POSTPONED,
        /** An idle connection has been closed in an attempt to free one of the endpoint's workers. */
        GRANTED
    }

    // These times are 0 until the event first happens.
    private volatile long waitingNanos;
    private volatile long suspectedNanos;
    private volatile long conclusiveNanos;
    private volatile long newConnectionServedNanos;
    private volatile long allBusyNanos;

    /** The latest send time of any request that has been answered. Accurate to within {@link #WAIT_NANOS}. */
    private volatile long answeredRequestNanos = System.nanoTime();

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
     * <p>The endpoint's workers may be tied up by idle keep-alive connections. If that seems possible, keep-alive is
     * disabled for the maximum period right away, before further timeouts mark the endpoint unhealthy.
     */
    public void checkTimedOut(long nowNanos) {
        checkTimedOut = true;
        if (mayLackWorkers(nowNanos)) {
            remainingCloses = MAX_PENALTY;
        }
    }

    /** Records that a complete request, which was sent at {@code askedNanos}, is still waiting for its response. */
    public void requestWaits(long askedNanos, long nowNanos) {
        if (nowNanos - askedNanos >= QUEUED_NANOS && answeredRequestNanos - askedNanos < WAIT_NANOS) {
            allBusyNanos = nowNanos;
        }
    }

    /**
     * Returns whether all of the endpoint's workers seem to be busy. This is assumed when a request has waited for a
     * long time and no later request has been answered.
     */
    public boolean areAllBusy(long nowNanos) {
        return allBusyNanos != 0 && nowNanos - allBusyNanos < QUEUED_NANOS;
    }

    /** Records the arrival of the response to a request that was sent at {@code askedNanos}. */
    public void responded(long askedNanos, long nowNanos) {
        if (askedNanos - answeredRequestNanos > WAIT_NANOS) {
            answeredRequestNanos = askedNanos;
        }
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

    /** Records that a late response has finally arrived. */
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
     * Records a complete response on a reused connection. If the endpoint has served a new connection in the meantime,
     * it can evidently handle several connections at once.
     *
     * @param previousResponseNanos the time of the previous response on the reused connection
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
     * Returns whether the caller must close an idle connection. Closing it may free one of the endpoint's workers for a
     * request that is waiting on a new connection.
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
     * Returns whether the caller must close a connection after the response, to avoid tying up one of the endpoint's
     * workers.
     *
     * <p>Whenever a blocked worker is detected, keep-alive is disabled for a penalty period, which grows each time.
     * This method lets the penalty decay, so that occasional false alarms do not add up.
     *
     * @param alone whether this is the endpoint's only active request. If not, the penalty does not decay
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
