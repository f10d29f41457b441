package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Answers requests from a shared cache (RFC 9111), once they have passed all filters.
 *
 * @param on false keeps a request out of the cache, even if another filter turns the cache on
 * @param lifetime the lifetime of a successful response that states none, or zero to store no such response. If several
 *     filters apply to a request, the last one decides
 */
public record CacheSpec(boolean on, Duration lifetime) implements FilterSpec {
    public static final CacheSpec ON = new CacheSpec(true, Duration.ZERO);
    public static final CacheSpec OFF = new CacheSpec(false, Duration.ZERO);

    /** How long after its lifetime a response may still be served while its application is away. */
    public static final Duration LAST_COPY = Duration.ofDays(1);

    /** Returns whether any of an application's filters turns the cache on. */
    public static boolean isOn(Iterable<? extends FilterSpec> filters) {
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof CacheSpec cache && cache.on()) {
                return true;
            }
        }
        return false;
    }
}
