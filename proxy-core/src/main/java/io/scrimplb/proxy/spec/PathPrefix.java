package io.scrimplb.proxy.spec;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks the path prefixes of routes. Requests that a mistaken prefix misses go to another route, past the filters of this one. */
public final class PathPrefix {
    /** Where a glob, a regular expression, a parameter or a list begins. */
    private static final Pattern PATTERN = Pattern.compile("\\.[*+]|[*^|{\\[<]|\\$$|(?<=/):|,/|\\((?=.*[*+?|])");

    /** What stands before the path in a regular expression, or in a location of nginx. */
    private static final Pattern MODIFIER = Pattern.compile("^[~^=* ]+(?=/)");

    /** Routing uses the normalised path. */
    private static final Pattern NOT_NORMAL = Pattern.compile("//|/\\.\\.?(/|$)|[%?#;\\\\]");

    private PathPrefix() {}

    /** What is wrong with a prefix, as the rest of a sentence that begins with it; null if it is valid. */
    public static @Nullable String fault(String path) {
        if (isPattern(path)) {
            return "is a pattern, but paths are plain prefixes; write \"" + beforePattern(path)
                    + "\", which covers everything below it";
        }
        if (!path.startsWith("/")) {
            return "does not start with a slash";
        }
        return NOT_NORMAL.matcher(path).find()
                ? "contains //, a dot segment, %, ?, #, ; or a backslash, so it would never match"
                : null;
    }

    /** Whether a path is written in the pattern syntax of another proxy. */
    public static boolean isPattern(String path) {
        return PATTERN.matcher(path).find() || MODIFIER.matcher(path).find();
    }

    /** The prefix with which a pattern begins: {@code /admin} for {@code ^/admin/.+}. */
    public static String beforePattern(String path) {
        String prefix = PATTERN.split(MODIFIER.matcher(path).replaceFirst(""), 2)[0].replaceFirst("/+$", "");
        return prefix.startsWith("/") ? prefix : "/";
    }
}
