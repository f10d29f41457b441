package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Tells an application's {@link Responsiveness} about one request that waits long for its first byte. Only sweeps begin a
 * wait, so a quick request costs nothing. Times are {@link System#nanoTime()} values. Instances are reused.
 */
final class ResponseWait {
    private static final long LONG_WAIT_NANOS = Responsiveness.LONG_WAIT.toNanos();
    private static final long ROUND_NANOS = Responsiveness.ROUND.toNanos();
    private static final long PATIENCE_NANOS = Responsiveness.PATIENCE.toNanos();

    /** Null unless the wait has become long. */
    private @Nullable Responsiveness application;

    private long client;
    private boolean isPage;
    private boolean waits;
    private long sinceNanos;
    private long waitedNanos;
    private boolean queued;
    private boolean visitorLeft;

    /**
     * Records that the request is waiting for the application. A retry or the way out of the queue continues the wait.
     *
     * @param forBrowser whether a browser is loading a page, which is never meant to take long
     * @param inQueue whether the request is in the queue
     */
    void sweep(Responsiveness of, InetAddress from, boolean forBrowser, boolean inQueue, long nowNanos) {
        if (!waits) {
            waits = true;
            sinceNanos = nowNanos;
        }
        long roundsBefore = waitedNanos / ROUND_NANOS;
        waitedNanos = nowNanos - sinceNanos;
        queued = inQueue;
        if (application == null && waitedNanos >= LONG_WAIT_NANOS) {
            application = of;
            client = ClientAddresses.clientKey(from);
            isPage = forBrowser;
            of.beginWait();
        }
        if (visitorLeft) {
            return;
        }
        if (queued && waitedNanos >= ROUND_NANOS) {
            of.markStuckInQueue();
        }
        if (forBrowser && waitedNanos / ROUND_NANOS > roundsBefore) {
            of.countStranded(client, waitedNanos >= PATIENCE_NANOS, isPage);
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
        if (application != null && !visitorLeft) {
            visitorLeft = true;
            application.endWait();
            application.countStranded(client, waitedNanos >= PATIENCE_NANOS, isPage);
            if (queued) {
                application.markStuckInQueue();
            }
        }
    }

    /** Records a successful response after a long wait. It is too late for a visitor who was stranded. */
    void markAnswered() {
        if (application != null && !visitorLeft && !(isPage && waitedNanos >= ROUND_NANOS)) {
            application.countAnswer(waitedNanos >= PATIENCE_NANOS);
        }
    }

    /** Returns whether the visitor has given up on an application that keeps everybody waiting. */
    boolean hasFailedVisitor() {
        return visitorLeft && application != null && application.isFailingVisitors();
    }

    /** Ends the wait, because the response has begun, the exchange is over, or the client has more to send. */
    void end() {
        if (application != null && !visitorLeft) {
            application.endWait();
        }
        application = null;
        waits = false;
        waitedNanos = 0;
        visitorLeft = false;
    }
}
