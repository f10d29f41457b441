package io.scrimplb.app.it.rig;

import static io.scrimplb.testing.Patience.PATIENCE;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Waits for what another process does. */
public final class Waiting {
    /** Fine enough for the figures, coarse enough not to disturb what is measured. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(10);

    /** For {@link #timed}, and after a look that took long. */
    private static final Duration FINE_PAUSE = Duration.ofMillis(300);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** A look that starts a process takes the CPU from what it waits for. So it may look for a fifth of the time only. */
    private static final int PAUSES_PER_LOOK = 4;

    /** A long wait needs fewer looks. Its figure is then too high by a tenth at most, and by a twentieth if it is timed. */
    private static final int PAUSES_PER_WAIT = 10;

    /** The product repeats much once a minute, and with its jitter 48 seconds after the last time at the earliest. */
    public static final Duration BEFORE_A_REPETITION = Duration.ofSeconds(45);

    private Waiting() {}

    /**
     * Looks until the condition holds; a look that fails is one that did not hold.
     *
     * @return how long it took
     */
    public static Duration until(String description, Duration limit, Callable<Boolean> condition) {
        return await(
                description, limit, waited -> shorter(waited.dividedBy(PAUSES_PER_WAIT), LONGEST_PAUSE), condition);
    }

    /** As {@link #until}, but looks more often. For a test that holds the time against a limit. */
    public static Duration timed(String description, Callable<Boolean> condition) {
        return await(
                description, PATIENCE, waited -> shorter(waited.dividedBy(2 * PAUSES_PER_WAIT), FINE_PAUSE), condition);
    }

    /** @param pause the least pause after so long a wait */
    private static Duration await(
            String description, Duration limit, UnaryOperator<Duration> pause, Callable<Boolean> condition) {
        long start = System.nanoTime();
        AtomicLong look = new AtomicLong();
        Awaitility.await(description)
                .pollDelay(Duration.ZERO)
                .pollInterval((count, previous) -> Collections.max(List.of(
                        SHORTEST_PAUSE,
                        shorter(Duration.ofNanos(look.get() * PAUSES_PER_LOOK), FINE_PAUSE),
                        pause.apply(Figures.since(start)))))
                .atMost(limit)
                .ignoreExceptions()
                .until(() -> {
                    long began = System.nanoTime();
                    try {
                        return condition.call();
                    } finally {
                        look.set(System.nanoTime() - began);
                    }
                });
        return Figures.since(start);
    }

    private static Duration shorter(Duration first, Duration other) {
        return first.compareTo(other) < 0 ? first : other;
    }

    public static Duration until(String description, Callable<Boolean> condition) {
        return until(description, PATIENCE, condition);
    }

    /** For what must come at the first try, not by {@linkplain #BEFORE_A_REPETITION a repetition}. Too short for a JVM's start. */
    public static Duration promptly(String description, Callable<Boolean> condition) {
        return until(description, BEFORE_A_REPETITION, condition);
    }

    /** Until a request through a listener gets the expected body. */
    public static Duration routed(int port, String host, String body) {
        AtomicReference<HttpClientConnection.Reply> last = new AtomicReference<>();
        try {
            return timed(host + " at " + port + " answers " + body, () -> {
                last.set(HttpClientConnection.get(port, host, "/"));
                return last.get().body().equals(body);
            });
        } catch (ConditionTimeoutException e) {
            throw new ConditionTimeoutException(e.getMessage() + " The last reply was " + last.get(), e);
        }
    }
}
