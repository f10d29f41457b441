package io.scrimplb.app.platform.store;

import java.util.Comparator;
import java.util.regex.Pattern;

/**
 * Names a document, such as {@code applications/blog}.
 *
 * @param kind 1 to 32 lower-case letters and hyphens
 * @param name 1 to 128 letters, digits, '.', '_', '@', ':' or '-'
 */
public record DocumentKey(String kind, String name) implements Comparable<DocumentKey> {
    private static final Pattern KIND = Pattern.compile("[a-z-]{1,32}");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._@:-]{1,128}");
    private static final Comparator<DocumentKey> ORDER =
            Comparator.comparing(DocumentKey::kind).thenComparing(DocumentKey::name);

    /**
     * Validates the key.
     *
     * @throws IllegalArgumentException with a one-line message for the user if the kind or name is invalid
     */
    public DocumentKey {
        if (!KIND.matcher(kind).matches()) {
            throw new IllegalArgumentException("the kind of a document must be 1 to 32 lower-case letters or '-'");
        }
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a document must be 1 to 128 letters, digits, '.', '_', '@', ':' or '-'");
        }
    }

    /**
     * Reads {@code kind/name}.
     *
     * @throws IllegalArgumentException if it is not valid
     */
    public static DocumentKey parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0) {
            throw new IllegalArgumentException("a document key must have the form KIND/NAME");
        }
        return new DocumentKey(text.substring(0, slash), text.substring(slash + 1));
    }

    @Override
    public int compareTo(DocumentKey other) {
        return ORDER.compare(this, other);
    }

    /** Returns the key in the form {@code applications/blog}. */
    @Override
    public String toString() {
        return kind + "/" + name;
    }
}
