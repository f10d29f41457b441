package io.scrimplb.app.model.application;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.semver4j.range.RangeList;
import org.semver4j.range.RangeListFactory;

/**
 * An entry of {@code compatible-with}. It is either a range in npm syntax, such as {@code 2.3.x} or {@code >=2.3.0
 * <2.5.0}, or a single version exactly as announced. Thread-safe.
 */
public final class VersionRange {
    private static final String VERSION = "v?(?:[0-9]{1,9}|[xX*])(?:\\.(?:[0-9]{1,9}|[xX*])){0,2}(?:-[0-9A-Za-z.-]+)?";
    private static final String BOUND = "(?:[<>]=?|[=~^])? ?" + VERSION;
    private static final String BOUNDS = "(?:" + VERSION + " - " + VERSION + "|" + BOUND + "(?: " + BOUND + ")?)";

    /**
     * Validates the syntax of a range. The library skips text that it cannot parse, so a typo would otherwise widen the
     * range.
     */
    private static final Pattern RANGE = Pattern.compile(BOUNDS + "(?: ?\\|\\| ?" + BOUNDS + ")*");

    private static final Pattern IDENTIFIER = Pattern.compile("[\\w.+/:@-]+");

    private final String text;

    /**
     * The parsed form of the range, or null until it is first needed. Most applications run only one version at a time,
     * so their ranges are never evaluated.
     */
    private volatile @Nullable RangeList range;

    /**
     * Creates a range without {@linkplain #isValid validating} it.
     *
     * @param text a range expression. Any other text, such as a commit ID, matches only the version with exactly that
     *     text
     */
    public VersionRange(String text) {
        this.text = text;
    }

    /** Returns whether the text is a range or looks like a single version. */
    public static boolean isValid(String text) {
        return RANGE.matcher(text).matches() || IDENTIFIER.matcher(text).matches();
    }

    public boolean contains(ApplicationVersion version) {
        if (text.equals(version.text())) {
            return true;
        }
        try {
            return RANGE.matcher(text).matches()
                    && version.semantic().filter(range()::isSatisfiedBy).isPresent();
        } catch (RuntimeException beyondTheLibrary) {
            // The semver library fails on some versions, such as a 20-digit pre-release number. Treat them as out of
            // range.
            return false;
        }
    }

    private RangeList range() {
        RangeList read = range;
        if (read == null) {
            read = RangeListFactory.create(text);
            range = read;
        }
        return read;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof VersionRange that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }
}
