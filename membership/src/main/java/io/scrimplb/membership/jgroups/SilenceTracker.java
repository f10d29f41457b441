package io.scrimplb.membership.jgroups;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Measures how long other members have been silent. Time during which this process was paused is not counted, because
 * it would make all members appear silent. {@link #received} is thread-safe, but {@link #findQuiet} must be called from
 * a single thread.
 *
 * @param <M> the member type
 */
final class SilenceTracker<M> {
    private static final class Silence {
        private volatile boolean broken = true;

        // Accessed only by the thread that calls findQuiet.
        private long nanos;
        private long askedAtNanos;
    }

    private static final long NOT_ASKED = -1;

    /**
     * If this process freezes, for example during garbage collection, all members seem to have gone silent. To avoid
     * false alarms, the time between two checks counts as at most 500 ms.
     */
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
     * Finds the members that have been silent long enough to need a ping. Call this twice a second.
     *
     * @param watched the members to track; all others are forgotten
     * @param quietMillis the silence threshold for each member
     * @return the members to ping, each mapped to the milliseconds since its first unanswered ping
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
}
