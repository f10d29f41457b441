package io.scrimplb.app.core.admin;

import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts wrong tokens by client address: {@value #BURST} at once, and one more every 6 seconds. An address is a token
 * bucket, stored as the time at which it is full again (the generic cell rate algorithm, ITU-T I.371). Not thread-safe.
 */
final class FailedLoginLimiter {
    static final int BURST = 10;
    static final Duration INTERVAL = Duration.ofSeconds(6);
    /** Addresses that are remembered, about 200 bytes each. With more, the one that was wrong the longest ago is forgotten. */
    static final int MAX_SOURCES = 1024;
    /** Everybody can get such a network for free, and try each of its addresses. */
    private static final int IPV6_NETWORK_BYTES = 6;

    private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Logger LOG = LoggerFactory.getLogger(FailedLoginLimiter.class);

    /** The one that was wrong last is the last. */
    private final Map<Object, Series> sources = new LinkedHashMap<>();

    private final Executor logger;
    private final LongSupplier clock;
    private long loggedAt;
    private int notLogged;

    /**
     * Wrong tokens of a source without a long pause.
     *
     * @param endsAt when the source has all tries again, in nanoseconds of the clock
     * @param logged whether there is a line about it
     */
    private record Series(long endsAt, boolean logged) {}

    /**
     * @param logger where lines are logged, because the caller's thread must not wait for the log
     * @param clock {@link System#nanoTime()}
     */
    FailedLoginLimiter(Executor logger, LongSupplier clock) {
        this.logger = logger;
        this.clock = clock;
        this.loggedAt = clock.getAsLong() - QUIET_NANOS;
    }

    /** Whether a client has used up its tries for now. */
    boolean tooMany(InetAddress client) {
        return tooMany(remaining(sources.get(source(client)), clock.getAsLong()));
    }

    /** Counts a wrong token. Logs one line for a series in which a client used up its tries, and one a minute for all. */
    void count(InetAddress client) {
        long now = clock.getAsLong();
        Series series = sources.remove(source(client));
        long remaining = remaining(series, now);
        boolean logged = series != null && remaining > 0 && series.logged();
        if (!tooMany(remaining)) {
            remaining += INTERVAL.toNanos();
        }
        if (tooMany(remaining) && !logged) {
            log(client, now);
            logged = true;
        }
        sources.put(source(client), new Series(now + remaining, logged));
        if (sources.size() > MAX_SOURCES) {
            sources.remove(sources.keySet().iterator().next());
        }
    }

    private static Object source(InetAddress client) {
        return ConnectionLimits.network(client, IPV6_NETWORK_BYTES);
    }

    private static long remaining(@Nullable Series series, long now) {
        return series == null ? 0 : Math.max(0, series.endsAt() - now);
    }

    private static boolean tooMany(long remaining) {
        return remaining > (BURST - 1) * INTERVAL.toNanos();
    }

    private void log(InetAddress client, long now) {
        if (now - loggedAt < QUIET_NANOS) {
            notLogged++;
            return;
        }
        String others = notLogged == 0 ? "" : "; " + notLogged + " similar warnings were suppressed";
        loggedAt = now;
        notLogged = 0;
        logger.execute(() -> LOG.warn(
                "admin address: {} sent {} invalid or expired tokens and is now limited to 10 attempts per"
                        + " minute{}",
                client.getHostAddress(),
                BURST,
                others));
    }
}
