package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;

/**
 * Compresses a latency histogram into a "sketch" that is small enough to store for every chart point. A sketch keeps
 * only a few percentiles, including all that users see. Each percentile is stored as a one-byte bucket number.
 *
 * <p>Merging sketches gives approximate results. For example, the merged 95th percentile may really be the 90th.
 */
final class LatencySketch {
    /** The stored percentiles in thousandths, in ascending order. */
    private static final int[] SHARES = {200, 500, 700, 800, 900, 950, 990, 1_000};

    static final int BYTES = SHARES.length;

    private static final double WHOLE = 1_000;

    private LatencySketch() {}

    /**
     * Stores the percentiles of {@code latencies} in the array {@code to}, starting at offset {@code at}. An empty
     * distribution is stored as zeros.
     */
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
     * @param weight how much this sketch counts relative to others, for example its number of requests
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
