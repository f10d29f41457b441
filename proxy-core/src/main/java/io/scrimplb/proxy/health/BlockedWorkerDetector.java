package io.scrimplb.proxy.health;

/**
 * Detects endpoints whose workers are occupied by idle connections. Some servers, such as Python's {@code HTTPServer},
 * accept a new connection only after the previous one has closed. If a new connection has to wait while another is
 * idle, the proxy stops pooling connections to that endpoint for a while. If the endpoint has several workers, the
 * proxy instead closes one idle connection for each connection that it opens. A false alarm only costs some additional
 * connections.
 *
 * <p>Thread-safe, without locks. Times are {@link System#nanoTime()}.
 */
public final class BlockedWorkerDetector {
    /** Time after which a new connection without a response counts as waiting. */
    public static final long WAIT_NANOS = 150_000_000L;

    /** How long a report counts: until each event loop has swept its pool. */
    private static final long REPORT_NANOS = 300_000_000L;

    /** How long a suspicion lasts. */
    private static final long SUSPICION_NANOS = 600_000_000_000L;

    // Both are 0 for never.
    private volatile long waitingNanos;
    private volatile long suspectedNanos;
    private volatile boolean concurrent;

    /** A new connection still has no response. */
    public void waiting(long nowNanos) {
        waitingNanos = nowNanos;
    }

    /** A new connection has got its response. */
    public void served() {
        waitingNanos = 0;
    }

    /** The endpoint has answered on two connections that are both open, so it has more than one worker. */
    public void servesSeveral() {
        if (!concurrent) {
            concurrent = true;
        }
    }

    /** A connection is idle. Returns whether a new one may be waiting for its worker. */
    public boolean recordIdle(long nowNanos) {
        long reported = waitingNanos;
        if (reported == 0 || nowNanos - reported >= REPORT_NANOS) {
            return false;
        }
        suspectedNanos = nowNanos;
        return true;
    }

    /** Whether to close a connection after its response. */
    public boolean wantsClose(long nowNanos) {
        return !concurrent && (recordIdle(nowNanos) || mayLackWorkers(nowNanos));
    }

    /** Whether a new connection has recently waited beside an idle one. */
    public boolean mayLackWorkers(long nowNanos) {
        return suspectedNanos != 0 && nowNanos - suspectedNanos < SUSPICION_NANOS;
    }
}
