package io.scrimplb.app.files.server;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A pattern for file names or paths from an {@code .htaccess} file. Anyone who can write to a site can supply one, so matching is
 * aborted after a fixed number of steps. Immutable.
 */
final class NamePattern {
    private static final int MAX_CHARS = 1024;

    /** Maximum number of steps for matching one file name, summed over all patterns. */
    private static final int MAX_STEPS = 1_000_000;

    /**
     * An empty lookahead that is inserted into every branch and loop of a pattern to count matching steps. It always
     * matches, and makes the regex engine call {@code Name.length()}, which counts a step. This catches even
     * backtracking that reads no characters.
     */
    private static final String STEP = "(?=)";

    /** The supported elements of a regular expression. */
    private static final Pattern TOKEN = Pattern.compile("""
            (?<choice> \\| | \\( (?: \\? (?: <?[=!] | > | [ims-]*[:)] ) | (?!\\?) )
                     | (?: [*+?] | \\{ \\d+ ,? \\d* } ) [+?]? )
            | (?<mayBeEmpty> [$^] | \\\\[AbBzZ1-9] )
            | \\[ \\^?+ \\]?+ (?: \\\\[^cQ] | [^\\[\\]\\\\] )*+ \\]  # a character class
            | \\\\ (?: x\\p{XDigit}{2} | [dDsSwWhnrt] | \\P{Alnum} )  # an escape
            | [^(\\[{\\\\]
            """, Pattern.COMMENTS);

    private final Pattern pattern;

    private NamePattern(Pattern pattern) {
        this.pattern = pattern;
    }

    /** Compiles a shell wildcard. Returns null if it is invalid or too long. */
    static @Nullable NamePattern ofWildcard(String text) {
        if (text.length() > MAX_CHARS) {
            return null;
        }
        String escaped = text.replaceAll("[.+(){}|$\\\\]", "\\\\$0");
        return ofRegex("^" + escaped.replace("*", ".*").replace('?', '.').replace("[!", "[^") + "\\z");
    }

    /** Compiles a regular expression. Returns null if it is invalid, is too long, or uses unsupported syntax. */
    static @Nullable NamePattern ofRegex(String text) {
        if (text.length() > MAX_CHARS) {
            return null;
        }
        StringBuilder counted = new StringBuilder(STEP);
        Matcher token = TOKEN.matcher(text);
        for (int at = 0; at < text.length(); at = token.end()) {
            if (!token.region(at, text.length()).lookingAt()) {
                return null;
            }
            if (token.start("mayBeEmpty") >= 0) {
                counted.append("(?:" + STEP).append(token.group()).append(')');
            } else {
                counted.append(token.group()).append(token.start("choice") >= 0 ? STEP : "");
            }
        }
        try {
            return new NamePattern(Pattern.compile(counted.toString(), Pattern.DOTALL));
        } catch (PatternSyntaxException invalid) {
            return null;
        }
    }

    /** Returns the length of the compiled expression, to which its heap use is proportional. */
    int size() {
        return pattern.pattern().length();
    }

    /** @throws IllegalStateException if matching this name has exceeded the step limit */
    boolean matches(Name name) {
        return matches(name, 0);
    }

    /** Matches the part of a path that begins at the index {@code start}. */
    boolean matches(Name name, int start) {
        // To stop runaway patterns, we limit how often the regex engine may access the file name. Transparent bounds
        // make even an empty lookahead, "(?=)", count as an access.
        return pattern.matcher(name)
                .region(start, name.length())
                .useTransparentBounds(true)
                .find();
    }

    /** Wraps a file name in order to count the steps that the regex engine spends on it. */
    static final class Name implements CharSequence {
        private final String text;
        private int steps;

        Name(String text) {
            this.text = text;
        }

        private void countStep() {
            if (++steps > MAX_STEPS) {
                throw new IllegalStateException("the pattern is too complex");
            }
        }

        @Override
        public char charAt(int index) {
            countStep();
            return text.charAt(index);
        }

        @Override
        public int length() {
            countStep();
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.substring(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
