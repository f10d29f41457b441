package io.scrimplb.proxy.cache.policy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The directives of a {@code Cache-Control} or {@code CDN-Cache-Control} header (5.2; RFC 9213). Immutable. */
final class CacheControl {
    /** A larger number of seconds is read as this one (1.2.2). */
    static final long MAX_SECONDS = 1L << 31;

    /** A name, and perhaps a quoted or plain argument. A quoted argument may contain what looks like a directive. */
    private static final Pattern DIRECTIVE = Pattern.compile("([^\\s,;=\"]++)(?:=(?:\"([^\"]*+)\"?|([^\\s,;]*+)))?");

    /** The form of {@code CDN-Cache-Control} that may extend a lifetime: words, with or without an integer. */
    private static final Pattern TARGETED_MEMBER = Pattern.compile("\\s*+[a-z][a-z0-9_.*-]*+(=[0-9]++)?\\s*+");

    private static final Pattern DIGITS = Pattern.compile("[0-9]++");
    private static final int MAX_DIGITS = 18;

    private final Map<String, String> arguments = new HashMap<>();

    /** @param value all lines of the header, joined with commas */
    CacheControl(String value) {
        for (Matcher directive = DIRECTIVE.matcher(value); directive.find(); ) {
            String argument = directive.group(2) == null ? directive.group(3) : directive.group(2);
            // Of two equal directives, the first one counts (4.2.1).
            arguments.putIfAbsent(
                    directive.group(1).toLowerCase(Locale.ROOT), Objects.requireNonNullElse(argument, ""));
        }
    }

    /** Returns whether a value of {@code CDN-Cache-Control} takes the place of {@code Cache-Control} (RFC 9213, 2.2). */
    static boolean isValidTarget(String value) {
        return Stream.of(value.split(",", -1))
                .allMatch(member -> TARGETED_MEMBER.matcher(member).matches());
    }

    /** Parses delta-seconds (1.2.2). Returns 0 for anything else, so that an invalid lifetime means stale (4.2.1). */
    static long parseSeconds(String text) {
        if (!DIGITS.matcher(text).matches()) {
            return 0;
        }
        return text.length() > MAX_DIGITS ? MAX_SECONDS : Math.min(MAX_SECONDS, Long.parseLong(text));
    }

    boolean has(String directive) {
        return arguments.containsKey(directive);
    }

    /** Returns the argument of a directive, or zero if the directive is absent or invalid. */
    Duration duration(String directive) {
        return Duration.ofSeconds(parseSeconds(arguments.getOrDefault(directive, "")));
    }

    /** A {@code private} that names some headers is read like a plain one (5.2.2.7). */
    boolean forbidsStoring() {
        return has("private") || has("no-store");
    }
}
