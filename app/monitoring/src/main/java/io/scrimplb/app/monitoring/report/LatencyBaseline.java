package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.util.Locale;
import java.util.Optional;

/** Learns how long the requests of an application usually take, to tell which ones are slow. Not thread-safe. */
final class LatencyBaseline {
    /** Samples after which the earlier ones count half: a quarter of an hour. So a disturbance of some minutes does not become usual. */
    private static final int HALF_LIFE = HistorySpan.POINTS;

    /** A request is slow if it takes this many times as long as 95 of 100 requests do. */
    private static final double FACTOR = 3;

    private static final double MOST = 0.95;
    private static final double NANOS_PER_SECOND = 1e9;

    private static final double HALF = 0.5;

    /** Requests that tell what is usual. Each counts in about ten samples. */
    private static final int ENOUGH = 1_000;

    /** Requests in a sample. The median of fewer is chance. */
    private static final int FEWEST = 20;

    /** Nobody notices less. */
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

    /** The application is not offered now, so it is not slow either. What was usual is kept for its return. */
    void gone() {
        if (last.count() > 0) {
            last = new LatencyDistribution();
        }
    }

    /**
     * How the last sample was slower than usual, in a few words; empty if it was not. Compares the medians: within minutes, a disturbance would
     * change what 95 of 100 requests usually take.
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

    /** The latency from which on a request is slow; 0 if too little is known. */
    long slowNanos() {
        return usual.count() < ENOUGH
                ? 0
                : Math.max(LEAST_SLOW_NANOS, (long) (FACTOR * usual.percentile(MOST) * NANOS_PER_SECOND));
    }
}
