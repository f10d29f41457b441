package io.scrimplb.app.model.application;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.semver4j.Semver;

/**
 * The version of an application: either a number such as {@code 1.4.2}, or any other identifier, such as a commit ID.
 * Numeric versions are ordered as in Semantic Versioning 2.0.0, section 11. Other identifiers sort before them, in
 * alphabetical order. Immutable.
 */
public final class ApplicationVersion implements Comparable<ApplicationVersion> {
    /** Stands for "no version". It sorts first and is compatible with every version. */
    public static final ApplicationVersion NONE = new ApplicationVersion("", "", new int[0], "");

    private static final String SUFFIXES = "(?:-([0-9A-Za-z.-]+))?(?:\\+[0-9A-Za-z.-]+)?";
    private static final Pattern NUMBERED =
            Pattern.compile("(?:([A-Za-z][\\w.-]*?)-)??v?([0-9]{1,9}(?:\\.[0-9]{1,9}){0,3})" + SUFFIXES);

    /**
     * Matches a name with a three-part version suffix, such as {@code catalog-1.4.2}. Shorter suffixes are too common
     * in ordinary names, such as {@code web-1} and {@code php-8.2}.
     */
    private static final Pattern IN_NAME = Pattern.compile("(.+?)-(v?[0-9]{1,9}(?:\\.[0-9]{1,9}){2}" + SUFFIXES + ")");

    private final String text;

    /** The release line, such as 1.4 for version 1.4.2. Versions in the same line may serve requests side by side. */
    private final String line;

    private final int[] numbers;
    private final String preRelease;

    private ApplicationVersion(String text, String line, int[] numbers, String preRelease) {
        this.text = text;
        this.line = line;
        this.numbers = numbers;
        this.preRelease = preRelease;
    }

    /** Parses a version. Any string is accepted. */
    public static ApplicationVersion of(String text) {
        Matcher parts = NUMBERED.matcher(text);
        if (!parts.matches()) {
            return text.isEmpty() ? NONE : new ApplicationVersion(text, "=" + text, new int[0], "");
        }
        int[] numbers = Arrays.stream(parts.group(2).split("\\."))
                .mapToInt(Integer::parseInt)
                .toArray();
        String preRelease = Objects.requireNonNullElse(parts.group(3), "");
        // Drop the last number to get the release line: 1.4.2 and 1.4.3 both belong to line 1.4. A version with only
        // one number, such as a date, forms its own line, because nothing suggests that it is compatible with other
        // numbers.
        String line = Objects.requireNonNullElse(parts.group(1), "")
                + Arrays.toString(Arrays.copyOf(numbers, Math.max(1, numbers.length - 1)))
                + numbers.length + "-"
                + preRelease;
        return new ApplicationVersion(text, line, numbers, preRelease);
    }

    /**
     * Parses the version that an application announces. If the version is prefixed with the application's name, the
     * prefix is removed.
     *
     * @param announced the announced version, or null if there is none
     */
    public static ApplicationVersion of(String application, @Nullable String announced) {
        if (announced == null) {
            return NONE;
        }
        boolean named = announced.startsWith(application + "-") && announced.length() > application.length() + 1;
        return of(named ? announced.substring(application.length() + 1) : announced);
    }

    /** Returns an application name without its version suffix, such as {@code catalog} for {@code catalog-1.4.2}. */
    public static String nameIn(String written) {
        Matcher parts = IN_NAME.matcher(written);
        return parts.matches() ? parts.group(1) : written;
    }

    /** Returns the version suffix of an application name, such as {@code 1.4.2} for {@code catalog-1.4.2}. */
    public static Optional<String> versionIn(String written) {
        Matcher parts = IN_NAME.matcher(written);
        return parts.matches() ? Optional.of(parts.group(2)) : Optional.empty();
    }

    /**
     * Returns whether a user-supplied name matches an application. For example, {@code catalog} matches all versions of
     * the application, while {@code catalog-1.4.2} matches only version 1.4.2.
     *
     * @param announced the application's version, or null if it has none
     */
    public static boolean isNamedBy(String written, String application, @Nullable String announced) {
        return nameIn(written).equals(application)
                && versionIn(written)
                        .map(of(application, announced).text::equals)
                        .orElse(true);
    }

    /** Returns the version as it was announced, or an empty string for {@link #NONE}. */
    public String text() {
        return text;
    }

    /**
     * Returns whether this version and {@code other} differ at most in their last number, as 1.4.2 and 1.4.3 do.
     * Versions that consist of a single number must be equal. {@link #NONE} matches every version.
     */
    public boolean isSameReleaseLine(ApplicationVersion other) {
        return text.isEmpty() || other.text.isEmpty() || line.equals(other.line);
    }

    /**
     * Returns whether this version is known to be older than the other version. A non-numeric identifier is never
     * considered older, because its age is unknown.
     */
    public boolean isOlderThan(ApplicationVersion other) {
        return (numbers.length > 0 || text.isEmpty()) && compareTo(other) < 0;
    }

    /**
     * Converts the first three numbers to a semantic version for matching against ranges. Returns empty if this version
     * is not numeric, or if its pre-release suffix violates Semantic Versioning.
     */
    Optional<Semver> semantic() {
        if (numbers.length == 0) {
            return Optional.empty();
        }
        int[] three = Arrays.copyOf(numbers, 3);
        String core = three[0] + "." + three[1] + "." + three[2];
        return Optional.ofNullable(Semver.parse(preRelease.isEmpty() ? core : core + "-" + preRelease));
    }

    @Override
    public int compareTo(ApplicationVersion other) {
        int order = Arrays.compare(numbers, other.numbers);
        if (order == 0) {
            order = comparePreReleases(preRelease, other.preRelease);
        }
        return order != 0 ? order : text.compareTo(other.text);
    }

    /**
     * Compares two pre-release suffixes. Unlike the library, this method also handles suffixes that violate Semantic
     * Versioning.
     */
    private static int comparePreReleases(String first, String second) {
        if (first.isEmpty() || second.isEmpty()) {
            return Boolean.compare(first.isEmpty(), second.isEmpty());
        }
        return Arrays.compare(
                first.split("\\."),
                second.split("\\."),
                Comparator.comparingInt(ApplicationVersion::digits).thenComparing(Comparator.naturalOrder()));
    }

    /**
     * Returns the number of digits as a sort key, so that 9 sorts before 10. Non-numeric identifiers sort after all
     * numbers.
     */
    private static int digits(String identifier) {
        return identifier.chars().allMatch(Character::isDigit) ? identifier.length() : Integer.MAX_VALUE;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ApplicationVersion version && text.equals(version.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** Returns the version in a form suitable for messages. */
    @Override
    public String toString() {
        return text.isEmpty() ? "(no version)" : text;
    }
}
