package io.scrimplb.membership.jgroups;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Measures how long other members were silent. Time in which this process was paused does not count: after a long pause
 * everybody seems silent, and nobody is. {@link #received} is thread-safe, {@link #findQuiet} is for one thread.
 *
 * @param <M> a member
 */
final class SilenceTracker<M> {
    private static final class Silence {
        private volatile boolean broken = true;

        // Only for the thread of findQuiet.
        private long nanos;
        private long askedAtNanos;
    }

    private static final long NOT_ASKED = -1;

    /** At most this much of the time between two checks counts. */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Map<M, Silence> silences = new ConcurrentHashMap<>();
    private long checkedNanos;

    void received(M member) {
        Silence silence = silences.get(member);
        if (silence != null) {
            silence.broken = true;
        }
    }

    /**
     * Finds the members to ask for a heartbeat. Call it twice a second.
     *
     * @param watched silence begins now for new ones, and is forgotten for others
     * @param quietMillis how long a member may be silent before it is asked
     * @return for each of them, how long it has been asked in vain, ms
     */
    Map<M, Long> findQuiet(Collection<M> watched, ToLongFunction<M> quietMillis, long nowNanos) {
        long passed = Math.min(nowNanos - checkedNanos, MAX_STEP_NANOS);
        checkedNanos = nowNanos;
        Map<M, Long> quiet = new HashMap<>();
        for (M member : watched) {
            Silence silence = silences.computeIfAbsent(member, m -> new Silence());
            if (silence.broken) {
                silence.broken = false;
                silence.nanos = 0;
                silence.askedAtNanos = NOT_ASKED;
            } else {
                silence.nanos += passed;
            }
            if (silence.askedAtNanos == NOT_ASKED
                    && silence.nanos >= TimeUnit.MILLISECONDS.toNanos(quietMillis.applyAsLong(member))) {
                silence.askedAtNanos = silence.nanos;
            }
            if (silence.askedAtNanos != NOT_ASKED) {
                quiet.put(member, TimeUnit.NANOSECONDS.toMillis(silence.nanos - silence.askedAtNanos));
            }
        }
        if (silences.size() > watched.size()) {
            silences.keySet().retainAll(new HashSet<>(watched));
        }
        return quiet;
    }

    Map<M, ?> watched() {
        return silences;
    }
}
