package io.scrimplb.app.platform.admin;

import io.scrimplb.io.IpLiteral;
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
 * Rate-limits failed logins. Each client address may fail {@value #BURST} times in a row, and after that once every 6
 * seconds. Not thread-safe.
 *
 * <p>Uses the generic cell rate algorithm (ITU-T I.371), which stores only one timestamp per address.
 */
final class FailedLoginLimiter {
    static final int BURST = 10;
    static final Duration INTERVAL = Duration.ofSeconds(6);
    /** Maximum number of client addresses to track, at about 200 bytes each. Addresses are evicted in LRU order. */
    static final int MAX_SOURCES = 1024;
    /**
     * IPv6 clients are grouped by /48 prefix, because anyone can get such a network for free and use all of its
     * addresses.
     */
    private static final int IPV6_NETWORK_BYTES = 6;

    private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Logger log = LoggerFactory.getLogger(FailedLoginLimiter.class);

    /** The tracked sources, ordered from the least to the most recent failure. */
    private final Map<Object, Series> sources = new LinkedHashMap<>();

    private final Executor logger;
    private final LongSupplier clock;
    private long loggedAt;
    private int notLogged;

    /**
     * The recent failed logins from one client address.
     *
     * @param endsAt when these failures stop counting against the client, in nanoseconds on the limiter's clock
     * @param logged whether these failures have already triggered a warning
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
     * Records a failed login, and logs a warning when the client first reaches its limit. To protect the log, there is
     * at most one warning a minute for all clients together.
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
        logger.execute(() -> log.warn(
                "admin address: {} sent {} invalid or expired tokens and is now limited to 10 attempts per"
                        + " minute{}",
                IpLiteral.toText(client),
                BURST,
                others));
    }
}
