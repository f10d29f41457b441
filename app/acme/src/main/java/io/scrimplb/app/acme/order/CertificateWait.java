package io.scrimplb.app.acme.order;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Decides how long a starting load balancer waits to receive certificates from its peers. Thread-safe. */
final class CertificateWait {
    /**
     * The normal timeout for receiving certificates from peers at startup. It leaves time for a split cluster to
     * reunite. If the load balancer gave up too early, its clients would get a self-signed certificate.
     */
    private static final Duration LIMIT = AcmeMembers.SYNC_TIMEOUT;

    /**
     * The reduced timeout for receiving certificates from peers. It applies during {@code --replace}, among other
     * cases, so it must expire before the old process gives up on the new one.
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
     * Records a change in cluster membership. A new peer may bring certificates, so the wait continues until {@link
     * #viewHandled} is called or the timeout expires.
     *
     * <p>The timeout restarts when this load balancer joins the cluster. It restarts again when the first peer appears,
     * unless {@code shorten} has been called.
     */
    synchronized void viewChanged(boolean hasAnother) {
        if (!joined || (hasAnother && !metAnother && !shortened)) {
            sinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        metAnother |= hasAnother;
        unhandledViews++;
    }

    /** Records that a cluster membership change has been processed. Call {@link #awaiting} before this method. */
    synchronized void viewHandled() {
        unhandledViews--;
    }

    /**
     * Records whether more certificates are expected.
     *
     * @param anyone whether any other load balancer may still send certificates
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
