package io.scrimplb.proxy.health;

import org.jspecify.annotations.Nullable;

/**
 * Detects endpoints whose workers are blocked by idle keep-alive connections. For example, Python's {@code HTTPServer}
 * accepts a new connection only after the previous one has closed.
 *
 * <p>When a response is late, the proxy closes an idle connection as an experiment. If this repeatedly helps,
 * keep-alive is suspended for increasing periods. If it helps immediately, the endpoint probably has a single worker.
 * Keep-alive stays on for any endpoint that has served several connections at once.
 *
 * <p>Thread-safe and lock-free, so counts are approximate. Times are {@link System#nanoTime()} values.
 */
public final class BlockedWorkerDetector {
    /**
     * How long a new connection may wait for a response before we suspect that no worker is free. Some servers dedicate
     * a worker to each open connection, even an idle one.
     */
    public static final long WAIT_NANOS = 150_000_000L;

    /**
     * After a slow response is reported, we assume for 300 ms that a request is waiting for a free worker. This gives
     * the event loops time to free workers by closing idle connections.
     */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long an endpoint remains suspected of having blocked workers. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    /** The time allowed for a worker to notice that its connection was closed and to accept the next connection. */
    private static final long ACCEPT_NANOS = 15_000_000L;

    /**
     * If a request has waited two seconds, we suspect that all of the endpoint's workers are busy. An answer to any
     * newer request disproves this.
     */
    private static final long QUEUED_NANOS = 2_000_000_000L;

    // When idle connections repeatedly block an endpoint, keep-alive is suspended for longer each time: 16 responses,
    // then 256, then 4,096.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /**
     * When a response is late, the detector tests whether closing an idle connection unblocks the endpoint. These are
     * the states of that test.
     */
    private enum Relief {
        NONE,
        /** A response is late, but we have not closed a connection yet, because the endpoint may simply be slow. */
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

    /** When the newest of the answered requests was sent. Accurate to within {@link #WAIT_NANOS}. */
    private volatile long answeredRequestNanos = System.nanoTime();

    /**
     * The last time that a late response turned out not to be caused by our idle connections. For example, we closed an
     * idle connection to free a worker, and the response still did not come.
     */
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
     * Records a health check timeout. The cause may be our own idle connections occupying all of the endpoint's
     * workers. If that seems possible, keep-alive is suspended to give the next check a chance.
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
     * Records a complete response on a reused connection. Responses on connections A, B and then A again prove that the
     * endpoint can serve several connections at once.
     *
     * @param previousResponseNanos the time of the previous response on this connection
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
     * Returns whether to close the connection after this response instead of keeping it alive. Some servers tie up a
     * worker for each open connection, so closing one can unblock other requests.
     *
     * @param alone whether this is the endpoint's only active request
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
            // The endpoint serves one connection at a time, so an idle keep-alive connection blocks all other requests.
            // Close the connection after each of the next few responses.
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
        // Check now whether this connection ties up a worker that other requests need. The pool checks only idle
        // connections, so it can miss one that is reused right away.
        return shouldCloseIdle(nowNanos);
    }

    /** Returns whether the endpoint appears to serve only one connection at a time, judging by the last ten minutes. */
    public boolean hasSingleWorker(long nowNanos) {
        return !concurrent && conclusiveNanos != 0 && nowNanos - conclusiveNanos < SUSPICION_NANOS;
    }

    /**
     * Sets the task that {@code freeSingleWorker} runs to close the endpoint's idle connection. Any event loop may run
     * the task.
     */
    public void setIdleCloser(Runnable closer) {
        idleCloser = closer;
    }

    /**
     * If the endpoint appears to have only one worker, closes its idle connection so that the worker can accept a new
     * connection.
     */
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
