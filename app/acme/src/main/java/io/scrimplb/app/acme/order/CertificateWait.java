package io.scrimplb.app.acme.order;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Decides how long a starting load balancer waits to receive certificates from its peers. Thread-safe. */
final class CertificateWait {
    /**
     * How long a starting load balancer normally waits to receive certificates from its peers. It may initially be cut
     * off from them, so the timeout allows for finding them and merging into one cluster. If it gave up too early, it
     * would serve its clients a self-signed certificate.
     */
    private static final Duration LIMIT = AcmeMembers.SYNC_TIMEOUT;

    /**
     * The timeout for receiving certificates from peers after {@code shorten} has been called. One such case is a start
     * with {@code --replace}, where the old process waits only a limited time for this one to become ready. This
     * timeout must be shorter than that time.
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
     * Records a change in cluster membership. A newly joined load balancer may have certificates to share. Unless it
     * times out, the wait for certificates therefore lasts at least until the caller has processed the change and
     * called {@link #viewHandled}.
     *
     * <p>The first call, which means that this load balancer has joined the cluster, restarts the timeout. So does the
     * first call that reports another load balancer, unless the wait has been cut short with {@code shorten}.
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
     * Records that a cluster membership change has been processed. First call {@link #awaiting} to say whether the new
     * members may send certificates. Otherwise the wait could end before those arrive.
     */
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
