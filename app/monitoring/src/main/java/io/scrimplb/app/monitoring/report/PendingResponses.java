package io.scrimplb.app.monitoring.report;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The answers to one question, which arrive in chunks from several load balancers. Thread-safe. */
final class PendingResponses {
    private final Set<String> missing;
    private final Map<String, @Nullable String[]> chunks = new HashMap<>();
    private final Map<String, String> complete = new HashMap<>();

    /** @param asked ids of the load balancers that should answer */
    PendingResponses(Set<String> asked) {
        missing = new HashSet<>(asked);
    }

    /** Adds a chunk. Those of one load balancer come in order. Ignores those of load balancers that were not asked, and impossible ones. */
    synchronized void add(String from, int index, int count, String text) {
        if (!missing.contains(from) || count < 1 || count > GzipChunks.MAX_CHUNKS || index < 0 || index >= count) {
            return;
        }
        @Nullable String[] all = chunks.get(from);
        if (all == null || all.length != count || index == 0) {
            // The first chunk of an answer. One that came before it has lost a chunk, and is of another moment.
            all = new String[count];
            chunks.put(from, all);
        }
        all[index] = text;
        StringBuilder whole = new StringBuilder();
        for (String chunk : all) {
            if (chunk == null) {
                return;
            }
            whole.append(chunk);
        }
        complete.put(from, whole.toString());
        missing.remove(from);
        notifyAll();
    }

    /** Waits until all have answered, or until the time is over. Returns the ids of those that have not. */
    synchronized Set<String> await(long untilNanos) {
        long left = untilNanos - System.nanoTime();
        while (!missing.isEmpty() && left > 0) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
            left = untilNanos - System.nanoTime();
        }
        return Set.copyOf(missing);
    }

    /** The complete answers, by the id of the load balancer. */
    synchronized Map<String, String> complete() {
        return Map.copyOf(complete);
    }
}
