package io.scrimplb.app.model.schema;

/**
 * A value that applies, and where it comes from.
 *
 * @param path full name of the key
 * @param text the value, masked if it is a secret
 * @param fingerprint of a masked value, to tell whether it has changed; never shown
 */
public record EffectiveValue(String path, String text, ValueOrigin origin, int fingerprint) {
    /** The text of a key that has neither a value nor a default. */
    public static final String NOT_SET = "(not set)";

    public EffectiveValue(String path, String text, ValueOrigin origin) {
        this(path, text, origin, 0);
    }

    /** Whether the full name {@code path} is that of {@code key}, or of a value inside it. */
    public static boolean isWithin(String path, String key) {
        return path.startsWith(key)
                && (path.length() == key.length()
                        || path.charAt(key.length()) == '.'
                        || path.charAt(key.length()) == '[');
    }

    /** {@code path = text  # origin}. */
    @Override
    public String toString() {
        return path + " = " + text + "  # " + origin;
    }
}
