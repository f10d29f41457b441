package io.scrimplb.app.acme.order;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Decides how long a starting load balancer waits to receive certificates from its peers. Thread-safe. */
final class CertificateWait {
    /**
     * How long startup normally waits for the peers' certificates, including the time to find the peers. Giving up too
     * early means serving a self-signed certificate.
     */
    private static final Duration LIMIT = AcmeMembers.SYNC_TIMEOUT;

    /**
     * How long to wait for the peers' certificates when startup must be quick, as with {@code --replace}. This must be
     * shorter than the timeout for taking over from the old process.
     */
    private static final Duration SHORT_LIMIT = Duration.ofSeconds(10);

    private final LongSupplier nanoTime;
    private long sinceNanos;
    private boolean joined;
    private boolean hasSeenPeer;
    private int unhandledViews;
    private boolean shortened;
    private boolean awaiting = true;
    private boolean ended;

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
     * Records that a member has joined or left. A new peer may have certificates for us, so startup keeps waiting until
     * {@link #viewHandled} is called or time runs out.
     */
    synchronized void viewChanged(boolean hasAnother) {
        if (!joined || (hasAnother && !hasSeenPeer && !shortened)) {
            sinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        hasSeenPeer |= hasAnother;
        unhandledViews++;
    }

    /**
     * Records that a membership change has been processed, which may end the startup wait for certificates. Call {@link
     * #awaiting} first, so that startup also waits for the certificates of new members.
     */
    synchronized void viewHandled() {
        unhandledViews--;
    }

    /**
     * Records whether more certificates are expected.
     *
     * @param anyone whether any other load balancer may still send certificates
     */
    synchronized void setAwaiting(boolean anyone) {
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
        ended = ended || complete || nanoTime.getAsLong() - sinceNanos >= limit.toNanos();
        return ended;
    }
}
