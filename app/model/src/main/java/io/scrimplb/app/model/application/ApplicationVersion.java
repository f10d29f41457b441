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
 * The version of an application: numbers such as {@code 1.4.2}, or any other identifier, such as that of a commit. Versions with numbers are
 * ordered as in Semantic Versioning 2.0.0, section 11. Other identifiers come before them, in the order of the alphabet. Immutable.
 */
public final class ApplicationVersion implements Comparable<ApplicationVersion> {
    /** Of endpoints that announce no version. It is the lowest, and compatible with all. */
    public static final ApplicationVersion NONE = new ApplicationVersion("", "", new int[0], "");

    private static final String SUFFIXES = "(?:-([0-9A-Za-z.-]+))?(?:\\+[0-9A-Za-z.-]+)?";
    private static final Pattern NUMBERED =
            Pattern.compile("(?:([A-Za-z][\\w.-]*?)-)??v?([0-9]{1,9}(?:\\.[0-9]{1,9}){0,3})" + SUFFIXES);

    /** Three numbers, because many names end with one or two, such as {@code web-1} and {@code php-8.2}. */
    private static final Pattern IN_NAME = Pattern.compile("(.+?)-(v?[0-9]{1,9}(?:\\.[0-9]{1,9}){2}" + SUFFIXES + ")");

    private final String text;

    /** All but the last number, or the only one. Versions with the same line serve side by side. */
    private final String line;

    private final int[] numbers;
    private final String preRelease;

    private ApplicationVersion(String text, String line, int[] numbers, String preRelease) {
        this.text = text;
        this.line = line;
        this.numbers = numbers;
        this.preRelease = preRelease;
    }

    /** Reads any text. */
    public static ApplicationVersion of(String text) {
        Matcher parts = NUMBERED.matcher(text);
        if (!parts.matches()) {
            return text.isEmpty() ? NONE : new ApplicationVersion(text, "=" + text, new int[0], "");
        }
        int[] numbers = Arrays.stream(parts.group(2).split("\\."))
                .mapToInt(Integer::parseInt)
                .toArray();
        String preRelease = Objects.requireNonNullElse(parts.group(3), "");
        // A single number may be a date, a commit or a major version, so it tells nothing about compatibility.
        String line = Objects.requireNonNullElse(parts.group(1), "")
                + Arrays.toString(Arrays.copyOf(numbers, Math.max(1, numbers.length - 1)))
                + numbers.length + "-"
                + preRelease;
        return new ApplicationVersion(text, line, numbers, preRelease);
    }

    /**
     * Reads what an application announces. Leaves out the application's name in front of it.
     *
     * @param announced null for none
     */
    public static ApplicationVersion of(String application, @Nullable String announced) {
        if (announced == null) {
            return NONE;
        }
        boolean named = announced.startsWith(application + "-") && announced.length() > application.length() + 1;
        return of(named ? announced.substring(application.length() + 1) : announced);
    }

    /** The name of an application without a version at its end: {@code catalog} for {@code catalog-1.4.2}. */
    public static String nameIn(String written) {
        Matcher parts = IN_NAME.matcher(written);
        return parts.matches() ? parts.group(1) : written;
    }

    /** The version at the end of the name of an application: {@code 1.4.2} for {@code catalog-1.4.2}. */
    public static Optional<String> versionIn(String written) {
        Matcher parts = IN_NAME.matcher(written);
        return parts.matches() ? Optional.of(parts.group(2)) : Optional.empty();
    }

    /**
     * Whether a name means an application, and its version too if it ends with one.
     *
     * @param announced the application's version; null for none
     */
    public static boolean isNamedBy(String written, String application, @Nullable String announced) {
        return nameIn(written).equals(application)
                && versionIn(written)
                        .map(of(application, announced).text::equals)
                        .orElse(true);
    }

    /** As it was announced; empty for {@link #NONE}. */
    public String text() {
        return text;
    }

    /** Whether the two differ at most in the last of several numbers, or one of them is {@link #NONE}. */
    public boolean isSameReleaseLine(ApplicationVersion other) {
        return text.isEmpty() || other.text.isEmpty() || line.equals(other.line);
    }

    /** Whether it certainly came before the other one. Identifiers without numbers do not tell. */
    public boolean isOlderThan(ApplicationVersion other) {
        return (numbers.length > 0 || text.isEmpty()) && compareTo(other) < 0;
    }

    /** Its first three numbers, for ranges. Empty if it has none, or a pre-release that breaks the rules of Semantic Versioning. */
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

    /** Also orders those that break the rules of Semantic Versioning, which the library does not read. */
    private static int comparePreReleases(String first, String second) {
        if (first.isEmpty() || second.isEmpty()) {
            return Boolean.compare(first.isEmpty(), second.isEmpty());
        }
        return Arrays.compare(
                first.split("\\."),
                second.split("\\."),
                Comparator.comparingInt(ApplicationVersion::digits).thenComparing(Comparator.naturalOrder()));
    }

    /** The length of a number, so that 9 comes before 10. Words come after all numbers. */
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

    /** For sentences. */
    @Override
    public String toString() {
        return text.isEmpty() ? "(no version)" : text;
    }
}
