package io.scrimplb.io;

/** Decides which characters of untrusted text may appear in a log line or on a terminal. */
public final class VisibleCharacters {
    private VisibleCharacters() {}

    /** Returns false for a code point that could control a terminal, break the line or reverse the direction of the text. */
    public static boolean contains(int point) {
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
