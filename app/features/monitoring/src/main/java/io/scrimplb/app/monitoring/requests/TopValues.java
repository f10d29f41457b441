package io.scrimplb.app.monitoring.requests;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the most frequent values of one field in bounded memory. The counts are exact until there are too many values.
 * The rarest are then forgotten from time to time, so a count may be too low. Not thread-safe.
 */
public final class TopValues {
    /** With the longest texts, the values of one field take 0.7 MB. */
    private static final int MAX_VALUES = 2_000;

    private static final int KEPT_VALUES = 500;

    /** @param seconds the sum of the response times, which tells what has kept an application busy */
    public record Value(String value, long requests, long errors, double seconds) {
        public static final Comparator<Value> MOST_FIRST =
                Comparator.comparingLong(Value::requests).reversed().thenComparing(Value::value);

        public Value plus(Value other) {
            return new Value(value, requests + other.requests, errors + other.errors, seconds + other.seconds);
        }
    }

    /** The sums for one value. */
    static final class Count {
        private long requests;
        private long errors;
        private double seconds;

        void add(long moreRequests, long moreErrors, double moreSeconds) {
            requests += moreRequests;
            errors += moreErrors;
            seconds += moreSeconds;
        }
    }

    private final Map<String, Count> counts = new HashMap<>();

    /** Returns the count of a value, which is valid until the next {@link #prune}. */
    Count of(String value) {
        return counts.computeIfAbsent(value, first -> new Count());
    }

    /** Forgets the rarest values if there are too many, and returns whether it did. */
    boolean prune() {
        if (counts.size() <= MAX_VALUES) {
            return false;
        }
        long[] ascending = counts.values().stream()
                .mapToLong(count -> count.requests)
                .sorted()
                .toArray();
        long least = ascending[ascending.length - KEPT_VALUES];
        counts.values().removeIf(count -> count.requests < least);
        // Of the values that are equally rare, any may stay.
        for (var all = counts.values().iterator(); counts.size() > KEPT_VALUES; ) {
            if (all.next().requests == least) {
                all.remove();
            }
        }
        return true;
    }

    List<Value> top(int limit) {
        return counts.entrySet().stream()
                .map(entry -> new Value(
                        entry.getKey(), entry.getValue().requests, entry.getValue().errors, entry.getValue().seconds))
                .sorted(Value.MOST_FIRST)
                .limit(limit)
                .toList();
    }
}
