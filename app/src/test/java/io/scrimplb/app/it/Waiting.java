package io.scrimplb.app.it;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;

/** Waits for what another process does. */
final class Waiting {
    /** Fine enough for the figures, coarse enough not to disturb what is measured. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(10);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** One slow look must not delay the end of a short wait by more than this. */
    private static final Duration LONGEST_PAUSE_FOR_A_LOOK = Duration.ofMillis(300);

    /** A look that starts a process takes the CPU from what it waits for. So it may look for a fifth of the time only. */
    private static final int PAUSES_PER_LOOK = 4;

    /** A long wait needs fewer looks. Its figure is then too high by a tenth at most. */
    private static final int PAUSES_PER_WAIT = 10;

    private Waiting() {}

    /**
     * Looks until the condition holds; a look that fails is one that did not hold.
     *
     * @return how long it took
     */
    static Duration until(String description, Duration limit, Callable<Boolean> condition) {
        long start = System.nanoTime();
        AtomicLong look = new AtomicLong();
        Awaitility.await(description)
                .pollDelay(Duration.ZERO)
                .pollInterval((count, previous) -> pauseAfter(Duration.ofNanos(look.get()), Figures.since(start)))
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

    private static Duration pauseAfter(Duration look, Duration waited) {
        Duration forTheLook = Collections.min(List.of(look.multipliedBy(PAUSES_PER_LOOK), LONGEST_PAUSE_FOR_A_LOOK));
        Duration forTheWait = Collections.min(List.of(waited.dividedBy(PAUSES_PER_WAIT), LONGEST_PAUSE));
        return Collections.max(List.of(SHORTEST_PAUSE, forTheLook, forTheWait));
    }

    static Duration until(String description, Callable<Boolean> condition) {
        return until(description, Scrimp.PATIENCE, condition);
    }

    /** Until a request through a listener gets the expected body. */
    static Duration routed(int port, String host, String body) {
        return until(
                host + " at " + port + " answers " + body,
                () -> HttpClientConnection.get(port, host, "/").body().equals(body));
    }
}
