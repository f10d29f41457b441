package io.scrimplb.app.model.schema;

import io.scrimplb.seed.io.VisibleCharacters;

/** Quotes user input in messages, so that a message stays one line of reasonable length. */
public final class QuotedText {
    /** Shown instead of a secret. */
    public static final String MASK = "********";
    /** Longer texts are cut. */
    private static final int MAX_CHARACTERS = 60;

    private QuotedText() {}

    public static String quote(String text) {
        return '"' + line(text) + '"';
    }

    /** As {@link #quote}, without the quotes. */
    public static String line(String text) {
        if (text.length() <= MAX_CHARACTERS) {
            return printable(text);
        }
        // Half a character could not be sent to other members.
        boolean splitsSurrogate = Character.isHighSurrogate(text.charAt(MAX_CHARACTERS - 1));
        return printable(text.substring(0, splitsSurrogate ? MAX_CHARACTERS - 1 : MAX_CHARACTERS)) + "…";
    }

    /**
     * The whole text in one line. Characters that could control the terminal or reverse the text become question marks.
     */
    public static String printable(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        text.codePoints().forEach(point -> shown.appendCodePoint(VisibleCharacters.contains(point) ? point : '?'));
        return shown.toString();
    }
}
