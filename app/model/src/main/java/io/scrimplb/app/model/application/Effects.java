package io.scrimplb.app.model.application;

import java.util.List;
import java.util.stream.Stream;

/**
 * The effects of a configuration change, each described in one line for the user.
 *
 * @param takesAway the harmful effects, such as a URL becoming unreachable or unprotected. Effects that require
 *     confirmation come first
 * @param others all other effects
 * @param needsConfirmation whether the user must confirm the change. True if a running application would lose a route,
 *     or if a protected route would move to a less protected application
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
