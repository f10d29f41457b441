package io.scrimplb.app.model.application;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.semver4j.range.RangeList;
import org.semver4j.range.RangeListFactory;

/**
 * An entry of {@code compatible-with}: a range as npm writes it, such as {@code 2.3.x} or {@code >=2.3.0 <2.5.0}, or one version as it is
 * announced. Thread-safe.
 */
public final class VersionRange {
    private static final String VERSION = "v?(?:[0-9]{1,9}|[xX*])(?:\\.(?:[0-9]{1,9}|[xX*])){0,2}(?:-[0-9A-Za-z.-]+)?";
    private static final String BOUND = "(?:[<>]=?|[=~^])? ?" + VERSION;
    private static final String BOUNDS = "(?:" + VERSION + " - " + VERSION + "|" + BOUND + "(?: " + BOUND + ")?)";

    /** The library skips what it does not understand, so a typing error would widen the range. */
    private static final Pattern RANGE = Pattern.compile(BOUNDS + "(?: ?\\|\\| ?" + BOUNDS + ")*");

    private static final Pattern IDENTIFIER = Pattern.compile("[\\w.+/:@-]+");

    private final String text;

    /** Read when it is needed, since most applications have only one version at a time. */
    private volatile @Nullable RangeList range;

    /** @param text one that is not {@linkplain #isValid valid} contains only the version with the same text */
    public VersionRange(String text) {
        this.text = text;
    }

    /** Whether a text is a range, or looks like one version. */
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
            // Such as a pre-release with a number of twenty digits.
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
