package io.scrimplb.proxy.telemetry;

/**
 * What the cache holds for one application.
 *
 * @param objects the number of stored responses
 * @param bytes the memory that they use, including their compressed copies
 */
public record CacheUsage(int objects, long bytes) {
    public static final CacheUsage NONE = new CacheUsage(0, 0);

    public CacheUsage plus(CacheUsage other) {
        return new CacheUsage(objects + other.objects, bytes + other.bytes);
    }
}
