package io.scrimplb.proxy.telemetry;

/**
 * How many requests took how long. Distributions of several endpoints or load balancers can be added, and their percentiles stay right.
 * Not thread-safe.
 *
 * <p>The buckets are log-linear, as in HdrHistogram: each power of two has four buckets of equal width. A percentile is therefore wrong
 * by 11 % at most. Latencies below 0.13 ms share the first bucket, and those above 69 s the last one.
 */
public final class LatencyDistribution {
    /** The first power of two with buckets of its own: 131,072 ns. */
    private static final int FIRST_EXPONENT = 17;

    /** The last one: 2^35 ns. Its buckets end at 68.7 s. */
    private static final int LAST_EXPONENT = 35;

    private static final int BITS = 2;
    private static final int PER_EXPONENT = 1 << BITS;
    private static final double NANOS_PER_SECOND = 1e9;

    /** Number of buckets. */
    public static final int BUCKETS = 2 + (LAST_EXPONENT - FIRST_EXPONENT + 1) * PER_EXPONENT;

    private final long[] counts = new long[BUCKETS];

    /** The bucket of a latency. */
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
     * Adds a number of latencies.
     *
     * @param bucket from 0 to {@link #BUCKETS} - 1
     * @param count 0 or more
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

    /** Number of all latencies. */
    public long count() {
        long all = 0;
        for (long count : counts) {
            all += count;
        }
        return all;
    }

    /**
     * The latency that this share of the requests did not exceed.
     *
     * @param share such as 0.95; from 0 to 1
     * @return in seconds; 0 if there are no latencies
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

    /** The value whose relative distance to both ends of the bucket is the same. */
    private static double middle(int bucket) {
        if (bucket == 0 || bucket == BUCKETS - 1) {
            return start(Math.max(1, bucket));
        }
        double low = start(bucket);
        double high = start(bucket + 1);
        return 2 * low * high / (low + high);
    }
}
