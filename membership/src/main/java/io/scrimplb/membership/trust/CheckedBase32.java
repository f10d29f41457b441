package io.scrimplb.membership.trust;

import java.util.Arrays;
import java.util.Optional;

/**
 * Crockford's base 32 encoding (without i, l, o and u), with four check characters appended to detect typing errors. An
 * encoded text can have up to 31 characters in total.
 *
 * <p>A text with one to four wrong characters always fails the check. A text with more wrong characters has a chance of
 * one in 2^20 of passing. Missing or extra characters are detected by comparing the length with the expected length.
 *
 * <p>The check uses a shortened Reed-Solomon code over GF(32), with the generator (x−1)(x−α)(x−α²)(x−α³).
 */
final class CheckedBase32 {
    static final int CHECK_CHARS = 4;
    /**
     * Maximum text length, including the check characters. This is the block length of the Reed-Solomon code, 2^5 − 1.
     */
    static final int MAX_CHARS = 31;

    private static final String ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
    /**
     * The polynomial x^5 + x^2 + 1, which defines multiplication in GF(32). It is primitive, so every nonzero element
     * is a power of α = 2.
     */
    private static final int POLYNOMIAL = 0b100101;

    private static final int FIELD = 32;
    private static final int[] GENERATOR = generator();

    private CheckedBase32() {}

    /**
     * Encodes symbols and appends the check characters.
     *
     * @param symbols up to 27 values, each between 0 and 31
     */
    static String encode(int[] symbols) {
        if (symbols.length > MAX_CHARS - CHECK_CHARS) {
            throw new IllegalArgumentException("the input is too long for the checksum");
        }
        int[] padded = Arrays.copyOf(symbols, symbols.length + CHECK_CHARS);
        int[] rest = remainder(padded);
        StringBuilder text = new StringBuilder(padded.length);
        for (int symbol : symbols) {
            text.append(ALPHABET.charAt(symbol));
        }
        for (int symbol : rest) {
            text.append(ALPHABET.charAt(symbol));
        }
        return text.toString();
    }

    /**
     * Verifies a text's check characters and returns the text in lower case. Look-alike letters are corrected first:
     * {@code o} becomes 0, and both {@code i} and {@code l} become 1.
     *
     * @return empty if there is an invalid character or the check fails
     */
    static Optional<String> canonical(String text) {
        if (text.length() > MAX_CHARS || text.length() <= CHECK_CHARS) {
            return Optional.empty();
        }
        int[] symbols = new int[text.length()];
        StringBuilder canonical = new StringBuilder(text.length());
        for (int i = 0; i < symbols.length; i++) {
            char c = text.charAt(i);
            if (c >= 'A' && c <= 'Z') {
                c += 'a' - 'A';
            }
            c = c == 'o' ? '0' : c == 'i' || c == 'l' ? '1' : c;
            symbols[i] = ALPHABET.indexOf(c);
            if (symbols[i] < 0) {
                return Optional.empty();
            }
            canonical.append(c);
        }
        for (int symbol : remainder(symbols)) {
            if (symbol != 0) {
                return Optional.empty();
            }
        }
        return Optional.of(canonical.toString());
    }

    /** Returns the remainder of the division by the generator polynomial, highest power first. */
    private static int[] remainder(int[] dividend) {
        int[] rest = dividend.clone();
        for (int i = 0; i + CHECK_CHARS < rest.length; i++) {
            int factor = rest[i];
            for (int j = 0; j < GENERATOR.length; j++) {
                rest[i + j] ^= multiply(factor, GENERATOR[j]);
            }
        }
        return Arrays.copyOfRange(rest, rest.length - CHECK_CHARS, rest.length);
    }

    /** Computes the monic generator polynomial, highest power first. */
    private static int[] generator() {
        int[] product = {1};
        int root = 1;
        for (int i = 0; i < CHECK_CHARS; i++) {
            int[] next = Arrays.copyOf(product, product.length + 1);
            for (int j = 0; j < product.length; j++) {
                next[j + 1] ^= multiply(product[j], root);
            }
            product = next;
            root = multiply(root, 2);
        }
        return product;
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int shifted = a;
        for (int rest = b; rest != 0; rest >>= 1) {
            if ((rest & 1) != 0) {
                product ^= shifted;
            }
            shifted <<= 1;
            if (shifted >= FIELD) {
                shifted ^= POLYNOMIAL;
            }
        }
        return product;
    }
}
