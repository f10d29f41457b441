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
 * Rate-limits failed authentication attempts per client address, allowing a burst of {@value #BURST} and then one
 * attempt every 6 seconds. Each address has a token bucket, stored as the time at which it will be full again (the
 * generic cell rate algorithm, ITU-T I.371). Not thread-safe.
 */
final class FailedLoginLimiter {
    static final int BURST = 10;
    static final Duration INTERVAL = Duration.ofSeconds(6);
    /**
     * Maximum number of tracked addresses, which use about 200 bytes each. Above the limit, the address that failed
     * least recently is evicted.
     */
    static final int MAX_SOURCES = 1024;
    /**
     * IPv6 clients are grouped by /48 prefix, because anyone can get such a network for free and use all of its
     * addresses.
     */
    private static final int IPV6_NETWORK_BYTES = 6;

    private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Logger LOG = LoggerFactory.getLogger(FailedLoginLimiter.class);

    /** The tracked sources, ordered from the least to the most recent failure. */
    private final Map<Object, Series> sources = new LinkedHashMap<>();

    private final Executor logger;
    private final LongSupplier clock;
    private long loggedAt;
    private int notLogged;

    /**
     * A run of failed attempts from one source without a long pause.
     *
     * @param endsAt the clock time in nanoseconds at which the source's bucket is full again
     * @param logged whether the series has been logged
     */
    private record Series(long endsAt, boolean logged) {}

    /**
     * Creates a limiter.
     *
     * @param logger the executor that writes log messages, because the calling thread must not block on logging
     * @param clock a time source like {@link System#nanoTime()}
     */
    FailedLoginLimiter(Executor logger, LongSupplier clock) {
        this.logger = logger;
        this.clock = clock;
        this.loggedAt = clock.getAsLong() - QUIET_NANOS;
    }

    /** Returns whether the client is currently over its limit of failed attempts. */
    boolean tooMany(InetAddress client) {
        return tooMany(remaining(sources.get(source(client)), clock.getAsLong()));
    }

    /**
     * Records a failed attempt. Logs a warning the first time that a run of failures reaches the client's limit. At
     * most one warning a minute is logged across all clients.
     */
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
