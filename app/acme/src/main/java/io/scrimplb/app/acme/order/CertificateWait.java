package io.scrimplb.app.acme.order;

import java.time.Duration;
import java.util.function.LongSupplier;

/** The wait of a load balancer that starts for the certificates of the others. Thread-safe. */
final class CertificateWait {
    /** Long enough for a split cluster to merge. Without certificates every client would get a self-signed one. */
    private static final Duration LIMIT = AcmeMembers.SYNC_TIMEOUT;

    /** Shorter than {@code --replace} waits for the new process. */
    private static final Duration SHORT_LIMIT = Duration.ofSeconds(10);

    private final LongSupplier nanoTime;
    private long sinceNanos;
    private boolean joined;
    private boolean metAnother;
    private int unhandledViews;
    private boolean shortened;
    private boolean awaiting = true;
    private boolean over;

    /** @param nanoTime as {@link System#nanoTime} */
    CertificateWait(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.sinceNanos = nanoTime.getAsLong();
    }

    /** Starts the time again. */
    synchronized void restart() {
        sinceNanos = nanoTime.getAsLong();
    }

    /** Clients would gain little from a long wait. */
    synchronized void shorten() {
        shortened = true;
    }

    synchronized boolean isShortened() {
        return shortened;
    }

    /**
     * The first view starts the time again, because nobody could send anything before. So does the first with another load
     * balancer, unless the wait is shortened. Until {@link #viewHandled}, somebody counts as awaited.
     */
    synchronized void viewChanged(boolean hasAnother) {
        if (!joined || (hasAnother && !metAnother && !shortened)) {
            sinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        metAnother |= hasAnother;
        unhandledViews++;
    }

    /** {@link #awaiting} has been called for a view. */
    synchronized void viewHandled() {
        unhandledViews--;
    }

    /** @param anyone whether another load balancer may still send certificates */
    synchronized void awaiting(boolean anyone) {
        awaiting = anyone;
    }

    synchronized boolean isAwaiting() {
        return awaiting;
    }

    /** Ends the wait if nobody is awaited or the time is over. Returns whether it has ended; it never begins again. */
    synchronized boolean tryToEnd() {
        Duration limit = joined && !shortened ? LIMIT : SHORT_LIMIT;
        boolean complete = !awaiting && unhandledViews == 0;
        over = over || complete || nanoTime.getAsLong() - sinceNanos >= limit.toNanos();
        return over;
    }
}
