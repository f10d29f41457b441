package io.scrimplb.membership.announce;

import io.scrimplb.membership.wire.WireMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the problems that a load balancer reports to each backend and schedules the reports. A report may be lost, so
 * it is resent when the backend announces or connects. Times are milliseconds from a monotonic clock. Not thread-safe.
 */
final class ProblemReports {
    /** Minimum interval between reports to one backend. */
    static final long PAUSE_MILLIS = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final Map<String, Entry> entries = new HashMap<>();

    /** Replaces the problems that the load balancer's registry has found for a backend. */
    void set(String id, List<String> problems, long now) {
        Entry entry = entry(id, problems);
        List<String> bounded = WireMessage.Report.of(problems).problems();
        if (entry != null && !bounded.equals(entry.problems)) {
            entry.problems = bounded;
            entry.changed(now);
        }
    }

    /**
     * Schedules a backend's problem report to be sent again, in case the last one was lost. Sending is delayed briefly,
     * so that the report can cover an announcement that is still being validated.
     */
    void repeat(String id, long now) {
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.due = Math.min(entry.due, now + PAUSE_MILLIS);
        }
    }

    /** Removes the backends that are not in {@code present}. */
    void retain(Set<String> present) {
        entries.keySet().retainAll(present);
    }

    /** Returns the reports that are due, keyed by backend id, and marks them as sent. */
    Map<String, WireMessage.Report> takeDue(long now) {
        Map<String, WireMessage.Report> due = new HashMap<>();
        entries.forEach((id, entry) -> {
            if (entry.due <= now) {
                entry.due = NEVER;
                entry.sentAt = now;
                due.put(id, new WireMessage.Report(entry.problems));
            }
        });
        return due;
    }

    /** Returns the time of the next scheduled report, or empty if there is none. */
    OptionalLong nextDue() {
        return entries.values().stream()
                .mapToLong(entry -> entry.due)
                .filter(due -> due != NEVER)
                .min();
    }

    /** Returns the backend's entry, creating one only if there are problems to record. */
    private @Nullable Entry entry(String id, List<String> problems) {
        return problems.isEmpty() ? entries.get(id) : entries.computeIfAbsent(id, added -> new Entry());
    }

    private static final class Entry {
        private List<String> problems = List.of();
        private long sentAt = Long.MIN_VALUE / 2;
        private long due = NEVER;

        void changed(long now) {
            due = Math.min(due, Math.max(now, sentAt + PAUSE_MILLIS));
        }
    }
}
