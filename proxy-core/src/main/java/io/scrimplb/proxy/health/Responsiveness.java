package io.scrimplb.proxy.health;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an application is too slow for its visitors. The verdict is only reported, and never affects a request.
 *
 * <p>Waiting requests alone prove nothing, because long polls and reports wait too. So they only make the proxy watch
 * the application in <i>rounds</i>, and request its home page. A visitor is <i>stranded</i> if it gives up, or if it is a
 * browser that waits for a page. A round is <i>late</i> in three cases:
 *
 * <ul>
 *   <li>Visitors are stranded and hardly any are answered, and either the home page is late too or they are several.
 *   <li>Neither the home page nor any other page has arrived for half a minute.
 *   <li>A visitor is stuck in our queue, which the proxy's own request bypasses.
 * </ul>
 *
 * <p>Thread-safe. A quick request to an application that is not being watched takes no lock.
 */
public final class Responsiveness {
    /** A request that has had no response for this long counts as waiting. */
    public static final Duration LONG_WAIT = Duration.ofSeconds(2);

    /** The time that a page may take, and that a request may spend in the queue. */
    public static final Duration ROUND = Duration.ofSeconds(5);

    /** A stranded visitor that has waited this long was not just impatient. */
    public static final Duration PATIENCE = Duration.ofSeconds(10);

    /** Three rounds outlast a restart or a garbage collection. */
    private static final int LATE_ROUNDS_TO_BEGIN = 3;

    private static final int GOOD_ROUNDS_TO_END = 2;

    /** Silence alone makes an application slow after 40 seconds, which is longer than most long polls. */
    private static final int SILENT_ROUNDS = 6;

    /** The application still works on a request that we abandon, so the next one comes only after this many rounds. */
    public static final int HOME_PAGE_ROUNDS = 9;

    /** For ten minutes after a long poll was answered, a closed tab is taken for just that. */
    private static final int LONG_POLL_ROUNDS = 120;

    /** Why an application is slow. */
    public enum Slowness {
        /** Its visitors get no answer in time. */
        NO_ANSWER,
        /** It answers, but its limit of concurrent requests keeps visitors in the queue. */
        QUEUE
    }

    private final StrandedVisitors visitors = new StrandedVisitors();
    private volatile boolean isWatched;
    private volatile boolean hasWaited;
    private volatile @Nullable Slowness slowness;
    private int waiting;
    private boolean isStuckInQueue;

    /** The first path that was answered quickly in this round. */
    private @Nullable String firstQuickPath;

    private boolean awaitsHomePage;
    private int homePageRounds;
    private boolean isHomePageLate;
    private boolean hasAnsweredMeanwhile;

    /** Whether a fit endpoint has sent the last home page. If not, requests are queued for an outage or a restart. */
    private boolean serves;

    private int longPollRounds;
    private int restingRounds;
    private int silentRounds;
    private int lateRounds;
    private int goodRounds;

    /** Records that a request has reached {@link #LONG_WAIT}. Call {@link #endWait} when it is answered or its client leaves. */
    public synchronized void beginWait() {
        waiting++;
        hasWaited = true;
    }

    public synchronized void endWait() {
        waiting--;
    }

    /** Records that a request has spent a whole {@link #ROUND} in the queue, or that its visitor has given up there. */
    public synchronized void markStuckInQueue() {
        isStuckInQueue = true;
    }

    /**
     * Counts a visitor that has given up, or one round for which a browser has waited.
     *
     * @param client tells clients apart
     * @param wasPatient whether it has waited for {@link #PATIENCE}
     * @param isPage whether a browser has asked for a page, which cannot be a long poll
     */
    public synchronized void countStranded(long client, boolean wasPatient, boolean isPage) {
        visitors.addStranded(client, wasPatient && (isPage || longPollRounds == 0));
        hasWaited = true;
    }

    /** Returns whether {@link #countQuickPage} matters now. For a healthy application without long polls, it does not. */
    public boolean isWatched() {
        return isWatched;
    }

