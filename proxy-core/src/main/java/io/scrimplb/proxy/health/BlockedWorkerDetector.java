package io.scrimplb.proxy.health;

import org.jspecify.annotations.Nullable;

/**
 * Detects endpoints whose workers are blocked by idle keep-alive connections. Some servers, such as Python's {@code
 * HTTPServer}, accept a new connection only after the previous one has closed.
 *
 * <p>As a test, the proxy closes an idle connection while a new connection is waiting for its first response. If the
 * response then arrives, the test is positive. One positive test may be a coincidence, but each further one turns
 * keep-alive off for a growing number of responses.
 *
 * <p>A positive test is also conclusive if the response follows the close within the endpoint's normal response time,
 * and no other request was slow in the meantime. The endpoint is then assumed to have a single worker, so its idle
 * connection is closed as soon as a request needs another connection.
 *
 * <p>If the endpoint ever proves that it can serve several connections at once, keep-alive stays on permanently.
 *
 * <p>This class is thread-safe and takes no locks; its counts are approximate. Times are {@link System#nanoTime()}
 * values.
 */
public final class BlockedWorkerDetector {
    /**
     * How long a new connection may wait for a response before we suspect that no worker is free. Some servers dedicate
     * a worker to each open connection, even an idle one.
     */
    public static final long WAIT_NANOS = 150_000_000L;

    /**
     * When a new connection is reported to be waiting for a response, idle connections may be closed to free a worker
     * for it. The report stays valid this long, so that every event loop has time to check its own idle connections.
     */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long an endpoint remains suspected of having blocked workers. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    /** The time allowed for a worker to notice that its connection was closed and to accept the next connection. */
    private static final long ACCEPT_NANOS = 15_000_000L;

    /**
     * If a request has waited this long, and the endpoint has not answered any later request either, all of the
     * endpoint's workers are assumed to be busy.
     */
    private static final long QUEUED_NANOS = 2_000_000_000L;

    // If idle connections repeatedly seem to block the endpoint, keep-alive is turned off for a number of responses,
    // called the penalty. There is no penalty the first time. After that, it grows from 16 to 256 and finally to 4,096.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /**
     * When a response is late, the detector tests whether closing an idle connection unblocks the endpoint. These are
     * the states of that test.
     */
    private enum Relief {
        NONE,
        /**
         * A response is late, but we have deliberately kept an idle connection open for now. If the response arrives
         * anyway, that connection was not blocking it.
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

    /** When the newest of the answered requests was sent. Accurate to within {@link #WAIT_NANOS}. */
    private volatile long answeredRequestNanos = System.nanoTime();

    /**
     * When the endpoint last appeared to be slow, as opposed to blocked by an idle connection. The evidence is either a
     * slow response, or a response that still did not arrive after an idle connection was closed.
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
     * Records that a health check has timed out.
     *
     * <p>The endpoint may be healthy but unable to answer, because our idle keep-alive connections occupy all of its
     * workers. If that seems possible, keep-alive is suspended for the next {@code MAX_PENALTY} responses, so that
     * further timeouts do not mark the endpoint unhealthy.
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
     * Records a complete response on a reused connection. If the endpoint has answered on a new connection since the
     * previous response on this one, then keeping a connection open evidently does not block other connections.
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
     * Returns whether the caller must close a connection after the response, because keeping it open might tie up one
     * of the endpoint's workers.
     *
     * <p>Each time an idle connection seems to block a worker, keep-alive is suspended for longer than the time before.
     * So that occasional false alarms do not add up, calls made between suspensions gradually shorten the next
     * suspension, provided that {@code alone} is true.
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
            // Several requests need the endpoint's only worker, which an idle connection would block. Turn keep-alive
            // off for this response and the next few.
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
        // The connection is about to become idle, so apply the test for idle connections now. The pool applies it only
        // periodically, and may never catch a connection that a busy client keeps reusing.
        return shouldCloseIdle(nowNanos);
    }

    /**
     * Returns whether the endpoint appears to serve only one connection at a time. This is assumed if closing an idle
     * connection has recently and clearly unblocked the endpoint, and it has never been seen to serve two connections
     * at once.
     */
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
