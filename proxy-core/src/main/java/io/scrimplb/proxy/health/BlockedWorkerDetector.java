package io.scrimplb.proxy.health;

/**
 * Detects endpoints whose workers are occupied by idle connections. Some servers, such as Python's {@code HTTPServer}, accept a new
 * connection only after the previous one has closed. The proxy therefore closes an idle connection while a new one is waiting for its first
 * response. If the response then arrives, the endpoint gets a strike.
 *
 * <p>A strike proves nothing, because two overlapping slow requests look the same, so the first strike has no effect. Each further strike
 * turns keep-alive off for a growing number of responses. In between, connections are pooled again, which lets the endpoint show that it
 * serves several of them. Keep-alive then stays on for good.
 *
 * <p>This class is thread-safe and takes no locks; its counts are approximate. Times are {@link System#nanoTime()}.
 */
public final class BlockedWorkerDetector {
    /** Time after which a new connection without a response counts as waiting. */
    public static final long WAIT_NANOS = 150_000_000L;

    /** How long a report counts: until each event loop has swept its pool. */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long a suspicion lasts. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    // Successive strikes turn keep-alive off for 0, 16, 256 and 4,096 responses.
    private static final int PENALTY_FACTOR = 16;
    private static final int MAX_PENALTY = 4096;

    /** What has been done for a new connection that is waiting. */
    private enum Relief {
        NONE,
        /** Another connection became idle, and was kept to see whether the response arrives anyway. */
        POSTPONED,
        /** Another connection was closed. */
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

    /** A new connection still has no response. */
    public void waiting(long nowNanos) {
        waitingNanos = nowNanos;
        checkTimedOut = false;
    }

    /**
     * Records that a health check has timed out. If another connection was holding a worker, the longest penalty applies immediately,
     * because further timeouts would make the endpoint unhealthy. A sweep may find that connection only after this call.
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
     * Records a complete response on a reused connection. If a new connection was served since the previous response, the endpoint has
     * several workers. This also covers connections in the pools of different event loops.
     */
    public void servedAgain(long previousResponseNanos) {
        if (!concurrent && previousResponseNanos != 0 && newConnectionServedNanos - previousResponseNanos > 0) {
            concurrent = true;
        }
    }

    /** The endpoint has answered on two connections that are both open, so it has more than one worker. */
    public void servesSeveral() {
        if (!concurrent) {
            concurrent = true;
        }
    }

    /** Returns whether the caller has to close an idle connection, because a new connection may be waiting for its worker. */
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
     * Returns whether the caller has to close a connection after its response instead of pooling it.
     *
     * @param alone whether the endpoint has no other request. Each such response with keep-alive reduces the next penalty, so that occasional
     *     false strikes do not add up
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
        // A busy client may reuse the connection so quickly that no sweep finds it idle.
        return shouldCloseIdle(nowNanos);
    }

    private boolean isWaiting(long nowNanos) {
        long reported = waitingNanos;
        return reported != 0 && nowNanos - reported < REPORT_NANOS;
    }

    /** Whether a new connection has recently waited beside an idle one. */
    public boolean mayLackWorkers(long nowNanos) {
        return suspectedNanos != 0 && nowNanos - suspectedNanos < SUSPICION_NANOS;
    }
}
