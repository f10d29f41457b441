package io.scrimplb.app.platform.process;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The elements that were removed and added between two versions of a sequence. A replaced element appears in both
 * lists. Callers use this to process only what has changed.
 */
public record Difference<T>(List<T> removed, List<T> added) {

    /**
     * Compares two sorted sequences.
     *
     * @param order the sort order of both sequences. If they are not sorted, some unchanged elements may be reported as
     *     replaced
     */
    public static <T> Difference<T> between(Iterable<T> before, Iterable<T> after, Comparator<? super T> order) {
        Difference<T> found = new Difference<>(new ArrayList<>(), new ArrayList<>());
        if (before == after) {
            return found;
        }
        Iterator<T> olds = before.iterator();
        Iterator<T> news = after.iterator();
        T old = next(olds);
        T now = next(news);
        while (old != null || now != null) {
            if (Objects.equals(old, now)) {
                old = next(olds);
                now = next(news);
                continue;
            }
            int first = old == null ? 1 : now == null ? -1 : order.compare(old, now);
            if (old != null && first <= 0) {
                found.removed.add(old);
                old = next(olds);
            }
            if (now != null && first >= 0) {
                found.added.add(now);
                now = next(news);
            }
        }
        return found;
    }

    /** Compares two sequences that are sorted by the given key. */
    public static <T, K extends Comparable<K>> Difference<T> by(
            Function<T, K> key, Iterable<T> before, Iterable<T> after) {
        return between(before, after, Comparator.comparing(key));
    }

    /** Returns the keys of all removed and added elements. */
    public <K> Set<K> keys(Function<T, K> key) {
        return Stream.concat(removed.stream(), added.stream())
                .map(key)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static <T> @Nullable T next(Iterator<T> elements) {
        return elements.hasNext() ? elements.next() : null;
    }
}
