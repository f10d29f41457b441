package io.scrimplb.membership.trust;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Detects weak human-chosen secrets. It checks only for a few known weaknesses, so a secret that passes is not
 * necessarily strong. Stateless.
 */
final class SecretStrength {
    static final int MIN_CHARS = 20;

    private static final Pattern FILE_NAME = Pattern.compile("(?:/[A-Za-z0-9._-]+){2,}");
    private static final int MIN_DIFFERENT = 5;
    private static final int MIN_CHANGES = 5;

    private SecretStrength() {}

    /** Returns a phrase that describes the secret's weakness, or empty if none is found. */
    static Optional<String> weakness(String text) {
        int[] points = text.codePoints().toArray();
        if (points.length < MIN_CHARS) {
            return Optional.of("is shorter than " + MIN_CHARS + " characters");
        }
        if (FILE_NAME.matcher(text).matches()) {
            return Optional.of("looks like a file name, which belongs in the setting's _FILE environment variable");
        }
        if (text.codePoints().distinct().count() < MIN_DIFFERENT) {
            return Optional.of("has fewer than " + MIN_DIFFERENT + " different characters");
        }
        if (period(points) < MIN_CHARS) {
            return Optional.of("repeats a few characters");
        }
        if (changes(points) < MIN_CHANGES) {
            return Optional.of("is a sequence like abcdef");
        }
        return Optional.empty();
    }

    /** Returns the length of the text's shortest repeating pattern, such as 3 for {@code abcabca}. */
    private static int period(int[] points) {
        for (int period = 1; period < points.length; period++) {
            int same = period;
            while (same < points.length && points[same] == points[same - period]) {
                same++;
            }
            if (same == points.length) {
                return period;
            }
        }
        return points.length;
    }

    /**
     * Counts the pairs of adjacent characters whose codes differ by more than 1. The result is 0 for {@code aaa},
     * {@code abc} and {@code 321}.
     */
    private static int changes(int[] points) {
        int changes = 0;
        for (int i = 1; i < points.length; i++) {
            if (Math.abs(points[i] - points[i - 1]) > 1) {
                changes++;
            }
        }
        return changes;
    }
}
