package io.scrimplb.app.model.schema;

import io.scrimplb.app.model.problem.ValueOrigin;

/**
 * The effective value of a key, together with its origin.
 *
 * @param path the full name of the key
 * @param text the value, masked if it is a secret
 * @param fingerprint a hash that is used to detect changes to a masked value; never displayed
 */
public record EffectiveValue(String path, String text, ValueOrigin origin, int fingerprint) {
    /** The text of a key that has neither a value nor a default. */
    public static final String NOT_SET = "(not set)";

    public EffectiveValue(String path, String text, ValueOrigin origin) {
        this(path, text, origin, 0);
    }

    /** Returns whether {@code path} is the full name of {@code key} or of a value nested inside it. */
    public static boolean isWithin(String path, String key) {
        return path.startsWith(key)
                && (path.length() == key.length()
                        || path.charAt(key.length()) == '.'
                        || path.charAt(key.length()) == '[');
    }

    /** Formats the value as {@code path = text # origin}. */
    @Override
    public String toString() {
        return path + " = " + text + "  # " + origin;
    }
}
