package io.scrimplb.app.model.problem;

import io.scrimplb.io.VisibleCharacters;

/** Quotes user input in messages, so that a message stays one line of reasonable length. */
public final class QuotedText {
    /** Shown instead of a secret. */
    public static final String MASK = "********";
    /** Longer input is truncated. */
    private static final int MAX_CHARACTERS = 60;

    private QuotedText() {}

    public static String quote(String text) {
        return '"' + line(text) + '"';
    }

    /** Formats the text like {@link #quote}, but without the quotes. */
    public static String line(String text) {
        if (text.length() <= MAX_CHARACTERS) {
            return printable(text);
        }
        // Avoid cutting a surrogate pair in half. The result would be invalid Unicode, which cannot be sent to other
        // cluster members.
        boolean splitsSurrogate = Character.isHighSurrogate(text.charAt(MAX_CHARACTERS - 1));
        return printable(text.substring(0, splitsSurrogate ? MAX_CHARACTERS - 1 : MAX_CHARACTERS)) + "…";
    }

    /** Returns the text as one word of a shell command. */
    public static String forShell(String text) {
        return text.matches("[\\w@:/.+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /**
     * Returns the text as a single line, without truncating it. Characters that could control the terminal or change
     * the text direction are replaced with question marks.
     */
    public static String printable(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        text.codePoints().forEach(point -> shown.appendCodePoint(VisibleCharacters.contains(point) ? point : '?'));
        return shown.toString();
    }
}
