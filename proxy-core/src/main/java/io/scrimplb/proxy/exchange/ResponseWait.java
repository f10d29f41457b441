package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.health.Responsiveness;
import org.jspecify.annotations.Nullable;

/**
 * Tells an application's {@link Responsiveness} about one request that waits long for its first byte. Only sweeps begin a
 * wait, so a quick request costs nothing. Times are {@link System#nanoTime()} values. Instances are reused.
 */
final class ResponseWait {
    private static final long LONG_WAIT_NANOS = Responsiveness.LONG_WAIT.toNanos();
    private static final long STUCK_NANOS = Responsiveness.ROUND.toNanos();

    /** Null unless the wait has become long. */
    private @Nullable Responsiveness application;

    private boolean waits;
    private long sinceNanos;
    private boolean queued;
    private boolean visitorLeft;

    /**
     * Records that the request is waiting for the application. A retry or the way out of the queue continues the wait.
     *
     * @param inQueue whether the request is in the queue
     */
    void sweep(Responsiveness of, boolean inQueue, long nowNanos) {
        if (!waits) {
            waits = true;
            sinceNanos = nowNanos;
        }
        queued = inQueue;
        if (application == null && nowNanos - sinceNanos >= LONG_WAIT_NANOS) {
            application = of;
            of.beginWait();
        }
        if (queued && !visitorLeft && nowNanos - sinceNanos >= STUCK_NANOS) {
            of.markStuckInQueue();
        }
    }

    boolean isLong() {
        return application != null;
    }

    /**
     * Records that the client has closed its connection, or at least its sending side. The latter counts only after a long
     * wait, because some clients do it right after the request, and still read the response.
     */
    void markVisitorLeft() {
        if (application != null) {
            visitorLeft = true;
            if (queued) {
                application.markStuckInQueue();
            }
        }
    }

    /** Returns whether the visitor has given up on an application that keeps everybody waiting. */
    boolean hasFailedVisitor() {
        return visitorLeft && application != null && application.isLate();
    }

    /** Ends the wait, because the response has begun, the exchange is over, or the client has more to send. */
    void end() {
        if (application != null) {
            application.endWait();
            application = null;
        }
        waits = false;
        visitorLeft = false;
    }
}
