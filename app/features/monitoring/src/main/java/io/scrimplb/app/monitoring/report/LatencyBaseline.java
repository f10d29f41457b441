package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.util.Locale;
import java.util.Optional;

/** Learns an application's typical latency in order to detect slow requests. Not thread-safe. */
final class LatencyBaseline {
    /**
     * The half-life of a latency measurement: 15 minutes, expressed as a number of samples. This is long enough that a
     * brief slowdown barely changes the baseline.
     */
    private static final int HALF_LIFE = HistorySpan.POINTS;

    /** A request is slow if its latency is more than three times the usual 95th percentile. */
    private static final double FACTOR = 3;

    private static final double MOST = 0.95;
    private static final double NANOS_PER_SECOND = 1e9;

    private static final double HALF = 0.5;

    /**
     * Minimum number of measurements for a reliable baseline. Sampling windows overlap, so each request yields about
     * ten measurements, and the minimum is reached after about 100 requests.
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
    void clearSample() {
        if (last.count() > 0) {
            last = new LatencyDistribution();
        }
    }

    /**
     * Returns a short message if the median latency is far above its usual value. We compare medians because a few
     * minutes of slow requests barely change the long-term median.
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
