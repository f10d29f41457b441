package io.scrimplb.membership.transport;

import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts refusals on the cluster port. They are logged at most once a minute, because constant port scans would
 * otherwise fill the log. Confined to the event loop, except that any thread may read the two counters.
 */
final class RefusalLog {
    private static final Logger log = LoggerFactory.getLogger(RefusalLog.class);
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongAdder count = new LongAdder();
    private final LongAdder frames = new LongAdder();
    private long logged;
    private @Nullable Long loggedNanos;
    private @Nullable InetAddress last;
    private String why = "";

    /** Returns the total number of refusals. May be called on any thread. */
    long count() {
        return count.sum();
    }

    /** Returns the number of frames that were refused on open connections. */
    long frameCount() {
        return frames.sum();
    }

    void refusedFrame(@Nullable InetAddress from, String reason) {
        frames.increment();
        refused(from, reason);
    }

    void refused(@Nullable InetAddress from, String reason) {
        count.increment();
        if (from != null || why.isEmpty()) {
            last = from;
            why = reason;
        }
        log.debug("refused {}: {}", from, reason);
    }

    /** Logs a summary of the newly refused connections, at most once a minute. */
    void log(long now) {
        long fresh = count.sum() - logged;
        Long before = loggedNanos;
        if (fresh == 0 || before != null && now - before < INTERVAL_NANOS) {
            return;
        }
        InetAddress from = last;
        log.warn(
                "refused {} on the cluster port, most recently from {}: {}",
                fresh == 1 ? "a connection" : fresh + " connections",
                from == null ? "an unknown address" : IpLiteral.toText(from),
                why);
        logged += fresh;
        loggedNanos = now;
    }
}
