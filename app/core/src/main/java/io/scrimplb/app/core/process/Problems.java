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

    private record Key(Subject subject, String what) {
        static Key of(Problem problem) {
            return new Key(
                    problem.subject(),
                    problem.condition().isEmpty() ? problem.summary() + problem.message() : problem.identity());
        }
    }

    /** What one call of {@link #set} has changed, for a source that logs it. */
    public record Change(List<Problem> begun, List<Problem> ended) {}

    private Map<Key, Problem> present = new LinkedHashMap<>();

    /** Takes everything that is wrong now. Keeps the order, and drops repetitions. */
    public synchronized Change set(Collection<Problem> all) {
        if (all.isEmpty() && present.isEmpty()) {
            return new Change(List.of(), List.of());
        }
        Map<Key, Problem> next = new LinkedHashMap<>();
        for (Problem problem : all) {
            Key key = Key.of(problem);
            Problem known = present.get(key);
            next.putIfAbsent(key, known == null ? problem : problem.seenAt(known.since()));
        }
        Change change = new Change(without(next, present), without(present, next));
        present = next;
        return change;
    }

    /** As {@link #set(Collection)}, for problems that all have the same subject without a name. */
    public Change set(String kind, Collection<String> messages) {
        return set(messages.stream().map(message -> new Problem(kind, message)).toList());
    }

    /** Adds a problem whose end nobody reports, or renews its time. For a source that does not call {@link #set}. */
    public synchronized void report(Problem problem) {
        Key key = Key.of(problem);
        present.remove(key);
        present.put(key, problem);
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

    private static List<Problem> without(Map<Key, Problem> these, Map<Key, Problem> others) {
        Map<Key, Problem> rest = new LinkedHashMap<>(these);
        rest.keySet().removeAll(others.keySet());
        return List.copyOf(rest.values());
    }

    @Override
    public synchronized List<Problem> get() {
        return List.copyOf(present.values());
    }
}
