package io.scrimplb.app.model.application;

import java.util.List;
import java.util.stream.Stream;

/**
 * The effects of a change, as human-readable lines.
 *
 * @param takesAway the lines that say what clients lose and what becomes exposed. Any reasons for requiring
 *     confirmation come first
 * @param others all other lines
 * @param needsConfirmation whether the change must be confirmed. This is required if it takes a live route from another
 *     application, or if a route loses its protection by moving to a different application
 */
public record Effects(List<String> takesAway, List<String> others, boolean needsConfirmation) {
    public static final Effects NONE = new Effects(List.of(), List.of(), false);

    public Effects {
        takesAway = List.copyOf(takesAway);
        others = List.copyOf(others);
    }

    /** Returns all lines, with the most important first. */
    public List<String> lines() {
        return both(takesAway, others);
    }

    public Effects and(Effects more) {
        return more.needsConfirmation && !needsConfirmation
                ? more.and(this)
                : new Effects(both(takesAway, more.takesAway), both(others, more.others), needsConfirmation);
    }

    /** Truncates a list to {@code most} lines. If lines are omitted, appends a line that says how many. */
    public static List<String> limited(List<String> lines, int most) {
        return lines.size() <= most
                ? lines
                : both(lines.subList(0, most), List.of("and " + (lines.size() - most) + " more changes"));
    }

    private static List<String> both(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }
}
