package io.scrimplb.io;

import java.util.Locale;
import java.util.Optional;

/**
 * Recognizes the characters that word processors and web pages put in place of ASCII. People can hardly see the
 * difference, so a message has to name them.
 */
public final class Lookalikes {
    private Lookalikes() {}

    /** Names the first such character in a text, as in {@code a no-break space (U+00A0)}. */
    public static Optional<String> firstIn(String text) {
        return text.codePoints()
                .mapToObj(Lookalikes::name)
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Returns a sentence to append to an error about the text, or an empty string if it has no such character. */
    public static String advice(String text) {
        return firstIn(text)
                .map(name -> ". It contains " + name + "; retype that part")
                .orElse("");
    }

    /**
     * Names a character that surrounds a value by mistake: an opening typographic quote, or something invisible at either
     * end. Within a value, these characters are ordinary text.
     */
    public static Optional<String> around(String value) {
        if (value.isEmpty()) {
            return Optional.empty();
        }
        char first = value.charAt(0);
        char last = value.charAt(value.length() - 1);
        if (isQuote(first) || isInvisible(first)) {
            return name(first);
        }
        return isInvisible(last) ? name(last) : Optional.empty();
    }

    private static Optional<String> name(int point) {
        String kind;
        if (isQuote(point)) {
            kind = "a typographic quote";
        } else if (isInvisible(point)) {
            kind = point == '\u00a0' || point == '\u202f' ? "a no-break space" : "an invisible character";
        } else if (point != '-' && Character.getType(point) == Character.DASH_PUNCTUATION) {
            kind = "a typographic dash";
        } else {
            return Optional.empty();
        }
        return Optional.of(String.format(Locale.ROOT, "%s (U+%04X)", kind, point));
    }

    private static boolean isQuote(int point) {
        return "“”„‟‘’‚‛«»‹›".indexOf(point) >= 0;
    }

    private static boolean isInvisible(int point) {
        return point != ' ' && (Character.isSpaceChar(point) || Character.getType(point) == Character.FORMAT);
    }
}
