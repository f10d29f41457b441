package io.scrimplb.proxy.telemetry;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

/**
 * A group of counters with a separate copy for each event loop. Loops count without contention, and readers sum the
 * copies. A sum may miss a concurrent update.
 *
 * <p>The group can also report how much a counter has grown recently. For this, {@link #mark} saves a checkpoint of the
 * counters once per time period, and readers subtract the checkpoint from the current value.
 */
public final class StripedCounters {
    private static final VarHandle CELL = MethodHandles.arrayElementVarHandle(long[].class);
    private static final AtomicReferenceFieldUpdater<StripedCounters, long[]> CELLS =
            AtomicReferenceFieldUpdater.newUpdater(StripedCounters.class, long[].class, "cells");

    /**
     * Each event loop's counters are padded to a multiple of 16 longs to limit false sharing. Sixteen longs fill two
     * cache lines, and processors load cache lines in pairs.
     */
    private static final int STRIPE_ALIGNMENT = 16;

    private static final long[] NONE = {};

    private final int size;
    private final int stripe;
    private final int loops;

    /**
     * The counter values, in one section per event loop. If recent increases are tracked, each section also holds two
     * earlier copies of its counters. Each copy starts with the number of its time period.
     *
     * <p>Allocated on first use, because most applications in a large cluster stay idle for a long time.
     */
    private volatile long[] cells = NONE;

    private StripedCounters(int loops, int size, int marks) {
        this.loops = loops;
        this.size = size;
        int all = size + marks * (1 + size);
        this.stripe = (all + STRIPE_ALIGNMENT - 1) / STRIPE_ALIGNMENT * STRIPE_ALIGNMENT;
    }

    /**
     * @param loops number of event loops, at least 1
     * @param size number of counters, at least 1
     */
    public StripedCounters(int loops, int size) {
        this(loops, size, 0);
    }

    /** Creates counters that also track recent increases. See the constructor for the parameters. */
    static StripedCounters withRecent(int loops, int size) {
        return new StripedCounters(loops, size, 2);
    }

    /** Adds to a counter. Must be called on the event loop with the given index. */
    public void add(int loop, int counter, long amount) {
        long[] row = cells;
        if (row.length == 0) {
            row = make();
        }
        int cell = loop * stripe + counter;
        CELL.setOpaque(row, cell, row[cell] + amount);
    }

    /** Allocates the cells. Concurrent callers all receive the same array. */
    private long[] make() {
        CELLS.compareAndSet(this, NONE, new long[stripe * loops]);
        return cells;
    }

    /**
     * Saves a copy of an event loop's counters if a new time period has begun. The copy is the baseline for measuring
     * recent increases. Each loop must call this method before every update. Requires an instance created by {@link
     * #withRecent}.
     */
    void mark(int loop, long nowNanos) {
        long[] row = cells;
        if (row.length == 0) {
            row = make();
        }
        long period = RecentPeriod.RATE.at(nowNanos);
        int first = loop * stripe;
        int mark = markOf(first, period);
        if (row[mark] != period) {
            for (int i = 0; i < size; i++) {
                CELL.setOpaque(row, mark + 1 + i, row[first + i]);
            }
            CELL.setRelease(row, mark, period);
        }
    }

    /**
     * Returns the array index of the counter values saved at the start of {@code period}. Two slots are used
     * alternately, so that the previous period's values remain available.
     *
     * @param first the index of the event loop's first counter
     */
    private int markOf(int first, long period) {
        return first + size + (int) (period & 1) * (1 + size);
    }

    /** The sum over all loops. Any thread may call this. */
    public long sum(int counter) {
        long[] row = cells;
        long sum = 0;
        for (int cell = counter; cell < row.length; cell += stripe) {
            sum += (long) CELL.getOpaque(row, cell);
        }
        return sum;
    }

    /**
     * Returns a counter's increase in the {@link RecentPeriod#RATE} window across all loops. May be called from any
     * thread.
     */
    long recent(int counter, long nowNanos) {
        long[] row = cells;
        long period = RecentPeriod.RATE.at(nowNanos);
        long sum = 0;
        for (int first = 0; first < row.length; first += stripe) {
            int mark = markOf(first, period - 1);
            if ((long) CELL.getAcquire(row, mark) != period - 1) {
                // This event loop was idle in the previous period and took no snapshot of its counters. Measure the
                // increase since the current period's snapshot instead.
                mark = markOf(first, period);
                if ((long) CELL.getAcquire(row, mark) != period) {
                    continue;
                }
            }
            long before = (long) CELL.getOpaque(row, mark + 1 + counter);
            sum += (long) CELL.getOpaque(row, first + counter) - before;
        }
        return sum;
    }
}