    /**
     * Counts a page that was answered without a long wait. The first path of each round counts less, because a
     * monitor may poll a status page that works while all others hang.
     */
    public synchronized void countQuickPage(String path) {
        if (path.equals("/")) {
            hasAnsweredMeanwhile = true;
            isHomePageLate = false;
        }
        if (firstQuickPath == null || firstQuickPath.equals(path)) {
            firstQuickPath = path;
            visitors.addDoubtful();
        } else {
            countAnswer(false);
        }
    }

    /**
     * Counts an answer that has served its visitor.
     *
     * @param isLongPoll whether the visitor has waited for {@link #PATIENCE}
     */
    public synchronized void countAnswer(boolean isLongPoll) {
        if (isLongPoll) {
            if (longPollRounds == 0) {
                // Those who have left so far were probably polling too.
                visitors.clear();
            }
            longPollRounds = LONG_POLL_ROUNDS;
        }
        visitors.addAnswered();
        hasAnsweredMeanwhile = true;
    }

    /** Returns whether the application has failed a visitor who gives up waiting now. */
    public synchronized boolean isFailingVisitors() {
        return lateRounds > 0 || strandsVisitors();
    }

    private boolean strandsVisitors() {
        return visitors.prevail() && (isHomePageLate || visitors.areCrowd(waiting));
    }

    public Optional<Slowness> slowness() {
        return Optional.ofNullable(slowness);
    }

    /** Returns whether to begin a round. A slow application needs no visitors for that, so that it can recover. */
    public boolean needsRound() {
        return isWatched || hasWaited;
    }

    /** Begins a round, and returns whether to request the home page now. */
    public synchronized boolean beginRound() {
        boolean asks = !awaitsHomePage && restingRounds == 0 && (hasWaited || silentRounds > 0);
        isWatched = true;
        hasWaited = waiting > 0;
        firstQuickPath = null;
        isStuckInQueue = false;
        restingRounds = Math.max(0, restingRounds - 1);
        if (asks) {
            awaitsHomePage = true;
            homePageRounds = 0;
            hasAnsweredMeanwhile = false;
        }
        return asks;
    }

    public synchronized boolean awaitsHomePage() {
        return awaitsHomePage;
    }

    /**
     * Records that a request for the home page has had a result. A refusal or an error is a result too, because other
     * mechanisms report those.
     *
     * @param isServed whether a fit endpoint has answered
     */
    public synchronized void homePageReturned(boolean isServed) {
        serves = isServed || (serves && !awaitsHomePage);
        if (awaitsHomePage) {
            awaitsHomePage = false;
            isHomePageLate = isServed && homePageRounds > 0;
            silentRounds = 0;
            // Our own requests must not keep a weak application busy, nor be the reason why its visitors wait.
            restingRounds = 1 + homePageRounds;
        }
    }

    public synchronized void endRound() {
        if (awaitsHomePage) {
            homePageRounds++;
            awaitsHomePage = homePageRounds < HOME_PAGE_ROUNDS;
            isHomePageLate |= homePageRounds == 1;
            silentRounds = hasAnsweredMeanwhile ? 0 : silentRounds + 1;
        } else if (!hasWaited) {
            // The home page has arrived, however late, and nobody has waited in this round.
            isHomePageLate = false;
        }
        boolean isUnanswered = strandsVisitors() || silentRounds >= SILENT_ROUNDS;
        boolean isLate = isUnanswered || (serves && isStuckInQueue);
        lateRounds = isLate ? lateRounds + 1 : 0;
        goodRounds = isLate ? 0 : goodRounds + 1;
        if (lateRounds == LATE_ROUNDS_TO_BEGIN) {
            slowness = isUnanswered ? Slowness.NO_ANSWER : Slowness.QUEUE;
        } else if (goodRounds == GOOD_ROUNDS_TO_END) {
            slowness = null;
        }
        visitors.fade();
        longPollRounds = Math.max(0, longPollRounds - 1);
        isWatched = isLate || slowness != null || awaitsHomePage || restingRounds > 0 || !visitors.isEmpty();
    }

    /** Drops the verdict, because the application has no endpoint that could be asked. */
    public synchronized void reset() {
        visitors.clear();
        isWatched = false;
        hasWaited = waiting > 0;
        slowness = null;
        awaitsHomePage = false;
        isHomePageLate = false;
        serves = false;
        restingRounds = 0;
        silentRounds = 0;
        lateRounds = 0;
        goodRounds = 0;
    }
}
