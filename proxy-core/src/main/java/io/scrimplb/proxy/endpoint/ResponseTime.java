package io.scrimplb.proxy.endpoint;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Moving average of the time to the first byte of a response, which rises faster than it sinks (after the peak EWMA of Finagle's
 * balancer {@code p2cPeakEwma}). So an endpoint that becomes slow is noticed after a few slow responses.
 *
 * <p>Without responses, the average sinks too. So a slow endpoint gets a request now and then, which shows whether it has recovered.
 *
 * <p>All event loops write it without a lock. If two do so at the same time, one response is forgotten, which does no harm.
 */
public final class ResponseTime {
    /** Time in which the weight of a response sinks to half. */
    static final long HALF_LIFE_NANOS = 5_000_000_000L;

    /**
     * What a response counts that is slower than the average. With 1, as in Finagle, a single long request would keep others away from
     * its endpoint for seconds: in the simulation, if 1 % of the requests are long, the 99th percentile is then a fifth higher.
     */
    private static final double RISE = 0.3;

    /** Time in which one usual response is enough. Else the processors would pass this object around for every request. */
    private static final long SAMPLE_NANOS = 1_000_000;

    /** Least that a quicker response counts. So one slow response is soon forgotten, however quickly the next ones come. */
    private static final double FALL = 0.2;

    /** A recent time is kept in a byte, as the square root of so many ns. That covers 4 s, in steps of 2 ms at 16 ms. */
    private static final long UNIT_NANOS = 62_500;

    private static final int MAX_ROOT = 0xff;

    /** Fewer responses say nothing: the first ones of an application are often slow. */
    private static final int LEAST_RESPONSES = 4;

    private static final VarHandle RECENT;
    private static final VarHandle AVERAGE;
    private static final VarHandle SEEN;

    static {
        try {
            RECENT = MethodHandles.lookup().findVarHandle(ResponseTime.class, "recent", long.class);
            AVERAGE = MethodHandles.lookup().findVarHandle(ResponseTime.class, "averageNanos", long.class);
            SEEN = MethodHandles.lookup().findVarHandle(ResponseTime.class, "seenNanos", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    // Only accessed by the handles, so that no thread sees half a value.

    /** At the time of the last response; 0 before the first. */
    @SuppressWarnings("unused")
    private long averageNanos;

    /** Time of the last response. */
    @SuppressWarnings("unused")
    private long seenNanos;

    /** The last eight response times. 0 stands for none. */
    @SuppressWarnings("unused")
    private long recent;

    /** Part of the last eight responses that took longer than this, 0 to 1. Their times sink like the average. 0 before the fourth. */
    public double shareAbove(double nanos, long nowNanos) {
        double unit = weight(nowNanos) * UNIT_NANOS;
        int all = 0;
        int above = 0;
        for (long roots = (long) RECENT.getOpaque(this); roots != 0; roots >>>= Byte.SIZE) {
            long root = roots & MAX_ROOT;
            all++;
            above += unit * root * root > nanos ? 1 : 0;
        }
        return all < LEAST_RESPONSES ? 0 : (double) above / all;
    }

    /** The average in ns, at least 1; 0 before the first response. */
    public long nanos(long nowNanos) {
        long average = (long) AVERAGE.getOpaque(this);
        return average == 0 ? 0 : Math.max(1, (long) (average * weight(nowNanos)));
    }

    /**
     * Adds a response.
     *
     * @param nanos its time to the first byte, or how long somebody waited for it in vain
     * @param failed whether it was an error. Errors often come quickly; they must not make an endpoint look good
     * @param nowNanos as {@link System#nanoTime()}
     */
    public void observe(long nanos, boolean failed, long nowNanos) {
        long average = (long) AVERAGE.getOpaque(this);
        boolean usual = nanos < 2 * average;
        if ((failed && nanos <= average) || (usual && nowNanos - (long) SEEN.getOpaque(this) < SAMPLE_NANOS)) {
            return;
        }
        double weight = average == 0 ? 0 : nanos > average ? 1 - RISE : Math.min(1 - FALL, weight(nowNanos));
        long next = (long) (average * weight + nanos * (1 - weight));
        AVERAGE.setOpaque(this, Math.max(1, next));
        SEEN.setOpaque(this, nowNanos);
        long root = Math.min(MAX_ROOT, Math.max(1, (long) Math.sqrt((double) nanos / UNIT_NANOS)));
        RECENT.setOpaque(this, ((long) RECENT.getOpaque(this) << Byte.SIZE) | root);
    }

    /** What the average still counts: 1/2 after a half-life, 1/4 after two, and on a straight line between them, without exp(). */
    private double weight(long nowNanos) {
        long age = Math.max(0, nowNanos - (long) SEEN.getOpaque(this));
        long halves = Math.min(62, age / HALF_LIFE_NANOS);
        double rest = (double) (age - halves * HALF_LIFE_NANOS) / HALF_LIFE_NANOS;
        return rest >= 1 ? 0 : (1 - rest / 2) / (1L << halves);
    }
}
