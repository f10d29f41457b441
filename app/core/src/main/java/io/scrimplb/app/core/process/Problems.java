package io.scrimplb.app.core.process;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The present problems of one source. A problem that lasts, with the same subject and the same condition or else message, keeps its first time. Thread-safe. */
public final class Problems implements Supplier<List<Problem>> {
    /** Problems that {@link #report} keeps. The oldest makes room. */
    static final int MAX_REPORTED = 20;

    /** How long {@link #recent} shows a problem. */
    public static final Duration RECENT = Duration.ofMinutes(10);

    /** What one call of {@link #set} has changed, for a source that logs it. */
    public record Change(List<Problem> begun, List<Problem> ended) {}

    private Map<String, Problem> present = new LinkedHashMap<>();

    /** Takes everything that is wrong now. Keeps the order, and drops repetitions. */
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

    /** Adds a problem whose end nobody reports, or renews its time. For a source that does not call {@link #set}. */
    public synchronized void report(Problem problem) {
        String key = problem.identity();
        present.remove(key);
        present.put(key, dated(problem));
        if (present.size() > MAX_REPORTED) {
            present.remove(present.keySet().iterator().next());
        }
    }

    /** The problems that were {@link #report reported} within the last {@link #RECENT}. */
    public List<Problem> recent(Instant now) {
        return get().stream()
                .filter(problem -> !problem.since().plus(RECENT).isBefore(now))
                .toList();
    }

    private static Problem dated(Problem problem) {
        return problem.since().equals(Problem.UNDATED) ? problem.withSince(Instant.now()) : problem;
    }

    private static List<Problem> without(Map<String, Problem> these, Map<String, Problem> others) {
        Map<String, Problem> rest = new LinkedHashMap<>(these);
        rest.keySet().removeAll(others.keySet());
        return List.copyOf(rest.values());
    }

    @Override
    public synchronized List<Problem> get() {
        return List.copyOf(present.values());
    }
}
