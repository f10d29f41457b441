package io.scrimplb.app.acme;

import java.time.Duration;
import java.util.function.LongSupplier;

/** The wait of a load balancer that starts for the certificates of the others. Thread-safe. */
final class CertificateWait {
    /** Long enough for a split cluster to merge. Without certificates every client would get a self-signed one. */
    private static final Duration LIMIT = AcmeMembers.PATIENCE_WITH_PARTICIPANTS;

    /** Shorter than {@code --replace} waits for the new process. */
    private static final Duration SHORT_LIMIT = Duration.ofSeconds(10);

    private final LongSupplier nanoTime;
    private long sinceNanos;
    private boolean joined;
    private boolean shortened;
    private boolean awaiting = true;
    private boolean over;

    /** @param nanoTime as {@link System#nanoTime} */
    CertificateWait(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.sinceNanos = nanoTime.getAsLong();
    }

    /** Clients would gain little from a long wait. */
    synchronized void shorten() {
        shortened = true;
    }

    synchronized boolean isShortened() {
        return shortened;
    }

    /** It is in a cluster. The first call starts the time again, because nobody could send anything before. */
    synchronized void joined() {
        if (!joined) {
            joined = true;
            sinceNanos = nanoTime.getAsLong();
        }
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
        over = over || !awaiting || nanoTime.getAsLong() - sinceNanos >= limit.toNanos();
        return over;
    }
}
