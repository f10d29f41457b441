package io.scrimplb.app.model.application;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a change does, in lines for people.
 *
 * @param takesAway what clients lose, and what is exposed; the reasons for a confirmation come first
 * @param others the rest
 * @param needsConfirmation whether it takes a live route from another application, or hands a protected one to an application without that
 *     protection
 */
public record Effects(List<String> takesAway, List<String> others, boolean needsConfirmation) {
    public static final Effects NONE = new Effects(List.of(), List.of(), false);

    public Effects {
        takesAway = List.copyOf(takesAway);
        others = List.copyOf(others);
    }

    /** All lines. What matters most comes first. */
    public List<String> lines() {
        return both(takesAway, others);
    }

    public Effects and(Effects more) {
        return more.needsConfirmation && !needsConfirmation
                ? more.and(this)
                : new Effects(both(takesAway, more.takesAway), both(others, more.others), needsConfirmation);
    }

    /** The first lines of a list, and one that counts the rest. */
    public static List<String> limited(List<String> lines, int most) {
        return lines.size() <= most
                ? lines
                : both(lines.subList(0, most), List.of("and " + (lines.size() - most) + " more changes"));
    }

    private static List<String> both(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }
}
