package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;

/**
 * A distribution of latencies in {@link #BYTES} bytes, for long series. Each byte is the bucket that a certain share of the requests did
 * not exceed. The percentiles that are shown are among these shares, so they are the same as those of the distribution. Sketches of
 * several load balancers can be merged. The result is then wrong by one share at most, such as the 90th percentile instead of the 95th.
 */
final class LatencySketch {
    /** In thousandths, ascending. */
    private static final int[] SHARES = {200, 500, 700, 800, 900, 950, 990, 1_000};

    static final int BYTES = SHARES.length;

    private static final double WHOLE = 1_000;

    private LatencySketch() {}

    /** Writes a sketch. Without latencies, all bytes are 0. */
    static void write(LatencyDistribution latencies, byte[] to, int at) {
        long all = latencies.count();
        long seen = 0;
        int bucket = -1;
        for (int i = 0; i < BYTES; i++) {
            long rank = Math.max(1, (long) Math.ceil(SHARES[i] / WHOLE * all));
            while (all > 0 && seen < rank) {
                bucket++;
                seen += latencies.count(bucket);
            }
            to[at + i] = (byte) (bucket + 1);
        }
    }

    /**
     * Adds the latencies of a sketch to a distribution.
     *
     * @param weight such as the number of requests
     */
    static void addTo(LatencyDistribution sum, byte[] from, int at, double weight) {
        int before = 0;
        for (int i = 0; i < BYTES; i++) {
            int bucket = from[at + i] - 1;
            if (bucket >= 0 && bucket < LatencyDistribution.BUCKETS) {
                sum.add(bucket, Math.max(1, Math.round((SHARES[i] - before) * weight)));
            }
            before = SHARES[i];
        }
    }
}
