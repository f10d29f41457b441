package io.scrimplb.proxy.telemetry;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

/**
 * Records the recent latencies of an application or endpoint. Event loops write, and any thread may read.
 *
 * <p>Each loop has two histograms, called rows: one for the current {@link RecentPeriod#PERCENTILE} period and one for
 * the previous period. When a new period starts, the older row is cleared and reused. The rows need 640 bytes per loop
 * and are allocated on first use.
 */
final class LatencyRecorder {
    private static final VarHandle CELL = MethodHandles.arrayElementVarHandle(int[].class);
    private static final AtomicReferenceFieldUpdater<LatencyRecorder, int[]> CELLS =
            AtomicReferenceFieldUpdater.newUpdater(LatencyRecorder.class, int[].class, "cells");

    /**
     * The number of ints in one histogram: one that identifies the time period it covers, followed by one per bucket.
     */
    private static final int ROW = 1 + LatencyDistribution.BUCKETS;

    /**
     * The number of ints reserved for one event loop's two histograms. It is padded to a multiple of 128 bytes to limit
     * false sharing between loops, because processors load cache lines in pairs.
     */
    static final int STRIPE = (2 * ROW + 31) / 32 * 32;

    private static final int[] NONE = {};

    private final int loops;
    private volatile int[] cells = NONE;

    /** @param loops number of event loops, at least 1 */
    LatencyRecorder(int loops) {
        this.loops = loops;
    }

    /** Records a latency. Must be called on the event loop with the given index. */
    void add(int loop, long latencyNanos, long nowNanos) {
        int[] all = cells;
        if (all.length == 0) {
            CELLS.compareAndSet(this, NONE, new int[STRIPE * loops]);
            all = cells;
        }
        int period = (int) RecentPeriod.PERCENTILE.at(nowNanos);
        int row = rowOf(loop, period);
        if (all[row] != period) {
            for (int i = 1; i < ROW; i++) {
                CELL.setOpaque(all, row + i, 0);
            }
            CELL.setRelease(all, row, period);
        }
        int cell = row + 1 + LatencyDistribution.bucket(latencyNanos);
        CELL.setOpaque(all, cell, all[cell] + 1);
    }

    /**
     * Returns the array index of the histogram in which an event loop records the given time period. Each loop
     * alternates between two histograms, so that the previous period stays readable while the current one is recorded.
     */
    private static int rowOf(int loop, int period) {
        return loop * STRIPE + (period & 1) * ROW;
    }

    /** Returns the latencies of the current and the previous time period, merged across all event loops. */
    LatencyDistribution recent(long nowNanos) {
        int[] all = cells;
        int period = (int) RecentPeriod.PERCENTILE.at(nowNanos);
        LatencyDistribution sum = new LatencyDistribution();
        for (int loop = 0; loop < all.length / STRIPE; loop++) {
            for (int of = period - 1; of <= period; of++) {
                int row = rowOf(loop, of);
                if ((int) CELL.getAcquire(all, row) == of) {
                    for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
                        sum.add(bucket, (int) CELL.getOpaque(all, row + 1 + bucket));
                    }
                }
            }
        }
        return sum;
    }
}
