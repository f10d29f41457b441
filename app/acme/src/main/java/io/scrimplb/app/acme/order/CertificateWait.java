package io.scrimplb.app.acme.order;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Decides how long a starting load balancer waits to receive certificates from its peers. Thread-safe. */
final class CertificateWait {
    /**
     * How long a starting load balancer normally waits for its peers to send their certificates. This is long enough
     * for a split cluster to merge. Giving up sooner could leave the load balancer without certificates, so that every
     * client would get a self-signed certificate.
     */
    private static final Duration LIMIT = AcmeMembers.SYNC_TIMEOUT;

    /**
     * A shorter timeout for receiving certificates from peers. It applies, for example, when this process replaces
     * another. It must expire before {@code --replace} stops waiting for the new process to become ready.
     */
    private static final Duration SHORT_LIMIT = Duration.ofSeconds(10);

    private final LongSupplier nanoTime;
    private long sinceNanos;
    private boolean joined;
    private boolean metAnother;
    private int unhandledViews;
    private boolean shortened;
    private boolean awaiting = true;
    private boolean over;

    /** @param nanoTime a time source equivalent to {@link System#nanoTime} */
    CertificateWait(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.sinceNanos = nanoTime.getAsLong();
    }

    /** Restarts the timer. */
    synchronized void restart() {
        sinceNanos = nanoTime.getAsLong();
    }

    /**
     * Reduces the time to wait for certificates from peers. Used when waiting longer would gain little, for example
     * because valid certificates were loaded from disk.
     */
    synchronized void shorten() {
        shortened = true;
    }

    synchronized boolean isShortened() {
        return shortened;
    }

    /**
     * Records a change in cluster membership. A new peer may bring certificates, so until {@link #viewHandled} is
     * called, only the timeout can end the wait.
     *
     * <p>The timeout restarts when this load balancer joins the cluster, because no certificates could arrive before
     * then. For the same reason, it restarts when the first peer appears, unless {@code shorten()} was called.
     */
    synchronized void viewChanged(boolean hasAnother) {
        if (!joined || (hasAnother && !metAnother && !shortened)) {
            sinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        metAnother |= hasAnother;
        unhandledViews++;
    }

    /**
     * Records that the caller has finished processing a change in cluster membership. Call {@link #awaiting} first, to
     * say whether certificates are expected from any new peer.
     */
    synchronized void viewHandled() {
        unhandledViews--;
    }

    /**
     * Records whether certificates are still expected from other load balancers.
     *
     * @param anyone true if at least one may still send some
     */
    synchronized void awaiting(boolean anyone) {
        awaiting = anyone;
    }

    synchronized boolean isAwaiting() {
        return awaiting;
    }

    /**
     * Returns whether the wait for the peers' certificates is over, because all have arrived or the timeout has
     * expired. Once true, the result stays true.
     */
    synchronized boolean tryToEnd() {
        Duration limit = joined && !shortened ? LIMIT : SHORT_LIMIT;
        boolean complete = !awaiting && unhandledViews == 0;
        over = over || complete || nanoTime.getAsLong() - sinceNanos >= limit.toNanos();
        return over;
    }
}
