package io.scrimplb.app.core.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Limits the log lines that members, clients or applications can cause: a fixed number in each window, and one more that counts the rest.
 * Thread-safe.
 */
public final class LogLimiter {
    public static final int LINES = 20;
    public static final Duration WINDOW = Duration.ofSeconds(10);

    private final Logger log;
    private final String what;
    private final int lines;
    private final Duration window;
    private @Nullable Instant start;
    private int used;
    private int withheld;

    /** Allows {@link #LINES} in each {@link #WINDOW}. */
    public LogLimiter(Logger log, String what) {
        this(log, what, LINES, WINDOW);
    }

    /** @param what subject of the lines, in the plural */
    public LogLimiter(Logger log, String what, int lines, Duration window) {
        this.log = log;
        this.what = what;
        this.lines = lines;
        this.window = window;
    }

    /** Whether one more line may be logged now. Counts it if not. */
    public synchronized boolean take(Instant now) {
        tick(now);
        if (start == null) {
            start = now;
        }
        if (used < lines) {
            used++;
            return true;
        }
        withheld++;
        return false;
    }

    /** Ends a window that is over, and logs how many lines were suppressed in it. */
    public synchronized void tick(Instant now) {
        // If the clock was set back, the window ends at once. Otherwise the log could stay silent for long.
        if (start == null || (now.isBefore(start.plus(window)) && !now.isBefore(start))) {
            return;
        }
        if (withheld > 0) {
            log.info("{} more {} are not shown", withheld, what);
        }
        start = null;
        used = 0;
        withheld = 0;
    }

    /** When {@link #tick} has a line to log. */
    public synchronized Optional<Instant> due() {
        return start == null || withheld == 0 ? Optional.empty() : Optional.of(start.plus(window));
    }
}
