package io.scrimplb.app.model.problem;

import io.scrimplb.io.UntrustedText;
import java.util.regex.Pattern;

/** Quotes user input in messages, so that a message stays one line of reasonable length. */
public final class QuotedText {
    /** Shown instead of a secret. */
    public static final String MASK = "********";
    /** Longer input is cut to 60 characters and an ellipsis. */
    private static final int MAX_CHARACTERS = 61;

    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w@:/.,+-]+");
    private static final Pattern SAFE_IN_DOUBLE_QUOTES = Pattern.compile("[^\"'`$!\\\\]*");
    private static final Pattern SPECIAL = Pattern.compile("[^\\w@:/.,+-]");

    private QuotedText() {}

    public static String quote(String text) {
        return '"' + line(text) + '"';
    }

    /** Formats the text like {@link #quote}, but without the quotes. */
    public static String line(String text) {
        return UntrustedText.printable(UntrustedText.shorten(text, MAX_CHARACTERS));
    }

    /**
     * Returns a value as one word of a shell command. Every value in a command that we print goes through this method.
     * Unprintable characters become question marks.
     *
     * <p>The word is never in single quotes, because messages put those around the whole command. If the operator pasted
     * both pairs, they would cancel each other.
     */
    public static String forShell(String value) {
        String text = UntrustedText.printable(value);
        if (PLAIN_WORD.matcher(text).matches()) {
            return text;
        }
        return SAFE_IN_DOUBLE_QUOTES.matcher(text).matches()
                ? '"' + text + '"'
                : SPECIAL.matcher(text).replaceAll("\\\\$0");
    }
}
