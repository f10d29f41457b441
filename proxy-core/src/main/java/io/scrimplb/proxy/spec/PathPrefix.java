package io.scrimplb.proxy.spec;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates the path prefixes of routes. A mistyped prefix is dangerous, because the intended requests would take
 * another route and bypass this route's filters.
 */
public final class PathPrefix {
    /**
     * Finds syntax that suggests a pattern rather than a literal path, as in {@code /api*}, {@code /users/:id} or
     * {@code /a,/b}.
     */
    private static final Pattern PATTERN = Pattern.compile("\\.[*+]|[*^|{\\[<]|\\$$|(?<=/):|,/");

    /** Matches a path up to the start of a group, as in {@code /(a|b)}. Only the first parenthesis needs to be tried. */
    private static final Pattern BEFORE_GROUP = Pattern.compile("[^(]*+(?=\\(.*[*+?|])");

    /** Matches a regular expression anchor or nginx location modifier before the path. */
    private static final Pattern MODIFIER = Pattern.compile("^[~^=* ]+(?=/)");

    /**
     * Matches text such as {@code //} or {@code /../}. Request paths are normalised before routing, so a prefix that
     * contains such text would never match.
     */
    private static final Pattern NOT_NORMAL = Pattern.compile("//|/\\.\\.?(/|$)|[%?#;\\\\]");

    private PathPrefix() {}

    /**
     * Validates a path prefix.
     *
     * @return an error phrase such as "does not start with a slash", or null if the prefix is valid
     */
    public static @Nullable String fault(String path) {
        if (isPattern(path)) {
            return "is a pattern, but paths are plain prefixes; write \"" + beforePattern(path)
                    + "\", which covers everything below it";
        }
        if (!path.startsWith("/")) {
            return "does not start with a slash";
        }
        return NOT_NORMAL.matcher(path).find()
                ? "would never match, because it contains a dot segment, a backslash, '//', '%', '?', '#' or ';'"
                : null;
    }

    /**
     * Returns whether a path looks like a glob, regular expression or similar pattern. Other proxies accept those, but
     * this one supports only plain prefixes.
     */
    public static boolean isPattern(String path) {
        return PATTERN.matcher(path).find()
                || BEFORE_GROUP.matcher(path).lookingAt()
                || MODIFIER.matcher(path).find();
    }

    /**
     * Returns whether a path ends in a wildcard that continues its last segment, as {@code /admin*} does. Only the exact
     * paths of a {@link Condition} may have one.
     */
    public static boolean endsInWildcard(String path) {
        return path.endsWith("*") && !path.endsWith("/*") && !path.endsWith(".*");
    }

    /** Returns the literal prefix of a pattern, such as {@code /admin} for {@code ^/admin/.+}. */
    public static String beforePattern(String path) {
        String text = MODIFIER.matcher(path).replaceFirst("");
        Matcher group = BEFORE_GROUP.matcher(text);
        int end = Math.min(PATTERN.split(text, 2)[0].length(), group.lookingAt() ? group.end() : text.length());
        String prefix = text.substring(0, end).replaceFirst("(?<!/)/++$", "");
        return prefix.startsWith("/") ? prefix : "/";
    }
}
