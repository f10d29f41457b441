package io.scrimplb.app.platform.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Rate-limits log messages that members, clients or applications can trigger. It allows a fixed number per window and
 * then logs how many were suppressed. Thread-safe.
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

    /** Creates a limiter that allows {@link #LINES} messages per {@link #WINDOW}. */
    public LogLimiter(Logger log, String what) {
        this(log, what, LINES, WINDOW);
    }

    /**
     * Creates a limiter.
     *
     * @param what a plural noun phrase that describes the messages
     */
    public LogLimiter(Logger log, String what, int lines, Duration window) {
        this.log = log;
        this.what = what;
        this.lines = lines;
        this.window = window;
    }

    /** Returns whether another message may be logged now. If not, the message is counted as suppressed. */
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

    /** Closes the current window if it has expired, and logs the number of suppressed messages. */
    public synchronized void tick(Instant now) {
        // Check both ends of the window. Otherwise, setting the clock back would suppress messages until the clock
        // caught up.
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

    /** Returns when {@link #tick} next needs to be called, or empty if no messages have been suppressed. */
    public synchronized Optional<Instant> due() {
        return start == null || withheld == 0 ? Optional.empty() : Optional.of(start.plus(window));
    }
}
