package io.scrimplb.io;

import java.util.function.IntPredicate;

/** Makes text that somebody else has chosen safe for a log line or a terminal. */
public final class UntrustedText {
    private UntrustedText() {}

    /**
     * Replaces with a question mark each character that could control a terminal, break the line or reverse the
     * direction of the text.
     */
    public static String printable(String text) {
        return printable(text, point -> true);
    }

    /** Like {@link #printable(String)}, but also replaces each code point that is not {@code allowed}. */
    public static String printable(String text, IntPredicate allowed) {
        return replace(text, point -> isVisible(point) && allowed.test(point), '?');
    }

    /** Keeps only printable ASCII, as the value of an HTTP header requires. */
    public static String ascii(String text) {
        return printable(text, point -> point <= '~');
    }

    /** {@linkplain #shorten Shortens} the text, and keeps only printable ASCII and ellipses. */
    public static String excerpt(String text, int maxChars) {
        return printable(shorten(text, maxChars), point -> point <= '~' || point == '…');
    }

    /** Joins the lines of a message. Each run of white space and unprintable characters becomes one space. */
    public static String oneLine(String text) {
        return replace(text, UntrustedText::isVisible, ' ')
                .replaceAll("\\p{Z}+", " ")
                .strip();
    }

    /** Replaces with an underscore each character that would need quotes in a shell command. */
    public static String identifier(String text) {
        return text.replaceAll("[^A-Za-z0-9._-]", "_");
    }

    /** Returns the first {@code maxChars} characters of the {@linkplain #identifier(String) identifier}. */
    public static String identifier(String text, int maxChars) {
        String safe = identifier(text);
        return safe.substring(0, Math.min(safe.length(), maxChars));
    }

    /** Cuts the text to {@code maxChars}, which includes the ellipsis that marks the cut. Replaces nothing. */
    public static String shorten(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return text;
        }
        // Half of a surrogate pair is invalid Unicode, which cannot be sent to other members.
        int end = maxChars - 1;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? Math.max(0, end - 1) : end) + "…";
    }

    private static String replace(String text, IntPredicate kept, char replacement) {
        StringBuilder safe = new StringBuilder(text.length());
        text.codePoints().forEach(point -> safe.appendCodePoint(kept.test(point) ? point : replacement));
        return safe.toString();
    }

    private static boolean isVisible(int point) {
        return switch (Character.getType(point)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> false;
            default -> true;
        };
    }
}
