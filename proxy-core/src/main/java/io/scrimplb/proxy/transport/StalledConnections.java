package io.scrimplb.proxy.transport;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Closes connections of one event loop if too many bytes wait for slow clients and endpoints: first those on which nothing has
 * moved for the longest time. So others always find memory. Runs on the loop's thread.
 */
final class StalledConnections {
    /** The stalls are measured from this part of the limit on. Below it, a count costs no memory. */
    private static final int MEASURED_PART = 2;

    /**
     * If the loop's share may be used up, the bytes are counted again after this part of it, without waiting for the next
     * sweep.
     */
    private static final int RECOUNTED_PART = 8;

    private record Stalled(Swept connection, long nanos) {}

    private final Loop loop;
    private final HeldMemory memory;
    private Map<Swept, StallTimer> timers = new IdentityHashMap<>();
    private long heldBytes;

    /** Bytes that had to wait since the last count. Some may have left meanwhile. */
    private long newBytes;

    private boolean recounts;

    StalledConnections(Loop loop, HeldMemory memory) {
        this.loop = loop;
        this.memory = memory;
    }

    /** Bytes have to wait for a peer. Cheap, but only to be called if a socket has not accepted them. */
    void waiting(int bytes) {
        newBytes += bytes;
        long share = memory.share();
        if (newBytes > share / RECOUNTED_PART && heldBytes + newBytes > share && !recounts) {
            recounts = true;
            // Later, because a handler is running.
            loop.executor().execute(() -> check(loop.tick()));
        }
    }

    /** Counts the waiting bytes, and closes connections if there are too many. */
    void check(long nowNanos) {
        recounts = false;
        newBytes = 0;
        long before = heldBytes;
        heldBytes = 0;
        loop.forEachSwept(one -> heldBytes += one.heldBytes());
        long all = memory.add(heldBytes - before);
        if (all <= memory.limitBytes() / MEASURED_PART) {
            if (!timers.isEmpty()) {
                timers = new IdentityHashMap<>();
            }
            return;
        }
        List<Stalled> stalled = measure(nowNanos);
        if (all > memory.limitBytes() && heldBytes > memory.share()) {
            stalled.sort(Comparator.comparingLong(Stalled::nanos).reversed());
            close(stalled, all - memory.limitBytes());
        }
    }

    private List<Stalled> measure(long nowNanos) {
        Map<Swept, StallTimer> known = timers;
        Map<Swept, StallTimer> present = new IdentityHashMap<>();
        List<Stalled> stalled = new ArrayList<>();
        loop.forEachSwept(one -> {
            if (one.heldBytes() > 0) {
                StallTimer timer = known.get(one);
                if (timer == null) {
                    timer = new StallTimer();
                    timer.restart(nowNanos);
                }
                present.put(one, timer);
                stalled.add(new Stalled(one, timer.sinceRise(one.progressMark(), nowNanos)));
            }
        });
        timers = present;
        return stalled;
    }

    /** @param excess bytes above the limit, over all loops. This loop need not free more, even if it holds most of them */
    private void close(List<Stalled> longestFirst, long excess) {
        long before = heldBytes;
        // A little more than necessary, so that not every new byte closes a connection.
        long enough = Math.max(memory.share(), heldBytes - excess) - memory.share() / RECOUNTED_PART;
        for (Stalled next : longestFirst) {
            if (heldBytes <= enough) {
                break;
            }
            loop.guarded(next.connection(), this::cutOff);
        }
        memory.add(heldBytes - before);
    }

    private void cutOff(Swept one) {
        heldBytes -= one.heldBytes();
        memory.connectionClosed();
        one.cutOff();
    }
}
