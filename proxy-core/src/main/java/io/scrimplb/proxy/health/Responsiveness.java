package io.scrimplb.proxy.health;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an application is too slow for its visitors. The verdict is only reported, and never affects a request.
 *
 * <p>Waiting requests alone prove nothing, because long polls and reports wait too. So they only start a <i>round</i>, in
 * which the proxy itself requests the home page. A round is <i>late</i> if that page does not arrive and most other pages
 * wait too, or if a visitor is stuck in our queue, which the proxy's own request bypasses.
 *
 * <p>Any event loop may report requests, and any thread may read the verdict. One thread at a time runs the rounds. Times
 * are {@link System#nanoTime()} values.
 */
public final class Responsiveness {
    /** A request that has had no response for this long counts as waiting. */
    public static final Duration LONG_WAIT = Duration.ofSeconds(2);

    /** The time that the home page may take, and that a request may spend in the queue. */
    public static final Duration ROUND = Duration.ofSeconds(5);

    /** Three rounds outlast a restart or a garbage collection, and leave time for an alert within the minute. */
    private static final int LATE_ROUNDS_TO_BEGIN = 3;

    private static final int GOOD_ROUNDS_TO_END = 2;

    /** Why an application is slow. */
    public enum Slowness {
        /** Its home page does not arrive. */
        NO_ANSWER,
        /** It answers, but its limit of concurrent requests keeps visitors in the queue. */
        QUEUE
    }

    private final AtomicLong waitsBegun = new AtomicLong();
    private final AtomicLong waitsEnded = new AtomicLong();
    private final AtomicInteger quickPages = new AtomicInteger();

    /** The hash of the first path that was answered quickly in this round, or 0. */
    private final AtomicInteger firstQuickPath = new AtomicInteger();

    private volatile boolean awaitsHomePage;
    private volatile boolean stuckInQueue;
    private volatile boolean late;
    private volatile @Nullable Slowness slowness;

    /** The number of waits that had ended when the last round began or ended. */
    private long pastWaits;

    private long restsUntilNanos;
    private boolean rests;
    private int lateRounds;
    private int goodRounds;

    /** Records that a request has reached {@link #LONG_WAIT}. Call {@link #endWait} when it is answered or ends. */
    public void beginWait() {
        waitsBegun.incrementAndGet();
    }

    public void endWait() {
        waitsEnded.incrementAndGet();
    }

    /** Records that a request has spent a whole {@link #ROUND} in the queue, or that its visitor has given up there. */
    public void markStuckInQueue() {
        stuckInQueue = true;
    }

    /** Returns whether {@link #countQuickPage} matters now. For a healthy application, that is almost never. */
    public boolean awaitsHomePage() {
        return awaitsHomePage;
    }

    /**
     * Counts a page that was answered without a long wait. The first path of each round does not count, because a
     * monitor may poll a status page that works while all others hang.
     */
    public void countQuickPage(String path) {
        int hash = path.hashCode();
        if (!firstQuickPath.compareAndSet(0, hash) && firstQuickPath.get() != hash) {
            quickPages.incrementAndGet();
        }
    }

    /** Returns whether the last round was late. A visitor who now gives up waiting has been failed by the application. */
    public boolean isLate() {
        return late;
    }

    public Optional<Slowness> slowness() {
        return Optional.ofNullable(slowness);
    }

    /** Returns whether to begin a round. A slow application needs no visitors for that, so that it can recover. */
    public boolean needsRound(long nowNanos) {
        return late || slowness != null || (waitsBegun.get() > pastWaits && !(rests && nowNanos - restsUntilNanos < 0));
    }

    public void beginRound() {
        pastWaits = waitsEnded.get();
        quickPages.set(0);
        firstQuickPath.set(0);
        stuckInQueue = false;
        awaitsHomePage = true;
    }

    /**
     * Records that the request for the home page has had a result. A refusal or an error is a result too, because other
     * mechanisms report those.
     */
    public void homePageReturned() {
        awaitsHomePage = false;
    }

    /** @param serves whether a fit endpoint has answered. If none has, requests are queued for an outage or a restart */
    public void endRound(boolean serves, long nowNanos) {
        boolean unanswered = awaitsHomePage && quickPages.get() <= waitsBegun.get() - pastWaits;
        awaitsHomePage = false;
        pastWaits = waitsEnded.get();
        late = unanswered || (serves && stuckInQueue);
        lateRounds = late ? lateRounds + 1 : 0;
        goodRounds = late ? 0 : goodRounds + 1;
        if (lateRounds == LATE_ROUNDS_TO_BEGIN) {
            slowness = unanswered ? Slowness.NO_ANSWER : Slowness.QUEUE;
        } else if (goodRounds == GOOD_ROUNDS_TO_END) {
            slowness = null;
        }
        // A site with long polls always has waiting requests, so halve the number of requests that we add.
        rests = true;
        restsUntilNanos = nowNanos + ROUND.toNanos();
    }

    /** Drops the verdict, because the application has no endpoint that could be asked. */
    public void reset() {
        pastWaits = waitsEnded.get();
        late = false;
        slowness = null;
        lateRounds = 0;
        goodRounds = 0;
    }
}
