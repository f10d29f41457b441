package io.scrimplb.app.model.problem;

import io.scrimplb.io.UntrustedText;

/** Quotes user input in messages, so that a message stays one line of reasonable length. */
public final class QuotedText {
    /** Shown instead of a secret. */
    public static final String MASK = "********";
    /** Longer input is cut to 60 characters and an ellipsis. */
    private static final int MAX_CHARACTERS = 61;

    private QuotedText() {}

    public static String quote(String text) {
        return '"' + line(text) + '"';
    }

    /** Formats the text like {@link #quote}, but without the quotes. */
    public static String line(String text) {
        return UntrustedText.printable(UntrustedText.shorten(text, MAX_CHARACTERS));
    }

    /** Returns the text as one word of a shell command. */
    public static String forShell(String text) {
        return text.matches("[\\w@:/.+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
