package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.util.Locale;
import java.util.Optional;

/** Learns an application's typical latency in order to detect slow requests. Not thread-safe. */
final class LatencyBaseline {
    /**
     * Each time this many samples (15 minutes) have been added, all counts in the latency baseline are halved. Old
     * latencies thus fade out, but slowly enough that a brief slowdown does not become the new normal.
     */
    private static final int HALF_LIFE = HistorySpan.POINTS;

    /** A request is slow if its latency exceeds the 95th percentile by this factor. */
    private static final double FACTOR = 3;

    private static final double MOST = 0.95;
    private static final double NANOS_PER_SECOND = 1e9;

    private static final double HALF = 0.5;

    /**
     * Minimum number of recorded latencies before the baseline is trusted. This takes only about 100 requests, because
     * sampling windows overlap and record each request about ten times.
     */
    private static final int ENOUGH = 1_000;

    /** Minimum number of requests in a sample for its median to be meaningful. */
    private static final int FEWEST = 20;

    /** Latencies below this value never count as slow, because users do not notice them. */
    private static final long LEAST_SLOW_NANOS = 100_000_000;

    private LatencyDistribution usual = new LatencyDistribution();
    private LatencyDistribution last = new LatencyDistribution();
    private int samples;

    void add(LatencyDistribution recent) {
        last = recent;
        usual.add(recent);
        samples++;
        if (samples == HALF_LIFE) {
            samples = 0;
            LatencyDistribution half = new LatencyDistribution();
            for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
                half.add(bucket, usual.count(bucket) / 2);
            }
            usual = half;
        }
    }

    /**
     * Clears the latest sample when the application disappears. The baseline is kept in case the application returns.
     */
    void gone() {
        if (last.count() > 0) {
            last = new LatencyDistribution();
        }
    }

    /**
     * Returns a short description if the median latency of the latest sample is far above the usual median.
     *
     * <p>The 95th percentile would not work here. Slow requests also feed the baseline and would raise its 95th
     * percentile within minutes, making an ongoing slowdown look normal.
     */
    Optional<String> slowness() {
        double now = last.percentile(HALF);
        double before = usual.percentile(HALF);
        return usual.count() >= ENOUGH
                        && last.count() >= FEWEST
                        && now > FACTOR * before
                        && now * NANOS_PER_SECOND > LEAST_SLOW_NANOS
                ? Optional.of(String.format(
                        Locale.ROOT, "its median response time is %.2f s, compared with the usual %.2f s", now, before))
                : Optional.empty();
    }

    /** Returns the latency threshold for slow requests, or 0 if there is not enough data. */
    long slowNanos() {
        return usual.count() < ENOUGH
                ? 0
                : Math.max(LEAST_SLOW_NANOS, (long) (FACTOR * usual.percentile(MOST) * NANOS_PER_SECOND));
    }
}
