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
     * The length of a histogram, in ints. The first int identifies the time period, and the rest are the bucket counts.
     */
    private static final int ROW = 1 + LatencyDistribution.BUCKETS;

    /**
     * The number of ints per event loop, enough for two histograms. To limit false sharing, the size is rounded up to a
     * multiple of 128 bytes (two cache lines).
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
     * Returns the array offset of the histogram for an event loop and a time period. Even and odd periods use separate
     * histograms, so the previous period remains available.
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
            for (int index = period - 1; index <= period; index++) {
                int row = rowOf(loop, index);
                if ((int) CELL.getAcquire(all, row) == index) {
                    for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
                        sum.add(bucket, (int) CELL.getOpaque(all, row + 1 + bucket));
                    }
                }
            }
        }
        return sum;
    }
}
