package io.scrimplb.proxy.endpoint;

/**
 * The ramp-up period of a newly added endpoint. Its share of the requests grows in steps so that its caches and JIT
 * compiler can warm up.
 *
 * @param beganNanos the start time, as a {@link System#nanoTime()} value
 * @param lengthNanos the time until the endpoint receives its full share; must be positive
 */
public record SlowStart(long beganNanos, long lengthNanos) {
    private static final int STEPS = 10;

    /** Returns the current traffic multiplier for the endpoint. It rises from 0.1 to 1. */
    public double share(long nowNanos) {
        long elapsed = Math.max(0, nowNanos - beganNanos);
        return elapsed >= lengthNanos ? 1 : (double) (STEPS * elapsed / lengthNanos + 1) / STEPS;
    }

    /** Returns whether the ramp-up has finished. */
    public boolean over(long nowNanos) {
        return nowNanos - beganNanos >= lengthNanos;
    }
}
