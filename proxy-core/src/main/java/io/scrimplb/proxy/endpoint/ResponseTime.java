package io.scrimplb.proxy.endpoint;

/**
 * A moving average of the time to first byte that rises faster than it falls, modelled on Finagle's {@code p2cPeakEwma}
 * balancer. A slowdown is therefore detected within a few responses.
 *
 * <p>The average also decays while there are no responses, so a slow endpoint occasionally receives a request that
 * shows whether it has recovered.
 *
 * <p>All event loops update the average without locking. A race may lose a sample, which is harmless.
 */
public final class ResponseTime {
    /** Time after which a sample's weight has decayed by half. */
    static final long HALF_LIFE_NANOS = 5_000_000_000L;

    /**
     * A slow response raises the average by 30% of the difference, so that one outlier does not divert traffic for
     * seconds. Using 100%, as Finagle does, made p99 latency 20% worse in a simulation.
     */
    private static final double RISE = 0.3;

    /**
     * Minimum interval between samples, so that event loops do not contend for the same cache line on every request. An
     * unusually slow response is always recorded.
     */
    private static final long SAMPLE_NANOS = 1_000_000;

    /**
     * The minimum weight of a fast response in the moving average. For example, a 50 ms response lowers a 100 ms
     * average to 90 ms or less.
     */
    private static final double FALL = 0.2;

    /**
     * A response time is packed into one byte as {@code sqrt(nanos / UNIT_NANOS)}. This encoding covers up to 4 s and
     * is most precise for short times. For example, the resolution at 16 ms is 2 ms.
     */
    private static final long UNIT_NANOS = 62_500;

    private static final int MAX_ROOT = 0xff;

    /**
     * Minimum number of samples before an endpoint can be judged slow, because an application's first responses are
     * often slower than usual.
     */
    private static final int MIN_RESPONSES = 4;

    /** The average as of the latest response, or 0 if there has been none. */
    private volatile long averageNanos;

    /** Time of the last response. */
    private volatile long seenNanos;

    /** The last eight response times, one per byte. A zero byte means no sample. */
    private volatile long recent;

    /**
     * Returns the fraction of recent responses that took longer than {@code nanos}. Considers the last eight responses,
     * and returns 0 if there are fewer than four. The recorded times decay while the endpoint is idle, so that it does
     * not look slow forever.
     */
    public double shareAbove(double nanos, long nowNanos) {
        double unit = weight(nowNanos) * UNIT_NANOS;
        int all = 0;
        int above = 0;
        for (long roots = recent; roots != 0; roots >>>= Byte.SIZE) {
            long root = roots & MAX_ROOT;
            all++;
            above += unit * root * root > nanos ? 1 : 0;
        }
        return all < MIN_RESPONSES ? 0 : (double) above / all;
    }

    /** Returns the average in nanoseconds (at least 1), or 0 if there has been no response. */
    public long nanos(long nowNanos) {
        long average = averageNanos;
        return average == 0 ? 0 : Math.max(1, (long) (average * weight(nowNanos)));
    }

    /**
     * Records a response time. A failed request can only raise the average, so that quick errors do not make an
     * endpoint look fast.
     *
     * @param nanos the time to first byte, or the time spent waiting if no response arrived
     * @param failed whether the request failed
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void observe(long nanos, boolean failed, long nowNanos) {
        long average = averageNanos;
        boolean usual = nanos < 2 * average;
        if ((failed && nanos <= average) || (usual && nowNanos - seenNanos < SAMPLE_NANOS)) {
            return;
        }
        double weight = average == 0 ? 0 : nanos > average ? 1 - RISE : Math.min(1 - FALL, weight(nowNanos));
        long next = (long) (average * weight + nanos * (1 - weight));
        averageNanos = Math.max(1, next);
        seenNanos = nowNanos;
        long root = Math.min(MAX_ROOT, Math.max(1, (long) Math.sqrt((double) nanos / UNIT_NANOS)));
        long earlier = recent;
        recent = (earlier << Byte.SIZE) | root;
    }

    /**
     * Returns the factor by which the average has decayed since the last response: 1/2 after one half-life, 1/4 after
     * two, and so on. Values in between are interpolated linearly to avoid calling exp().
     */
    private double weight(long nowNanos) {
        long age = Math.max(0, nowNanos - seenNanos);
        long halves = Math.min(62, age / HALF_LIFE_NANOS);
        double rest = (double) (age - halves * HALF_LIFE_NANOS) / HALF_LIFE_NANOS;
        return rest >= 1 ? 0 : (1 - rest / 2) / (1L << halves);
    }
}
