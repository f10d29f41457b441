package io.scrimplb.proxy.behaviour;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The clock of a proxy under test. It stands still until the test moves it, so no timer of the proxy expires because the
 * machine is busy. Each reading is a nanosecond later than the last, so events keep their order. Thread-safe.
 */
public final class ProxyClock implements LongSupplier {
    /** Even {@code PATIENCE} at this speed is shorter than {@code NEVER}. */
    private static final int RUNNING_SPEED = 10;

    /** Far from the real time, so that tests fail if the proxy compares the two clocks. */
    private static final Duration LEAD = Duration.ofDays(1);

    private long realNanos = System.nanoTime();
    private long nanos = realNanos + LEAD.toNanos();
    private int speed;

    @Override
    public synchronized long getAsLong() {
        long real = System.nanoTime();
        nanos += Math.max(1, (real - realNanos) * speed);
        realNanos = real;
        return nanos;
    }

    public synchronized void advance(Duration time) {
        nanos += time.toNanos();
    }

    /** Lets time pass by itself, and faster than the real time. */
    public synchronized void run() {
        realNanos = System.nanoTime();
        speed = RUNNING_SPEED;
    }
}
