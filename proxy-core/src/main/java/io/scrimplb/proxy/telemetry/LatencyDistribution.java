package io.scrimplb.proxy.telemetry;

/**
 * A latency histogram. Histograms from several endpoints or load balancers can be merged without distorting the
 * percentiles. Not thread-safe.
 *
 * <p>The range between consecutive powers of two is divided into four equal buckets. Percentiles are accurate to within
 * 11%. Latencies below 0.13 ms share the first bucket, and latencies above 69 s share the last.
 */
public final class LatencyDistribution {
    /** Latencies below 2^17 ns (0.13 ms) all go into the first bucket. */
    private static final int FIRST_EXPONENT = 17;

    /** Latencies of 2^(35 + 1) ns (68.7 s) or more all go into the last bucket. */
    private static final int LAST_EXPONENT = 35;

    private static final int BITS = 2;
    private static final int PER_EXPONENT = 1 << BITS;
    private static final double NANOS_PER_SECOND = 1e9;

    /** Number of buckets. */
    public static final int BUCKETS = 2 + (LAST_EXPONENT - FIRST_EXPONENT + 1) * PER_EXPONENT;

    private final long[] counts = new long[BUCKETS];

    /** Returns the index of the histogram bucket that a latency falls into. */
    public static int bucket(long nanos) {
        int exponent = 63 - Long.numberOfLeadingZeros(nanos | 1);
        if (exponent < FIRST_EXPONENT || nanos < 0) {
            return 0;
        }
        if (exponent > LAST_EXPONENT) {
            return BUCKETS - 1;
        }
        int linear = (int) (nanos >>> (exponent - BITS)) & (PER_EXPONENT - 1);
        return 1 + (exponent - FIRST_EXPONENT) * PER_EXPONENT + linear;
    }

    /** The lower end of a bucket in nanoseconds. */
    private static double start(int bucket) {
        int step = bucket - 1;
        return (double) (1L << (FIRST_EXPONENT + step / PER_EXPONENT))
                * (PER_EXPONENT + step % PER_EXPONENT)
                / PER_EXPONENT;
    }

    /**
     * Adds samples to a bucket.
     *
     * @param bucket from 0 to {@link #BUCKETS} - 1
     * @param count the number of samples, not negative
     */
    public void add(int bucket, long count) {
        counts[bucket] += count;
    }

    /** Adds all latencies of another distribution. */
    public void add(LatencyDistribution other) {
        for (int i = 0; i < BUCKETS; i++) {
            counts[i] += other.counts[i];
        }
    }

    /** Number of latencies in a bucket. */
    public long count(int bucket) {
        return counts[bucket];
    }

    /** Returns the total number of samples. */
    public long count() {
        long sum = 0;
        for (long count : counts) {
            sum += count;
        }
        return sum;
    }

    /**
     * Returns a latency percentile.
     *
     * @param share the quantile from 0 to 1, such as 0.95
     * @return the latency in seconds, or 0 if there are no samples
     */
    public double percentile(double share) {
        long rank = Math.max(1, (long) Math.ceil(share * count()));
        long seen = 0;
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            seen += counts[bucket];
            if (seen >= rank) {
                return middle(bucket) / NANOS_PER_SECOND;
            }
        }
        return 0;
    }

    /**
     * Returns the latency, in nanoseconds, that is reported for all samples in a bucket. It is the harmonic mean of the
     * bucket's bounds, which keeps the worst relative error as small as possible.
     */
    private static double middle(int bucket) {
        if (bucket == 0 || bucket == BUCKETS - 1) {
            return start(Math.max(1, bucket));
        }
        double low = start(bucket);
        double high = start(bucket + 1);
        return 2 * low * high / (low + high);
    }
}
