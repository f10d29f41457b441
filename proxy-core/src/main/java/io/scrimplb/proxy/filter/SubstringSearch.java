package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.Ascii;
import java.util.List;

/**
 * Searches a header value for several substrings in one pass, with the Shift-And algorithm. The time depends only on the
 * length of the value, so a client can neither provoke backtracking nor guess a secret piece by piece. Immutable.
 *
 * <p>Each bit set below has one bit for every character of the concatenated substrings.
 */
final class SubstringSearch {
    /** Every character outside ASCII is treated as DEL, which no pattern contains. */
    private static final int DEL = 0x7f;

    private final boolean ignoresCase;
    private final long[] starts;
    private final long[] ends;

    /** One bit set for each ASCII character, which marks the positions where that character occurs. */
    private final long[] occurrences;

    /** @param values the values of a header condition. Only those of the form {@code *text*} are searched for */
    SubstringSearch(List<String> values, boolean ignoresCase) {
        this.ignoresCase = ignoresCase;
        starts = new long[size(values) / Long.SIZE];
        ends = new long[starts.length];
        occurrences = new long[(DEL + 1) * starts.length];
        int bit = 0;
        for (String value : values) {
            if (isPattern(value)) {
                starts[bit / Long.SIZE] |= 1L << bit;
                for (int i = 1; i < value.length() - 1; i++, bit++) {
                    occurrences[offsetOf(value.charAt(i)) + bit / Long.SIZE] |= 1L << bit;
                }
                ends[(bit - 1) / Long.SIZE] |= 1L << (bit - 1);
            }
        }
    }

    static boolean isPattern(String value) {
        return value.length() > 2 && value.startsWith("*") && value.endsWith("*");
    }

    /** Returns the total length of the substrings, rounded up to a multiple of 64. The cost is proportional to it. */
    static int size(List<String> values) {
        int length = 0;
        for (String value : values) {
            length += isPattern(value) ? value.length() - 2 : 0;
        }
        return (length + Long.SIZE - 1) / Long.SIZE * Long.SIZE;
    }

    private int offsetOf(char character) {
        byte ascii = (byte) Math.min(character, DEL);
        return (ignoresCase ? Ascii.lower(ascii) : ascii) * starts.length;
    }

    boolean isFoundIn(String text) {
        long[] partialMatches = new long[starts.length];
        long found = 0;
        for (int i = 0; i < text.length(); i++) {
            int offset = offsetOf(text.charAt(i));
            long carry = 0;
            for (int word = 0; word < partialMatches.length; word++) {
                long before = partialMatches[word];
                partialMatches[word] = (before << 1 | carry | starts[word]) & occurrences[offset + word];
                found |= partialMatches[word] & ends[word];
                carry = before >>> (Long.SIZE - 1);
            }
        }
        return found != 0;
    }
}
