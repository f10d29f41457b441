package io.scrimplb.app.platform.process;

import io.scrimplb.app.model.problem.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Holds one component's current problems, and remembers when each was first seen. Thread-safe.
 *
 * <p>Two reports are the same problem if they have the same subject (such as "blog") and condition (such as "down"). If
 * no condition is given, their messages are compared instead.
 */
public final class Problems implements Supplier<List<Problem>> {
    /** Maximum number of problems kept by {@link #report}. The oldest is evicted first. */
    static final int MAX_REPORTED = 20;

    /** How long {@link #recent} shows a problem. */
    public static final Duration RECENT = Duration.ofMinutes(10);

    /** The result of {@link #set}: the new problems and the resolved problems. Callers use it for logging. */
    public record Change(List<Problem> begun, List<Problem> ended) {}

    private Map<String, Problem> present = new LinkedHashMap<>();

    /** Replaces the current problems, preserving their order and dropping duplicates. */
    public synchronized Change set(Collection<Problem> all) {
        if (all.isEmpty() && present.isEmpty()) {
            return new Change(List.of(), List.of());
        }
        Map<String, Problem> next = new LinkedHashMap<>();
        for (Problem problem : all) {
            String key = problem.identity();
            Problem known = present.get(key);
            next.putIfAbsent(key, known == null ? dated(problem) : problem.withSince(known.since()));
        }
        Change change = new Change(without(next, present), without(present, next));
        present = next;
        return change;
    }

    /**
     * Records a problem that is a single event rather than a lasting state, such as an invalid message. Reporting it
     * again updates its timestamp. Do not mix this method with {@link #set} on the same instance.
     */
    public synchronized void report(Problem problem) {
        String key = problem.identity();
        present.remove(key);
        present.put(key, dated(problem));
        if (present.size() > MAX_REPORTED) {
            present.remove(present.keySet().iterator().next());
        }
    }

    /** Returns the recently reported problems. {@link #RECENT} sets the maximum age. */
    public List<Problem> recent(Instant now) {
        return get().stream()
                .filter(problem -> !problem.since().plus(RECENT).isBefore(now))
                .toList();
    }

    private static Problem dated(Problem problem) {
        return problem.since().equals(Problem.UNDATED) ? problem.withSince(Instant.now()) : problem;
    }

    private static List<Problem> without(Map<String, Problem> given, Map<String, Problem> others) {
        Map<String, Problem> rest = new LinkedHashMap<>(given);
        rest.keySet().removeAll(others.keySet());
        return List.copyOf(rest.values());
    }

    @Override
    public synchronized List<Problem> get() {
        return List.copyOf(present.values());
    }
}
